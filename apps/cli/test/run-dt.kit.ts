import { spawn, type ChildProcess } from "node:child_process";
import { PassThrough, Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import { onTestFinished } from "vitest";
import { main } from "../src/main.ts";

export const DT = fileURLToPath(new URL("../../bin/dt.mjs", import.meta.url));

export interface Finished {
  readonly code: number | string;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  readonly stdin?: string | Buffer;
  /** Keeps stdin open for `type`. Applies only to `DtProcess`. */
  readonly isTyped?: boolean;
  /** Whether stdout and stderr are terminals. Applies only to commands that run in this process. */
  readonly isTerminal?: boolean;
  /** Whether stdin is a terminal too, so that the command can prompt. */
  readonly canAsk?: boolean;
}

/** Runs a command in this process, with separate standard streams. */
export async function dt(argv: readonly string[], options: RunOptions = {}): Promise<Finished> {
  const isTTY = options.isTerminal ?? false;
  const stdout = Object.assign(new PassThrough(), { isTTY });
  const stderr = Object.assign(new PassThrough(), { isTTY });
  const output = Promise.all([textOf(stdout), textOf(stderr)]);
  const code = await main(argv, {
    env: options.env ?? {},
    cwd: options.cwd ?? "/nowhere",
    stdin: Object.assign(Readable.from([Buffer.from(options.stdin ?? "")]), {
      isTTY: options.canAsk ?? false,
    }),
    stdout,
    stderr,
  });
  stdout.end();
  stderr.end();
  const [out, err] = await output;
  return { code, stdout: out, stderr: err };
}

/** Runs the CLI as a child process. */
export class DtProcess {
  stdout = "";
  stderr = "";
  readonly exit: Promise<number | string>;
  readonly #child: ChildProcess;

  constructor(argv: readonly string[], { cwd, env, stdin, isTyped = false }: RunOptions = {}) {
    this.#child = spawn(process.execPath, [DT, ...argv], {
      cwd,
      env: { ...process.env, ...env },
      stdio: ["pipe", "pipe", "pipe"],
    });
    if (!isTyped) {
      this.#child.stdin?.end(stdin ?? "");
    }
    this.#child.stdout?.on("data", (chunk: Buffer) => (this.stdout += chunk.toString("utf8")));
    this.#child.stderr?.on("data", (chunk: Buffer) => (this.stderr += chunk.toString("utf8")));
    this.exit = new Promise((resolve) => {
      this.#child.once("close", (code, signal) => resolve(code ?? String(signal)));
    });
    onTestFinished(() => void this.#child.kill("SIGKILL"));
  }

  kill(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  type(line: string): void {
    this.#child.stdin?.write(`${line}\n`);
  }

  /** Closes stdout, as `| head` does. */
  closeOutput(): void {
    this.#child.stdout?.destroy();
  }

  async finished(): Promise<Finished> {
    const code = await this.exit;
    return { code, stdout: this.stdout, stderr: this.stderr };
  }
}

async function textOf(stream: Readable): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) {
    chunks.push(chunk as Buffer);
  }
  return Buffer.concat(chunks).toString("utf8");
}
