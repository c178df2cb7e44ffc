import { is, ignore } from "@dt/codec/internal";
import { checker } from "./option-check.ts";
import { isPromise } from "./is-promise.ts";
import type { Callback } from "./callback.ts";
import type { Counters } from "../counters.ts";
import type { ErrorLog } from "../logging/error-log.ts";

/**
 * The functions of the program that hear of one kind of event. One that throws, or whose promise rejects, is
 * logged and counted, and the others hear of the event all the same.
 */
export class Listeners<Event extends readonly unknown[]> {
  readonly #name: string;
  readonly #counters: Counters;
  readonly #errorLog: ErrorLog;
  /** Null until there is one: many connections have none. */
  #listeners: Callback<Event>[] | null = null;

  /** `name` is that of the method which takes the listeners. */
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

  tell(...event: Event): void {
    this.tellOr(ignore, ...event);
  }

  /** `onFailed` gets what a listener throws when all have been told, and what one rejects with then. */
  tellOr(onFailed: (error: unknown) => void, ...event: Event): void {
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
    this.#errorLog.report(error, {}, `a listener of ${this.#name} failed`);
  }
}
