import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

/** Runs a program of this folder in a child process, and collects its output lines. */
export class Child {
  readonly lines: string[] = [];
  readonly #process: ChildProcess;
  readonly #exit: Promise<unknown>;
  #waiting: (() => void)[] = [];
  #hasEnded = false;

  constructor(program: string, args: readonly string[]) {
    const path = fileURLToPath(new URL(program, import.meta.url));
    this.#process = spawn(process.execPath, [path, ...args], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    this.#exit = once(this.#process, "close");
    const { stdout } = this.#process;
    if (stdout === null) {
      throw new Error("a child without output");
    }
    const reader = createInterface(stdout);
    reader.on("line", (line) => {
      this.lines.push(line);
      this.#wake();
    });
    reader.on("close", () => {
      this.#hasEnded = true;
      this.#wake();
    });
  }

  get pid(): number {
    return this.#process.pid ?? 0;
  }

  /** Resolves when `count` lines have arrived or the child has exited. */
  async untilLines(count: number): Promise<void> {
    while (this.lines.length < count && !this.#hasEnded) {
      await new Promise<void>((resolve) => {
        this.#waiting.push(resolve);
      });
    }
  }

  writeLine(): void {
    this.#process.stdin?.write("\n");
  }

  /** Sends a signal and does not wait. */
  signal(name: NodeJS.Signals): void {
    this.#process.kill(name);
  }

  /** Closes the child's input, which tells it to exit, and waits for the exit. */
  async end(): Promise<void> {
    this.#process.stdin?.end();
    await this.#exit;
  }

  /** Kills the process. Resolves when it has exited and all its output has arrived. */
  async kill(): Promise<void> {
    this.#process.kill("SIGKILL");
    await this.#exit;
  }

  #wake(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) {
      resolve();
    }
  }
}
