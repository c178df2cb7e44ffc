import type { Logger } from "./logger.ts";

const INTERVAL_MS = 1000;

/** The rate limit state of one message. */
interface Window {
  endMs: number;
  suppressed: number;
}

/**
 * Logs application errors, at most once per second for each message. Under load, an error may recur on every request.
 */
export class ErrorLog {
  readonly #logger: Logger;
  /** Keyed by message, of which there is a fixed number. Created lazily. */
  #windows: Map<string, Window> | null = null;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Logs `facts` together with the number of errors suppressed since the last line. */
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
