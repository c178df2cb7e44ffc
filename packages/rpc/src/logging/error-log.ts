import type { Logger } from "./logger.ts";

const INTERVAL_MS = 1000;

/** What was logged last with one message. */
interface Window {
  endMs: number;
  suppressed: number;
}

/**
 * Logs errors of the program, at most one a second with the same message: under load each may come with every
 * request.
 */
export class ErrorLog {
  readonly #logger: Logger;
  /** By message. There are as many as this package has. Null until there is an error. */
  #windows: Map<string, Window> | null = null;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** `facts` goes to the log together with the number of errors that were left out before it. */
  report(error: unknown, facts: object, message: string): void {
    const nowMs = performance.now();
    this.#windows ??= new Map();
    const last = this.#windows.get(message);
    if (last !== undefined && nowMs < last.endMs) {
      last.suppressed++;
      return;
    }
    this.#windows.set(message, { endMs: nowMs + INTERVAL_MS, suppressed: 0 });
    const suppressed = last?.suppressed ?? 0;
    this.#logger.error({ err: error, ...facts, suppressed }, message);
  }
}
