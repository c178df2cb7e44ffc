import type { Callback } from "../util/callback.ts";
import type { IncomingRequest, RequestContext } from "../api.ts";
import type { Status } from "../wire/status.ts";
import type { CallContext } from "./call-context.ts";

/** Observes incoming requests and their responses. */
export interface RequestInterceptor {
  /**
   * Called before the handler, for each request and one-way message that has one. If it responds through
   * `context.request`, later interceptors and the handler are skipped. A thrown error is treated like one from the
   * handler.
   *
   * If it returns a promise, this request and later ones wait for it, and the body stays valid until it settles.
   */
  readonly onRequest?: Callback<[context: RequestContext]>;
  /**
   * Runs around the handler, after every `onRequest`, for example to call `storage.run(value, next)` on an `AsyncLocalStorage`.
   * The context then covers all of an async handler, a typed method or a typed stream. The first interceptor is the outermost.
   *
   * It must call `next`, respond or throw before it returns. Otherwise the request fails with INTERNAL. `next` returns when the
   * handler has started, and never throws; `onReply` reports the outcome.
   */
  wrapHandler?(request: IncomingRequest, next: () => void): void;
  /**
   * Called once for each response, with the same context, even if the response could not be sent.
   * Not called for one-way messages. Errors are logged and counted.
   */
  onReply?(context: RequestContext): void;
}

/**
 * Counts incoming requests cheaply. An interceptor with either of these methods cannot have `onRequest` or
 * `onReply`. Those need a context object per request, which costs a busy server several times as much.
 */
export interface RequestCounter {
  /**
   * Called before all interceptors, for each request and one-way message that has a handler. Errors
   * are logged and counted.
   */
  onArrival?(request: IncomingRequest): void;
  /**
   * Called once for each response, even if it could not be sent. `durationMs` is the time since the request was
   * read, and `code` is the error code. Not called for one-way messages. Errors are logged and counted.
   */
  onAnswer?(
    request: IncomingRequest,
    status: Status,
    code: string | null,
    durationMs: number,
  ): void;
}

/** Observes outgoing calls and their outcomes. */
export interface CallInterceptor {
  /** Called for each call before it is encoded. Errors are logged and counted. */
  onCall?(context: CallContext): void;
  /** Called once for each call, with the same context, after the caller has received the outcome. */
  onOutcome?(context: CallContext): void;
}

/**
 * Hooks for the requests and calls of a server or client. `onRequest` and `onCall` run in list
 * order, and `onReply` and `onOutcome` in reverse order. Any hook may be async, but only
 * `onRequest` is awaited. Without interceptors, a call costs one null check.
 */
export interface Interceptor extends RequestInterceptor, RequestCounter, CallInterceptor {}
