import { is, ignore } from "@dt/codec/internal";
import { checker } from "./option-check.ts";
import { isPromise } from "./is-promise.ts";
import type { Callback } from "./callback.ts";
import type { Counters } from "../counters.ts";
import type { ErrorLog } from "../logging/error-log.ts";

/**
 * The application listeners of one event. The error of a listener is logged and counted, and the
 * other listeners still run.
 */
export class Listeners<Event extends readonly unknown[]> {
  readonly #name: string;
  readonly #counters: Counters;
  readonly #errorLog: ErrorLog;
  /** Created lazily, because many connections have none. */
  #listeners: Callback<Event>[] | null = null;

  /** `name` is the method that adds the listeners, for messages. */
  constructor(name: string, counters: Counters, errorLog: ErrorLog) {
    this.#name = name;
    this.#counters = counters;
    this.#errorLog = errorLog;
  }

  /** Throws DT_RPC_OPTIONS if the listener is not a function. */
  add(listener: Callback<Event>): void {
    checker.check({ [this.#name]: listener }, { [this.#name]: is.func });
    this.#listeners ??= [];
    this.#listeners.push(listener);
  }

  emit(...event: Event): void {
    this.emitOr(ignore, ...event);
  }

  /** `onFailed` receives thrown errors after all listeners have run, and rejections when they occur. */
  emitOr(onFailed: (error: unknown) => void, ...event: Event): void {
    if (this.#listeners === null) {
      return;
    }
    const thrown: unknown[] = [];
    for (const listener of this.#listeners) {
      try {
        const result: unknown = listener(...event);
        if (isPromise(result)) {
          result.then(undefined, (error: unknown) => {
            this.#report(error);
            onFailed(error);
          });
        }
      } catch (error) {
        this.#report(error);
        thrown.push(error);
      }
    }
    thrown.forEach(onFailed);
  }

  #report(error: unknown): void {
    this.#counters.callbackErrors++;
    this.#errorLog.report(error, {}, `${this.#name} listener failed`);
  }
}
