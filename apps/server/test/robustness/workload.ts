import { setTimeout as pause } from "node:timers/promises";
import { onTestFinished } from "vitest";

/** Clients that run through all faults, and a check of what they observed. */
export interface Workload {
  /** The number of acknowledged operations. */
  readonly acknowledged: number;
  /** Permits the loss of the writes so far. The clients keep running. No node may be able to respond to them during the call. */
  allowLoss?(): void;
  /** Stops the clients when the cluster is healthy again. Throws if they observed a violation. */
  check(): Promise<unknown>;
}

/** Repeats steps, with a pause between them, until it is stopped. */
export class Loops {
  readonly #running: Promise<void>[] = [];
  #isStopped = false;

  constructor() {
    onTestFinished(() => void (this.#isStopped = true));
  }

  add(pauseMs: number, step: () => Promise<void>): void {
    const run = async (): Promise<void> => {
      while (!this.#isStopped) {
        await step();
        await pause(pauseMs);
      }
    };
    this.#running.push(run());
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#running);
  }
}

/** What a failed write has promised: `failed` if it had no effect, and `unknown` otherwise. */
export function outcomeOf(error: unknown): "failed" | "unknown" {
  return (error as { mayHaveExecuted?: boolean }).mayHaveExecuted === false ? "failed" : "unknown";
}
