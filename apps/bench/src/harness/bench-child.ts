import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";

interface Waiter {
  readonly resolve: (message: unknown) => void;
  readonly reject: (error: Error) => void;
}

/** A child process of a benchmark, controlled through IPC messages. */
export class BenchChild {
  readonly #name: string;
  readonly #process: ChildProcess;
  readonly #messages: unknown[] = [];
  readonly #waiters: Waiter[] = [];

  /** `name` is the path of a module relative to `src`. The module receives `argument` as JSON in argv[2]. */
  constructor(name: string, argument: object, nodeFlags: readonly string[]) {
    this.#name = name;
    const path = fileURLToPath(new URL(`../${name}.js`, import.meta.url));
    this.#process = fork(path, [JSON.stringify(argument)], { execArgv: [...nodeFlags] });
    this.#process.on("message", (message) => {
      const waiter = this.#waiters.shift();
      if (waiter === undefined) {
        this.#messages.push(message);
      } else {
        waiter.resolve(message);
      }
    });
    this.#process.on("exit", (code) => {
      for (const waiter of this.#waiters.splice(0)) {
        waiter.reject(this.#endError(code));
      }
    });
  }

  get pid(): number {
    return this.#process.pid ?? 0;
  }

  /** Resolves with the next message. Rejects if the process exits first. */
  next<T>(): Promise<T> {
    if (this.#messages.length > 0) {
      return Promise.resolve(this.#messages.shift() as T);
    }
    if (this.#hasEnded) {
      return Promise.reject(this.#endError(this.#process.exitCode));
    }
    return new Promise((resolve, reject) => {
      this.#waiters.push({ resolve: (message) => resolve(message as T), reject });
    });
  }

  /** Sends a request and resolves with the response. The process must not send unsolicited messages. */
  ask<T>(question: string): Promise<T> {
    const response = this.next<T>();
    this.#process.send(question);
    return response;
  }

  /** Sends a message that has no response. */
  sendOrder(order: string): void {
    this.#process.send(order);
  }

  async stop(): Promise<void> {
    if (this.#process.connected) {
      this.#process.disconnect();
    }
    if (!this.#hasEnded) {
      await once(this.#process, "exit");
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  get #hasEnded(): boolean {
    return this.#process.exitCode !== null || this.#process.signalCode !== null;
  }

  #endError(code: number | null): Error {
    return new Error(`${this.#name} exited early with code ${String(code)}`);
  }
}
