import type { Callback } from "../util/callback.ts";
import type { IncomingRequest, RequestContext } from "../api.ts";
import type { Status } from "../wire/status.ts";
import type { CallContext } from "./call-context.ts";

/** Sees the requests of the peer and the answers of this side. */
export interface RequestInterceptor {
  /**
   * Called for each request and one-way that has a handler, before the handler. It may answer
   * `context.request` itself, and then neither later interceptors nor the handler are called; when
   * it throws, that answers the request as a throw of the handler does. An async one is waited for, and the
   * requests behind it wait, too; the body is then valid until it is through.
   */
  readonly onRequest?: Callback<[context: RequestContext]>;
  /**
   * Called once for each request that is answered, with the same context, also when the answer
   * could not be sent any more. Never for a one-way. What it throws is logged and counted.
   */
  onReply?(context: RequestContext): void;
}

/**
 * Counts the requests of the peer. With one of these two functions an interceptor has no use for `onRequest` and `onReply`, which
 * are not called then: they take an object for each request, which costs a busy server several times as much.
 */
export interface RequestCounter {
  /** Called for each request and one-way that has a handler, before all interceptors. What it throws is logged and counted. */
  onArrival?(request: IncomingRequest): void;
  /**
   * Called once for each request that is answered, so many milliseconds after it was read, also when the answer could not be
   * sent any more. `code` is the string code of an error answer. Never for a one-way. What it throws is logged and counted.
   */
  onAnswer?(
    request: IncomingRequest,
    status: Status,
    code: string | null,
    durationMs: number,
  ): void;
}

/** Sees the calls of this side and how they end. */
export interface CallInterceptor {
  /** Called for each call before it is encoded. What it throws is logged and counted. */
  onCall?(context: CallContext): void;
  /** Called once for each call, with the same context, after the caller has had the outcome. */
  onOutcome?(context: CallContext): void;
}

/**
 * Given to a server or client, which call what they find in it. `onRequest` and `onCall` are called in the order
 * of the list, `onReply` and `onOutcome` in the reverse order. Any of them may be async; only `onRequest` is waited
 * for. Without interceptors a call pays one comparison with null.
 */
export interface Interceptor extends RequestInterceptor, RequestCounter, CallInterceptor {}
