import { randomFillSync } from "node:crypto";
import { forget, isPromise } from "../util/is-promise.ts";
import { CALLBACK, checkOptions } from "../util/option-check.ts";
import { isSampled, spanIdOf, traceIdOf } from "../wire/traceparent.ts";
import type { RpcError } from "../errors.ts";
import type { Status } from "../wire/status.ts";
import type { CallContext } from "./call-context.ts";
import type { Interceptor } from "./interceptor.ts";
import type { RequestContext } from "../api.ts";

/** One request or call in a trace. */
export interface Span {
  /** `server` for a request that this side handled, and `client` for a call that it made. */
  readonly kind: "server" | "client";
  /** 32 hexadecimal digits. */
  readonly traceId: string;
  /** 16 hexadecimal digits. */
  readonly spanId: string;
  /** The id of the caller's span. Null for the root of a trace. */
  readonly parentSpanId: string | null;
  readonly command: number;
  /** The name of the typed method, such as "examples.chat.Chat/Join", or null. */
  readonly method: string | null;
  readonly groupId: number;
  /** `startedMs` and `endedMs` are performance.now() times. */
  readonly startedMs: number;
  readonly endedMs: number;
  /** The status of the response. Null for a call that failed without one. */
  readonly status: Status | null;
  /** The error code of the response, or null. */
  readonly code: string | null;
  /** The error of a failed call. Always null for a request. */
  readonly error: RpcError | null;
}

/** Options of `tracing`. */
export interface TracingOptions {
  /** Called when a span of a sampled trace ends. */
  readonly onSpan?: (span: Span) => void;
  /** Decides whether a trace that starts here is sampled. A caller's decision is always kept. Default: sample all. */
  readonly sample?: (command: number) => boolean;
}

const ID_BYTES = 16;
const SPAN_ID_BYTES = 8;
/** Random bytes are generated for this many ids at a time. */
const IDS_AT_A_TIME = 64;

/**
 * An interceptor for W3C Trace Context. It gives each request and call a span, as a child of the caller's
 * span if there is one. A call that has a request as its parent joins that request's trace; any other call
 * starts a new one. A malformed traceparent is ignored.
 *
 * Without this interceptor, a received `traceparent` still propagates through `parent`.
 */
export function tracing(options: TracingOptions = {}): Interceptor {
  checkOptions(options, { onSpan: CALLBACK, sample: CALLBACK });
  const ids = new RandomIds();
  const onSpan = options.onSpan ?? null;
  const sample = options.sample ?? null;
  const parents = new WeakMap<RequestContext | CallContext, string>();

  /** Returns the traceparent of a new span, and records its parent in `parents`. */
  const begin = (
    context: RequestContext | CallContext,
    parent: string | null,
    command: number,
  ): string => {
    if (parent !== null) {
      parents.set(context, parent);
      return `00-${traceIdOf(parent)}-${ids.next(SPAN_ID_BYTES)}-${parent.slice(-2)}`;
    }
    const flags = sample === null || isYes(sample(command)) ? "01" : "00";
    return `00-${ids.next(ID_BYTES)}-${ids.next(SPAN_ID_BYTES)}-${flags}`;
  };

  return {
    onRequest(context) {
      const { request } = context;
      request.traceparent = begin(context, request.traceparent, request.command);
    },
    onReply(context) {
      const { request, startedMs, status, code, commandName: method } = context;
      const { traceparent, command, groupId } = request;
      if (onSpan === null || traceparent === null || !isSampled(traceparent)) {
        return undefined;
      }
      const own = spanIds(traceparent, parents.get(context));
      const endedMs = performance.now();
      // Returned so that the interceptor chain handles the rejection of an async `onSpan`.
      return onSpan({
        kind: "server",
        ...own,
        command,
        method,
        groupId,
        startedMs,
        endedMs,
        status,
        code,
        error: null,
      });
    },
    onCall(context) {
      context.traceparent = begin(context, context.traceparent, context.command);
    },
    onOutcome(context) {
      const { traceparent, command, commandName: method, groupId, startedMs, error } = context;
      if (onSpan === null || traceparent === null || !isSampled(traceparent)) {
        return undefined;
      }
      const own = spanIds(traceparent, parents.get(context));
      const endedMs = performance.now();
      const status = error === null ? 0 : error.status;
      const code = error === null ? null : error.remoteCode;
      return onSpan({
        kind: "client",
        ...own,
        command,
        method,
        groupId,
        startedMs,
        endedMs,
        status,
        code,
        error,
      });
    },
  };
}

/** A promise counts as false, because sampling must be decided synchronously. */
function isYes(result: unknown): boolean {
  forget(result);
  return !isPromise(result) && Boolean(result);
}

function spanIds(traceparent: string, parent: string | undefined) {
  return {
    traceId: traceIdOf(traceparent),
    spanId: spanIdOf(traceparent),
    parentSpanId: parent === undefined ? null : spanIdOf(parent),
  };
}

/** Random ids, generated in bulk. */
class RandomIds {
  readonly #pool = Buffer.alloc(IDS_AT_A_TIME * ID_BYTES);
  #used: number = this.#pool.length;

  /** Returns `byteCount` random bytes, not all zero, as hexadecimal digits. */
  next(byteCount: number): string {
    for (;;) {
      if (this.#used + byteCount > this.#pool.length) {
        randomFillSync(this.#pool);
        this.#used = 0;
      }
      const id = this.#pool.toString("hex", this.#used, this.#used + byteCount);
      this.#used += byteCount;
      if (!/^0+$/.test(id)) {
        return id;
      }
    }
  }
}
