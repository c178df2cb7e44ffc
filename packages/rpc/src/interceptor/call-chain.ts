// Hot path with interceptors: per call. No closures.
import { isPromise } from "../util/is-promise.ts";
import { CallContext } from "./call-context.ts";
import type { CallCompletion } from "../outgoing/call-completion.ts";
import type { Connection } from "../api.ts";
import type { Counters } from "../counters.ts";
import type { ErrorLog } from "../logging/error-log.ts";
import type { Interceptor } from "./interceptor.ts";

/** The call interceptors of one server or client. */
export class CallChain {
  readonly #interceptors: readonly Interceptor[];
  readonly #counters: Counters;
  readonly #errorLog: ErrorLog;

  constructor(interceptors: readonly Interceptor[], counters: Counters, errorLog: ErrorLog) {
    this.#interceptors = interceptors;
    this.#counters = counters;
    this.#errorLog = errorLog;
  }

  /** The returned context replaces the completion. */
  enter(
    connection: Connection,
    command: number,
    groupId: number,
    timeoutMs: number,
    traceparent: string | null,
    completion: CallCompletion,
  ): CallContext {
    const context = new CallContext(
      connection,
      command,
      groupId,
      timeoutMs,
      traceparent,
      completion,
      this,
    );
    for (const interceptor of this.#interceptors) {
      try {
        this.#watch(interceptor.onCall?.(context), command);
      } catch (error) {
        this.#failed(error, command);
      }
    }
    return context;
  }

  leave(context: CallContext): void {
    for (let index = this.#interceptors.length - 1; index >= 0; index--) {
      try {
        this.#watch(this.#interceptors[index]?.onOutcome?.(context), context.command);
      } catch (error) {
        this.#failed(error, context.command);
      }
    }
  }

  /** An async interceptor is not awaited, but its failure is reported. */
  #watch(result: unknown, command: number): void {
    if (result !== undefined && isPromise(result)) {
      result.then(undefined, (error: unknown) => this.#failed(error, command));
    }
  }

  #failed(error: unknown, command: number): void {
    this.#counters.interceptorErrors++;
    this.#errorLog.report(error, { command }, "interceptor failed");
  }
}

/** Returns null if no interceptor observes calls. */
export function callChain(
  interceptors: readonly Interceptor[],
  counters: Counters,
  errorLog: ErrorLog,
): CallChain | null {
  const wanted = interceptors.filter(
    (interceptor) => interceptor.onCall !== undefined || interceptor.onOutcome !== undefined,
  );
  return wanted.length === 0 ? null : new CallChain(wanted, counters, errorLog);
}
