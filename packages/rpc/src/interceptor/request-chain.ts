// Hot path with interceptors: per request. No closures.
import { isPromise } from "../util/is-promise.ts";
import { afterCallback } from "../socket/send-buffer.ts";
import { RequestContext } from "./request-context.ts";
import { isCounting, RequestCounters } from "./request-counters.ts";
import type { Counters } from "../counters.ts";
import type { ErrorLog } from "../logging/error-log.ts";
import type { IncomingRequest } from "../api.ts";
import type { Interceptor } from "./interceptor.ts";
import type * as api from "../api.ts";

/** Reading the clock takes a good part of what an answer does. */
const ANSWERS_PER_CLOCK_READ = 64;

/** The interceptors that requests pass on their way to the handlers of one server or client. */
export class RequestChain {
  readonly #interceptors: readonly Interceptor[];
  /** Null when nobody only counts. */
  readonly #tally: RequestCounters | null;
  readonly #counters: Counters;
  readonly #errorLog: ErrorLog;
  /** performance.now(), read for answers that are given one right after the other. */
  #nowMs = 0;
  #answersLeft = 0;
  /** The end of the callback is waited for. */
  #isWaiting = false;
  readonly #forgetTime = (): void => {
    this.#answersLeft = 0;
    this.#isWaiting = false;
  };

  constructor(interceptors: readonly Interceptor[], counters: Counters, errorLog: ErrorLog) {
    const counting = interceptors.filter(isCounting);
    this.#interceptors = interceptors.filter((each) => !isCounting(each));
    this.#tally = counting.length === 0 ? null : new RequestCounters(counting, counters, errorLog);
    this.#counters = counters;
    this.#errorLog = errorLog;
  }

  /**
   * Returns false when an interceptor has answered the request, and a promise when one of them is async. Throws, or
   * rejects with, what an interceptor does.
   */
  enter(
    request: IncomingRequest,
    body: Buffer,
    start: number,
    end: number,
    nowMs: number,
  ): boolean | Promise<boolean> {
    this.#tally?.arrived(request, nowMs);
    if (this.#interceptors.length === 0) {
      return true;
    }
    // The handler may take long.
    this.#answersLeft = 0;
    const context = new RequestContext(request, body, start, end, nowMs, this);
    if (!request.isOneWay) {
      request.context = context;
    }
    const interceptors = this.#interceptors;
    for (let index = 0; index < interceptors.length; index++) {
      const result: unknown = interceptors[index]?.onRequest?.(context);
      if (result !== undefined && isPromise(result)) {
        return this.#enterLater(context, index + 1, result);
      }
      if (request.isAnswered) {
        return false;
      }
    }
    context.forget();
    return true;
  }

  /** Goes on with the interceptor `next` when the one before it is through. */
  async #enterLater(
    context: RequestContext,
    next: number,
    before: PromiseLike<unknown>,
  ): Promise<boolean> {
    const { request } = context;
    await before;
    for (let index = next; index < this.#interceptors.length && !request.isAnswered; index++) {
      const result: unknown = this.#interceptors[index]?.onRequest?.(context);
      await result;
    }
    context.forget();
    return !request.isAnswered;
  }

  leave(context: api.RequestContext): void {
    context.endedMs = this.#clock();
    for (let index = this.#interceptors.length - 1; index >= 0; index--) {
      try {
        const result: unknown = this.#interceptors[index]?.onReply?.(context);
        if (result !== undefined && isPromise(result)) {
          result.then(undefined, (error: unknown) => this.#failed(error, context));
        }
      } catch (error) {
        this.#failed(error, context);
      }
    }
    context.forget();
  }

  #clock(): number {
    if (--this.#answersLeft < 0) {
      this.#nowMs = performance.now();
      this.#answersLeft = ANSWERS_PER_CLOCK_READ - 1;
      if (!this.#isWaiting) {
        this.#isWaiting = true;
        afterCallback(this.#forgetTime);
      }
    }
    return this.#nowMs;
  }

  #failed(error: unknown, context: api.RequestContext): void {
    this.#counters.interceptorErrors++;
    const { command } = context.request;
    this.#errorLog.report(error, { command }, "an interceptor failed");
  }
}

/** Null when there is nothing to call. */
export function requestChain(
  interceptors: readonly Interceptor[],
  counters: Counters,
  errorLog: ErrorLog,
): RequestChain | null {
  const wanted = interceptors.filter(
    (interceptor) =>
      interceptor.onRequest !== undefined ||
      interceptor.onReply !== undefined ||
      isCounting(interceptor),
  );
  return wanted.length === 0 ? null : new RequestChain(wanted, counters, errorLog);
}
