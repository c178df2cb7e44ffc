import { isError } from "@dt/codec/internal";
import { isPromise } from "../util/is-promise.ts";
import type { Counters } from "../counters.ts";
import type { Logger } from "./logger.ts";

/**
 * Wraps the application's logger, which may lack levels, throw or reject. Failures are counted, and
 * the first one is emitted as a process warning because it cannot be logged.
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
      const detail = isError(error) ? (error.stack ?? error.message) : String(error);
      process.emitWarning("the logger passed to @dt/rpc failed", { code: "DT_RPC", detail });
    }
  };
}
