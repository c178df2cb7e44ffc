import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";

const ISOLATED_BASH = ["-rn", "sh", "-c", "ip link set lo up && exec bash"];
const canIsolate = spawnSync("unshare", ISOLATED_BASH, { input: "" }).status === 0;

export interface Command {
  /** The exit status, or the process id of a background command. */
  readonly result: number;
  readonly output: () => string;
}

/** One bash session. Where Linux allows it, the session has its own network namespace, so that fixed ports are free. */
export class Terminal {
  readonly #shell: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string, undefined>;
  readonly #scratch: string;
  readonly #background: number[] = [];
  #count = 0;

  constructor(cwd: string, scratch: string, env: NodeJS.ProcessEnv) {
    const options = { cwd, env, detached: true };
    this.#shell = canIsolate ? spawn("unshare", ISOLATED_BASH, options) : spawn("bash", options);
    // A failed command ends the session, and `run` reports that.
    this.#shell.stdin.on("error", () => {});
    this.#shell.stderr.resume();
    this.#lines = createInterface(this.#shell.stdout)[Symbol.asyncIterator]();
    this.#scratch = scratch;
  }

  async run(kind: "run" | "fails" | "background", text: string): Promise<Command> {
    const script = join(this.#scratch, `${(this.#count += 1)}.sh`);
    const log = `${script}.log`;
    writeFileSync(script, text);
    const source = `set -e; source '${script}' < /dev/null > '${log}' 2>&1`;
    const command = {
      run: `${source}; set +e; echo 0`,
      fails: `(${source}); echo $?`,
      background: `set -m; (trap wait EXIT; ${source}) > /dev/null & set +m; echo $!`,
    }[kind];
    const result = await this.#ask(command);
    if (kind === "background") {
      this.#background.push(result);
    }
    return { result, output: () => (existsSync(log) ? readFileSync(log, "utf8") : "") };
  }

  /** Does what Ctrl-C does in the terminals of the background commands, newest first. */
  async stop(isLastOnly: boolean): Promise<void> {
    for (const group of this.#background.slice(isLastOnly ? -1 : 0).toReversed()) {
      signal(group, "SIGINT");
      await this.#ask(`wait ${group}; echo 0`);
      this.#background.pop();
    }
  }

  kill(): void {
    for (const group of [...this.#background, this.#shell.pid]) {
      signal(group, "SIGKILL");
    }
  }

  async #ask(command: string): Promise<number> {
    this.#shell.stdin.write(`${command}\n`);
    const { value = "1" } = await this.#lines.next();
    return Number(value);
  }
}

function signal(group: number | undefined, name: NodeJS.Signals): void {
  try {
    if (group !== undefined && group > 1) {
      process.kill(-group, name);
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") {
      throw error;
    }
  }
}
