import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { createScratch, type Scratch } from "../harness/scratch.ts";
import { MissingError } from "../harness/workload.ts";

export function isInstalled(program: string, flag: string = "--version"): boolean {
  return spawnSync(program, [flag], { stdio: "ignore" }).status === 0;
}

/** The server processes of another product, with a temporary directory for their data. */
export abstract class PeerServers {
  readonly #processes: ChildProcess[] = [];
  protected readonly scratch: Scratch;

  protected constructor(directory: string, name: string) {
    this.scratch = createScratch(directory, name);
  }

  get pids(): number[] {
    return this.#processes.map(({ pid }) => pid ?? 0);
  }

  /** Kills the servers and deletes their data. */
  async close(): Promise<void> {
    this.disconnect();
    for (const child of this.#processes) {
      if (child.pid !== undefined && child.exitCode === null && child.signalCode === null) {
        child.kill("SIGKILL");
        await once(child, "exit");
      }
    }
    this.scratch.remove();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  protected abstract disconnect(): void;

  protected spawn(
    program: string,
    args: string[][],
    stdio: "ignore" | "pipe" = "ignore",
  ): ChildProcess {
    const child = spawn(program, args.flat(), { stdio });
    this.#processes.push(child);
    return child;
  }

  /** Waits for the startup, and cleans up if it fails. */
  protected async started(startup: Promise<void>): Promise<this> {
    try {
      await startup;
      return this;
    } catch (error) {
      await this.close();
      throw error;
    }
  }
}

/** Throws a MissingError that names the Debian packages. */
export function requireInstalled(program: string): void {
  if (!isInstalled(program)) {
    const packages = program === "etcd" ? "etcd-server etcd-client" : program;
    throw new MissingError(`${program} is not installed. On Debian: apt-get install ${packages}`);
  }
}
