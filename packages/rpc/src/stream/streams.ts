// Hot path: per message of a stream. Bench: bench/stream.bench.ts. No closures, no promises.
import { withoutStack, type RpcError } from "../errors.ts";
import { HEADER_BYTES } from "../wire/frame.ts";
import { isPromise } from "../util/is-promise.ts";
import { Status } from "../wire/status.ts";
import { AcceptedStream, type CancelTarget, type StreamRequest } from "./accepted-stream.ts";
import { OpenedStream } from "./opened-stream.ts";
import { StreamFrames, StreamSide } from "./stream-frames.ts";
import { StreamDispatcher, type CancellableRequests } from "./stream-dispatcher.ts";
import { StreamTable } from "./stream-table.ts";
import type { ResponseCode } from "../wire/response-code.ts";
import type { CallCompletion, Encode } from "../outgoing/call-completion.ts";
import type { CallParent } from "../outgoing/call-parent.ts";
import type { Counters } from "../counters.ts";
import type { DeadlineWheel } from "../util/deadline-wheel.ts";
import type { ErrorLog } from "../logging/error-log.ts";
import type { OutgoingCalls } from "../outgoing/outgoing-calls.ts";
import type { SendBuffer } from "../socket/send-buffer.ts";
import type { Stream, StreamConsumer, StreamWindow } from "./stream.ts";

/** The part of a `Connection` that its streams use. */
interface StreamConnection {
  startExtended<A>(
    command: number,
    groupId: number,
    timeoutMs: number,
    encode: Encode<A>,
    argument: A,
    completion: CallCompletion,
    parent: CallParent | null,
    opening: StreamWindow,
  ): number;
  onListenerFailed(cause: unknown): void;
}

export interface StreamsDeps {
  readonly connection: StreamConnection;
  readonly out: SendBuffer;
  readonly calls: OutgoingCalls;
  readonly requests: CancellableRequests;
  readonly counters: Counters;
  readonly errorLog: ErrorLog;
  readonly wheel: DeadlineWheel;
  readonly maxSendBufferBytes: number;
  /** The largest frame that the peer accepts, including the length field. */
  readonly maxPeerFrameBytes: number;
  /** The limit on streams in which the peer sends messages. Each may buffer a full window. */
  readonly maxStreams: number;
  /** The limit on the peer's requests in flight, including streams. */
  readonly maxRequests: number;
  /** Whether the peer supports streams. */
  readonly isKnownToPeer: boolean;
}

/** Streams leave some in-flight slots to plain calls, which could otherwise wait forever. */
const STREAMS_SHARE = 0.75;

/** The streams and cancellable requests of one connection. */
export class Streams {
  readonly out: SendBuffer;
  readonly frames: StreamFrames;
  /** The largest message that fits in one of the peer's frames. */
  readonly maxMessageBytes: number;
  /** Handles incoming stream frames. */
  readonly intake: StreamDispatcher;
  readonly #deps: StreamsDeps;
  readonly #table = new StreamTable();
  /** Streams with credit that wait for room in the send buffer. */
  readonly #waiting = new Set<Stream>();
  /** The number of accepted streams in which the peer may send messages. */
  #receiving = 0;
  readonly #maxAccepted: number;
  /** The error for streams and listeners added after the connection closed. Null while it is open. */
  #lost: RpcError | null = null;

  constructor(deps: StreamsDeps) {
    this.#deps = deps;
    const { maxStreams, maxRequests } = deps;
    this.maxMessageBytes = deps.maxPeerFrameBytes - HEADER_BYTES;
    this.#maxAccepted =
      maxStreams === 0 ? 0 : Math.max(maxStreams, Math.floor(maxRequests * STREAMS_SHARE));
    this.out = deps.out;
    this.frames = new StreamFrames(deps.out, deps.maxSendBufferBytes);
    const { calls, requests, counters } = deps;
    this.intake = new StreamDispatcher(this, this.#table, calls, requests, counters);
  }

  /** The number of streams of both sides, plus cancellable requests. */
  get count(): number {
    return this.#table.count;
  }

  /** The number of streams opened locally. Each is a pending call that may not complete soon. */
  get openedCount(): number {
    return this.#table.opened.size;
  }

  /**
   * Opens a stream with a request, like `Connection.start`. The response ends the stream and goes
   * to `completion`, as does every failure; the consumer's `onAbort` is not called at the opener.
   * Returns null if the call has already completed.
   */
  open<A>(
    command: number,
    groupId: number,
    timeoutMs: number,
    encode: Encode<A>,
    argument: A,
    window: StreamWindow,
    consumer: StreamConsumer,
    completion: CallCompletion,
    parent: CallParent | null = null,
  ): Stream | null {
    const { connection } = this.#deps;
    if (!this.#deps.isKnownToPeer) {
      completion.onFail(withoutStack({ code: "DT_RPC_NO_STREAMS" }));
      return null;
    }
    const call = new OpenedStream(this, window, consumer, completion);
    const seq = connection.startExtended(
      command,
      groupId,
      timeoutMs,
      encode,
      argument,
      call,
      parent,
      window,
    );
    if (seq === 0) {
      return null;
    }
    this.#table.opened.set(seq, call);
    return call.begin(seq);
  }

  /** Accepts the stream that a request opens. Returns null if the request was rejected or dropped instead. */
  accept(
    request: StreamRequest,
    window: StreamWindow,
    consumer: StreamConsumer,
  ): AcceptedStream | null {
    if (this.#lost !== null || request.isAnswered) {
      if (!request.isAnswered) {
        request.drop();
      }
      return null;
    }
    const { stream: opening, seq } = request;
    const { maxStreams, wheel } = this.#deps;
    const twin = this.#table.accepted.get(seq);
    if (twin !== undefined) {
      this.onViolation(twin.stream, "DT_RPC_STREAM_DUPLICATE", "a second request has the same seq");
    }
    if (opening === null || twin !== undefined) {
      const code: ResponseCode =
        opening === null ? "DT_RPC_STREAM_KIND" : "DT_RPC_STREAM_DUPLICATE";
      request.fail(Status.invalid, code, "the request does not open a stream");
      return null;
    }
    const accepted = new AcceptedStream(this, wheel, request, window, consumer);
    const { size } = this.#table.accepted;
    const isReceiving = accepted.takesMessages;
    if (size >= this.#maxAccepted || (isReceiving && this.#receiving >= maxStreams)) {
      const code: ResponseCode = "DT_RPC_TOO_MANY_STREAMS";
      request.fail(Status.flowControl, code, `${size} streams are already open`);
      return null;
    }
    this.#receiving += isReceiving ? 1 : 0;
    this.#table.accepted.set(seq, accepted);
    accepted.begin(opening);
    return accepted;
  }

  /**
   * Notifies `target` when the caller cancels the request, until `unlisten`. Reusing the seq for another
   * request counts as a cancellation. If the connection has closed, `target` is notified immediately.
   */
  listen(seq: number, target: CancelTarget): void {
    if (this.#lost !== null) {
      this.#notifyCancelled(target, this.#lost);
      return;
    }
    const { cancellable } = this.#table;
    const twin = cancellable.get(seq);
    cancellable.set(seq, target);
    if (twin !== undefined) {
      this.#notifyCancelled(twin, withoutStack({ code: "DT_RPC_CANCELLED", wasSent: true }));
    }
  }

  unlisten(seq: number, target: CancelTarget): void {
    if (this.#table.cancellable.get(seq) === target) {
      this.#table.cancellable.delete(seq);
    }
  }

  /**
   * Cancels a local call and notifies the peer. Does nothing if the call has completed. `source` is
   * the error of the outgoing message source, if that is the reason.
   */
  cancel(seq: number, reason: unknown, source: string | null = null): void {
    const { calls } = this.#deps;
    const wasSent = calls.wasSent(seq);
    const fault = { code: "DT_RPC_CANCELLED", wasSent, source } as const;
    this.giveUp(seq, withoutStack(fault, { cause: reason }));
  }

  /** Fails a local call with this error, and notifies the peer. */
  giveUp(seq: number, error: RpcError): void {
    const { calls, isKnownToPeer } = this.#deps;
    if (isKnownToPeer && calls.wasSent(seq)) {
      this.frames.cancel(seq);
    }
    calls.fail(seq, error);
  }

  /** Removes an opened stream that has ended. */
  forgetOpened(seq: number): void {
    this.#table.opened.delete(seq);
  }

  /** Removes an accepted stream that has ended. */
  forgetAccepted(seq: number, { takesMessages }: AcceptedStream): void {
    this.#receiving -= takesMessages ? 1 : 0;
    this.#table.accepted.delete(seq);
  }

  /** Whether the send buffer has room for a message. If not, the stream is notified when it has. */
  hasRoom(stream: Stream): boolean {
    if (this.out.hasRoom(this.#deps.maxSendBufferBytes)) {
      return true;
    }
    this.#waiting.add(stream);
    return false;
  }

  /**
   * Called when the send buffer has room again. A stream that fills it moves to the back of the queue, for fairness.
   */
  resume(): void {
    for (const stream of this.#waiting) {
      if (!this.out.hasRoom(this.#deps.maxSendBufferBytes)) {
        return;
      }
      this.#waiting.delete(stream);
      stream.retry();
    }
  }

  /** Ends one stream after a protocol violation by the peer. The connection continues. */
  onViolation(stream: Stream, violation: ResponseCode, fact: string): void {
    this.#deps.counters.streamViolations++;
    const error = withoutStack({ code: "DT_RPC_STREAM", violation, fact });
    if (stream.side === StreamSide.acceptor) {
      this.#table.accepted.get(stream.id)?.fail(Status.invalid, violation, fact, error);
    } else {
      this.frames.refuse(stream.id, stream.side, Status.invalid, violation, fact);
      this.#deps.calls.fail(stream.id, error);
    }
  }

  /** Calls `onEnd` or `onWritable` of a consumer. An error closes the connection with DT_RPC_LISTENER. */
  tell(consumer: StreamConsumer, event: "onEnd" | "onWritable"): void {
    try {
      this.#watch(consumer[event]());
    } catch (error) {
      this.#onListenerFailed(error);
    }
  }

  /** Calls `onAbort` of a consumer. An error closes the connection with DT_RPC_LISTENER. */
  tellAborted(consumer: StreamConsumer, reason: RpcError): void {
    try {
      this.#watch(consumer.onAbort(reason));
    } catch (error) {
      this.#onListenerFailed(error);
    }
  }

  #notifyCancelled(target: CancelTarget, reason: RpcError): void {
    try {
      this.#watch(target.onCancel(reason));
    } catch (error) {
      this.#onListenerFailed(error);
    }
  }

  #watch(result: unknown): void {
    if (isPromise(result)) {
      result.then(undefined, (error: unknown) => this.#onListenerFailed(error));
    }
  }

  #onListenerFailed(error: unknown): void {
    const { connection, counters, errorLog } = this.#deps;
    counters.callbackErrors++;
    errorLog.report(error, {}, "stream listener failed");
    connection.onListenerFailed(error);
  }

  /** Called when the connection has closed. Opened streams fail through their calls. */
  close(error: RpcError | null): void {
    const options = error === null ? {} : { cause: error };
    const code = error === null ? "DT_RPC_CLOSED" : "DT_RPC_CONNECTION_LOST";
    const lost = withoutStack({ code, wasSent: true }, options);
    this.#lost = lost;
    for (const accepted of this.#table.accepted.values()) {
      accepted.onCancel(lost);
    }
    const targets = [...this.#table.cancellable.values()];
    this.#table.cancellable.clear();
    for (const target of targets) {
      this.#notifyCancelled(target, lost);
    }
    this.#waiting.clear();
  }
}
