import { isPromise } from "../util/is-promise.ts";
import type { Counters } from "../counters.ts";
import type { Logger } from "./logger.ts";

/**
 * The program's logger, which may leave out levels. One that throws or rejects stops nothing: its failures are counted, and the first is a
 * warning of the process, for there is no log to write it to.
 */
export class GuardedLogger implements Logger {
  readonly #logger: Partial<Logger>;
  readonly #counters: Counters;
  #hasWarned = false;

  constructor(logger: Logger, counters: Counters) {
    this.#logger = logger;
    this.#counters = counters;
  }

  debug(facts: object, message: string): void {
    this.#write("debug", facts, message);
  }

  info(facts: object, message: string): void {
    this.#write("info", facts, message);
  }

  warn(facts: object, message: string): void {
    this.#write("warn", facts, message);
  }

  error(facts: object, message: string): void {
    this.#write("error", facts, message);
  }

  #write(level: keyof Logger, facts: object, message: string): void {
    try {
      const result: unknown = this.#logger[level]?.(facts, message);
      if (isPromise(result)) {
        result.then(undefined, this.#onFailed);
      }
    } catch (error) {
      this.#onFailed(error);
    }
  }

  readonly #onFailed = (error: unknown): void => {
    this.#counters.callbackErrors++;
    if (!this.#hasWarned) {
      this.#hasWarned = true;
      const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
      process.emitWarning("the logger given to @dt/rpc has failed", { code: "DT_RPC", detail });
    }
  };
}
