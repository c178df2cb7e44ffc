// Hot path with metrics: per request. No closures, no promises, no objects.
import type { Counters } from "../counters.ts";
import type { ErrorLog } from "../logging/error-log.ts";
import type { IncomingRequest } from "../api.ts";
import type { Status } from "../wire/status.ts";
import type { Interceptor } from "./interceptor.ts";

/** Notifies the counting interceptors of one server or client. */
export class RequestCounters {
  readonly #atArrival: readonly Interceptor[];
  readonly #atResponse: readonly Interceptor[];
  readonly #counters: Counters;
  readonly #errorLog: ErrorLog;

  constructor(counting: readonly Interceptor[], counters: Counters, errorLog: ErrorLog) {
    this.#atArrival = counting.filter((each) => each.onArrival !== undefined);
    this.#atResponse = counting.filter((each) => each.onAnswer !== undefined);
    this.#counters = counters;
    this.#errorLog = errorLog;
  }

  arrived(request: IncomingRequest, nowMs: number): void {
    if (!request.isOneWay) {
      request.startedMs = nowMs;
      request.tally = this;
    }
    const counting = this.#atArrival;
    for (let index = 0; index < counting.length; index++) {
      try {
        counting[index]?.onArrival?.(request);
      } catch (error) {
        this.#failed(error, request);
      }
    }
  }

  answered(request: IncomingRequest, status: Status, code: string | null, nowMs: number): void {
    const durationMs = Math.max(0, nowMs - request.startedMs);
    const counting = this.#atResponse;
    for (let index = 0; index < counting.length; index++) {
      try {
        counting[index]?.onAnswer?.(request, status, code, durationMs);
      } catch (error) {
        this.#failed(error, request);
      }
    }
  }

  #failed(error: unknown, { command }: IncomingRequest): void {
    this.#counters.interceptorErrors++;
    this.#errorLog.report(error, { command }, "interceptor failed");
  }
}

/** Whether the interceptor only counts, and so needs no request context. */
export function isCounting(interceptor: Interceptor): boolean {
  return interceptor.onArrival !== undefined || interceptor.onAnswer !== undefined;
}
