import type { CallCompletion } from "../outgoing/call-completion.ts";
import type { Connection } from "../api.ts";
import type { RpcError } from "../errors.ts";

const NOTHING: Buffer = Buffer.alloc(0);

interface Chain {
  leave(context: CallContext): void;
}

/**
 * The state of one call, as interceptors see it. It wraps the call's completion. Interceptors may
 * keep the context, but not its `body`.
 */
export class CallContext implements CallCompletion {
  readonly connection: Connection;
  readonly command: number;
  /** 0 for no group. */
  readonly groupId: number;
  /** 0 for no deadline. */
  readonly timeoutMs: number;
  /** The performance.now() time at which the call started. */
  readonly startedMs: number = performance.now();
  /** The W3C traceparent to send to the peer, or null. `onCall` may set it to a valid one. */
  traceparent: string | null;
  /** Null if the call succeeded. */
  error: RpcError | null = null;
  /** body[start, end) is the response body in `onOutcome`. It is valid only until the interceptor returns. */
  body: Buffer = NOTHING;
  start = 0;
  end = 0;
  readonly #completion: CallCompletion;
  readonly #chain: Chain;

  constructor(
    connection: Connection,
    command: number,
    groupId: number,
    timeoutMs: number,
    traceparent: string | null,
    completion: CallCompletion,
    chain: Chain,
  ) {
    this.connection = connection;
    this.command = command;
    this.groupId = groupId;
    this.timeoutMs = timeoutMs;
    this.traceparent = traceparent;
    this.#completion = completion;
    this.#chain = chain;
  }

  /** The name of the typed method. Null for a call by command number. */
  get commandName(): string | null {
    return this.#completion.commandName ?? null;
  }

  onNote(note: Buffer): unknown {
    return this.#completion.onNote?.(note);
  }

  onReply(body: Buffer, start: number, end: number): unknown {
    // If the completion throws, the interceptors see the resulting failure instead.
    const result: unknown = this.#completion.onReply(body, start, end);
    this.body = body;
    this.start = start;
    this.end = end;
    this.#chain.leave(this);
    this.body = NOTHING;
    this.start = 0;
    this.end = 0;
    return result;
  }

  onFail(error: RpcError): unknown {
    this.error = error;
    try {
      return this.#completion.onFail(error);
    } finally {
      this.#chain.leave(this);
    }
  }
}
