import { forgetAbort, listenForAbort, type AbortListener } from "../util/abort-listeners.ts";
import { processWheel, type DeadlineEntry } from "../util/deadline-wheel.ts";
import { withoutStack, type RpcError } from "../errors.ts";
import type { CallParent } from "../outgoing/call-parent.ts";
import type { Connection, IncomingRequest } from "../api.ts";
import type { CancelTarget } from "../stream/accepted-stream.ts";

/**
 * What a method's implementation knows about its call. As `parent` of other calls it gives them the
 * time that is left, its trace, and its cancellation.
 */
export class ServiceContext implements CallParent, CancelTarget, DeadlineEntry {
  expireTick = -1;
  previousEntry: DeadlineEntry | null = null;
  nextEntry: DeadlineEntry | null = null;
  readonly request: IncomingRequest;
  /** Why the caller waits no more. */
  #error: RpcError | null = null;
  #controller: AbortController | null = null;
  /** The time that was left when `signal` was first asked for. */
  #timeoutMs = 0;
  /** Of a call to a group: ends with the group or with the connection. Made when it is first asked for. */
  #stopping: AbortController | null = null;
  #onStopping: AbortListener | null = null;
  #isOver = false;

  constructor(request: IncomingRequest) {
    this.request = request;
  }

  /** Who calls: its peer, its identity, and the way to call back. */
  get connection(): Connection {
    return this.request.connection;
  }

  /** When the caller stops waiting, as performance.now() of this process; 0 for never. */
  get deadlineMs(): number {
    return this.request.deadlineMs;
  }

  get traceparent(): string | null {
    return this.request.traceparent;
  }

  /** Milliseconds that are left to the caller, 0 when there are none; Infinity without a deadline. */
  get remainingMs(): number {
    const { deadlineMs } = this.request;
    return deadlineMs === 0 ? Infinity : Math.max(0, deadlineMs - performance.now());
  }

  /** The caller has given up, its time is over, or its connection is lost. */
  get isCancelled(): boolean {
    return this.#error !== null;
  }

  /**
   * Aborted when the caller waits no more, with an RpcError as the reason: DT_RPC_CANCELLED,
   * DT_RPC_TIMEOUT, DT_RPC_CONNECTION_LOST or DT_RPC_CLOSED. Made when it is first asked for.
   */
  get signal(): AbortSignal {
    if (this.#controller === null) {
      this.#controller = new AbortController();
      if (this.#error !== null) {
        this.#controller.abort(this.#error);
      } else if (this.request.deadlineMs > 0 && !this.#isOver) {
        this.#timeoutMs = this.remainingMs;
        processWheel.add(this, this.request.deadlineMs);
      }
    }
    return this.#controller.signal;
  }

  /**
   * Aborted when this side begins to close the connection, or when the group that is called retires. The call may still
   * end in good order, within the `drainMs` of `close` or `retire`: a stream without an end of its own ends now. Throw the
   * reason, as `stopping.throwIfAborted()` does, to tell the caller why.
   */
  get stopping(): AbortSignal {
    const { groupStopping } = this.request;
    if (groupStopping === null) {
      return this.connection.stopping;
    }
    if (this.#stopping === null) {
      const stopping = new AbortController();
      this.#stopping = stopping;
      this.#onStopping = ({ reason }) => stopping.abort(reason);
      for (const signal of [groupStopping, this.connection.stopping]) {
        if (signal.aborted) {
          stopping.abort(signal.reason);
        } else if (!this.#isOver) {
          listenForAbort(signal, this.#onStopping);
        }
      }
    }
    return this.#stopping.signal;
  }

  onDeadline(): void {
    this.onCancel(
      withoutStack({ code: "DT_RPC_TIMEOUT", timeoutMs: this.#timeoutMs, wasSent: true }),
    );
  }

  onCancel(error: RpcError): void {
    if (this.#error === null && !this.#isOver) {
      this.#error = error;
      processWheel.remove(this);
      this.#controller?.abort(error);
    }
  }

  /** The implementation has ended. */
  finish(): void {
    this.#isOver = true;
    processWheel.remove(this);
    if (this.#onStopping !== null) {
      const { connection, request } = this;
      forgetAbort(connection.stopping, this.#onStopping);
      forgetAbort(request.groupStopping ?? connection.stopping, this.#onStopping);
    }
  }
}
