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
  /** The largest frame the peer takes, its length field included. */
  readonly maxPeerFrameBytes: number;
  /** Streams in which the peer may send messages: each may make this side hold a window of them. */
  readonly maxStreams: number;
  /** Requests that the peer may have under way, streams included. */
  readonly maxRequests: number;
  /** Whether the peer knows streams. */
  readonly isKnownToPeer: boolean;
}

/** Streams leave a part of the places for requests to calls, which would wait for ever else. */
const STREAMS_SHARE = 0.75;

/** The streams of one connection, and the requests whose cancellation is listened for. */
export class Streams {
  readonly out: SendBuffer;
  readonly frames: StreamFrames;
  /** What fits into a frame that the peer takes. */
  readonly maxMessageBytes: number;
  /** Takes what the peer sends. */
  readonly intake: StreamDispatcher;
  readonly #deps: StreamsDeps;
  readonly #table = new StreamTable();
  /** Streams with credit that wait for room in the send buffer. */
  readonly #waiting = new Set<Stream>();
  /** Of the accepted ones, those in which the peer may send messages. */
  #receiving = 0;
  readonly #maxAccepted: number;
  /** What those hear that come after the end of the connection; null before it. */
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

  /** Streams of both sides, and requests whose cancellation is listened for. */
  get count(): number {
    return this.#table.count;
  }

  /** Streams that this side has opened: as many of its pending calls take no answer soon. */
  get openedCount(): number {
    return this.#table.opened.size;
  }

  /**
   * Opens a stream by a request, as `Connection.start` makes a call. The answer to the request is
   * the end of the stream and goes to `completion`; `onAbort` of the consumer is not called at the
   * opener, whose completion hears of every end. Returns null when the call has ended already.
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

  /**
   * Takes up the stream that a request opens. Returns null when it cannot be taken up: then the
   * request has been answered.
   */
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
      this.onViolation(twin.stream, "DT_RPC_STREAM_DUPLICATE", "a second request with its number");
    }
    if (opening === null || twin !== undefined) {
      const code: ResponseCode =
        opening === null ? "DT_RPC_STREAM_KIND" : "DT_RPC_STREAM_DUPLICATE";
      request.fail(Status.invalid, code, "the request opens no stream");
      return null;
    }
    const accepted = new AcceptedStream(this, wheel, request, window, consumer);
    const { size } = this.#table.accepted;
    const isReceiving = accepted.takesMessages;
    if (size >= this.#maxAccepted || (isReceiving && this.#receiving >= maxStreams)) {
      const code: ResponseCode = "DT_RPC_TOO_MANY_STREAMS";
      request.fail(Status.flowControl, code, `${size} streams are open already`);
      return null;
    }
    this.#receiving += isReceiving ? 1 : 0;
    this.#table.accepted.set(seq, accepted);
    accepted.begin(opening);
    return accepted;
  }

  /**
   * `target` hears when the caller of the request gives up, until `unlisten`. A caller that uses its number
   * for another request, before this one was answered, has given it up. After the end of the connection
   * `target` hears of that at once.
   */
  listen(seq: number, target: CancelTarget): void {
    if (this.#lost !== null) {
      this.#tellCancelled(target, this.#lost);
      return;
    }
    const { cancellable } = this.#table;
    const twin = cancellable.get(seq);
    cancellable.set(seq, target);
    if (twin !== undefined) {
      this.#tellCancelled(twin, withoutStack({ code: "DT_RPC_CANCELLED", wasSent: true }));
    }
  }

  unlisten(seq: number, target: CancelTarget): void {
    if (this.#table.cancellable.get(seq) === target) {
      this.#table.cancellable.delete(seq);
    }
  }

  /**
   * Ends a call of this side; the peer is told. Nothing happens when it has ended before. `source` says what was
   * wrong with the messages to send, if that is the reason.
   */
  cancel(seq: number, reason: unknown, source: string | null = null): void {
    const { calls } = this.#deps;
    const wasSent = calls.wasSent(seq);
    const fault = { code: "DT_RPC_CANCELLED", wasSent, source } as const;
    this.giveUp(seq, withoutStack(fault, { cause: reason }));
  }

  /** Ends a call of this side with this error; the peer is told. */
  giveUp(seq: number, error: RpcError): void {
    const { calls, isKnownToPeer } = this.#deps;
    if (isKnownToPeer && calls.wasSent(seq)) {
      this.frames.cancel(seq);
    }
    calls.fail(seq, error);
  }

  /** An opened stream has had its answer. */
  forgetOpened(seq: number): void {
    this.#table.opened.delete(seq);
  }

  /** An accepted stream has been answered. */
  forgetAccepted(seq: number, { takesMessages }: AcceptedStream): void {
    this.#receiving -= takesMessages ? 1 : 0;
    this.#table.accepted.delete(seq);
  }

  /** Whether a message may be sent now; the stream is told when it may be, if not. */
  hasRoom(stream: Stream): boolean {
    if (this.out.bufferedBytes < this.#deps.maxSendBufferBytes) {
      return true;
    }
    this.#waiting.add(stream);
    return false;
  }

  /**
   * The send buffer has room again. A stream that fills it waits behind the others from then on, so
   * each has its turn.
   */
  resume(): void {
    for (const stream of this.#waiting) {
      if (this.out.bufferedBytes >= this.#deps.maxSendBufferBytes) {
        return;
      }
      this.#waiting.delete(stream);
      stream.retry();
    }
  }

  /** The peer has broken the rules of one stream, which ends; nothing else does. */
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

  /** Calls `onEnd` or `onWritable` of the program; one that fails ends the connection: DT_RPC_LISTENER. */
  tell(consumer: StreamConsumer, event: "onEnd" | "onWritable"): void {
    try {
      this.#watch(consumer[event]());
    } catch (error) {
      this.#onListenerFailed(error);
    }
  }

  /** As `tell`. */
  tellAborted(consumer: StreamConsumer, reason: RpcError): void {
    try {
      this.#watch(consumer.onAbort(reason));
    } catch (error) {
      this.#onListenerFailed(error);
    }
  }

  #tellCancelled(target: CancelTarget, reason: RpcError): void {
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
    errorLog.report(error, {}, "a listener of a stream failed");
    connection.onListenerFailed(error);
  }

  /** The connection has closed. Opened streams hear it from their calls. */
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
      this.#tellCancelled(target, lost);
    }
    this.#waiting.clear();
  }
}
