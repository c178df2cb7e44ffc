// Hot path with interceptors: per request. No closures.
import { isPromise } from "../util/is-promise.ts";
import { afterCallback } from "../socket/send-buffer.ts";
import { RequestContext } from "./request-context.ts";
import { isCounting, RequestCounters } from "./request-counters.ts";
import { handleWrapped } from "./wrap-handler.ts";
import type { Counters } from "../counters.ts";
import type { ErrorLog } from "../logging/error-log.ts";
import type { Handler, IncomingRequest } from "../api.ts";
import type { Interceptor } from "./interceptor.ts";
import type * as api from "../api.ts";

/** Reading the clock is a large part of a response's cost. */
const RESPONSES_PER_CLOCK_READ = 64;

/** The request interceptors of one server or client. */
export class RequestChain {
  readonly #interceptors: readonly Interceptor[];
  readonly #wrappers: readonly Interceptor[];
  /** Null without counting interceptors. */
  readonly #tally: RequestCounters | null;
  readonly #counters: Counters;
  readonly #errorLog: ErrorLog;
  /** A cached performance.now() for consecutive responses. */
  #nowMs = 0;
  #responsesLeft = 0;
  /** Whether the cached time is scheduled to be cleared after the current callback. */
  #isWaiting = false;
  readonly #forgetTime = (): void => {
    this.#responsesLeft = 0;
    this.#isWaiting = false;
  };

  constructor(interceptors: readonly Interceptor[], counters: Counters, errorLog: ErrorLog) {
    const counting = interceptors.filter(isCounting);
    this.#interceptors = interceptors.filter((each) => usesContext(each) && !isCounting(each));
    this.#wrappers = interceptors.filter(isWrapping);
    this.#tally = counting.length === 0 ? null : new RequestCounters(counting, counters, errorLog);
    this.#counters = counters;
    this.#errorLog = errorLog;
  }

  /**
   * Returns false if an interceptor has responded, and a promise if one is async. Passes on the
   * error of an interceptor.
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
    // Invalidate the cached time, because the handler may take long.
    this.#responsesLeft = 0;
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

  /** Runs the handler of a request that `enter` has passed. */
  handle(
    request: IncomingRequest,
    handler: Handler,
    body: Buffer,
    start: number,
    end: number,
  ): void {
    if (this.#wrappers.length === 0) {
      request.handleBy(handler, body, start, end);
    } else {
      handleWrapped(this.#wrappers, 0, request, handler, body, start, end);
    }
  }

  /** Continues with interceptor `next` once the previous one has settled. */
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
    if (--this.#responsesLeft < 0) {
      this.#nowMs = performance.now();
      this.#responsesLeft = RESPONSES_PER_CLOCK_READ - 1;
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
    this.#errorLog.report(error, { command }, "interceptor failed");
  }
}

function usesContext(interceptor: Interceptor): boolean {
  return interceptor.onRequest !== undefined || interceptor.onReply !== undefined;
}

function isWrapping(interceptor: Interceptor): boolean {
  return typeof interceptor.wrapHandler === "function";
}

/** Returns null if no interceptor observes requests. */
export function requestChain(
  interceptors: readonly Interceptor[],
  counters: Counters,
  errorLog: ErrorLog,
): RequestChain | null {
  const wanted = interceptors.filter(
    (each) => usesContext(each) || isCounting(each) || isWrapping(each),
  );
  return wanted.length === 0 ? null : new RequestChain(wanted, counters, errorLog);
}
