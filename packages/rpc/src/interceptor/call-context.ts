import type { CallCompletion } from "../outgoing/call-completion.ts";
import type { Connection } from "../api.ts";
import type { RpcError } from "../errors.ts";

const NOTHING: Buffer = Buffer.alloc(0);

interface Chain {
  leave(context: CallContext): void;
}

/**
 * One call on its way through the interceptors: it stands between the call and its completion. It
 * is theirs to keep; its bytes are not.
 */
export class CallContext implements CallCompletion {
  readonly connection: Connection;
  readonly command: number;
  /** 0 for none. */
  readonly groupId: number;
  /** 0 for no deadline. */
  readonly timeoutMs: number;
  /** Of performance.now(). */
  readonly startedMs: number = performance.now();
  /** What the peer is told, a valid W3C traceparent or null; `onCall` may set it. */
  traceparent: string | null;
  /** Null when the call was answered ok. */
  error: RpcError | null = null;
  /**
   * body[start, end) is the body of the reply in `onOutcome`; a view that is valid until the
   * interceptor returns.
   */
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

  /** That of the typed method which is called; null for a call by number. */
  get commandName(): string | null {
    return this.#completion.commandName ?? null;
  }

  onNote(note: Buffer): unknown {
    return this.#completion.onNote?.(note);
  }

  onReply(body: Buffer, start: number, end: number): unknown {
    // When the completion throws, the outcome is the failure that follows.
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
