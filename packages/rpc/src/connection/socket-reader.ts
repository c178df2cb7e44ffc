// Hot path: per chunk. Bench: bench/echo.bench.ts. No closures, no promises.
import { CodecError } from "@dt/codec";
import { RpcError } from "../errors.ts";
import { Liveness } from "./liveness.ts";
import { readIntoMemory } from "../socket/read-memory.ts";
import { Status } from "../wire/status.ts";
import { ReadPace, isTls } from "../tls/read-pace.ts";
import { Throttle } from "./throttle.ts";
import type { Socket } from "node:net";
import type { Counters } from "../counters.ts";
import type { ErrorLog } from "../logging/error-log.ts";
import type { Pipeline, PipelineDeps } from "./pipeline.ts";
import type { Receiver } from "./receiver.ts";
import type { ReceiverEvents } from "./receiver-events.ts";
import type { SendBuffer } from "../socket/send-buffer.ts";

/**
 * Reads the socket of one connection and passes each chunk to the receiver. Disconnects a peer that
 * stops sending or reading for too long.
 */
export class SocketReader {
  readonly #socket: Socket;
  readonly #counters: Counters;
  readonly #errorLog: ErrorLog;
  readonly #receiver: Receiver;
  readonly #out: SendBuffer;
  readonly #liveness: Liveness;
  /** Only a TLS client has one. A server gains more from large batches and a reused buffer. */
  readonly #pace: ReadPace | null;
  /** Null unless the connection uses the memory budget. */
  readonly #throttle: Throttle | null;
  readonly #maxReplyBacklogBytes: number;
  readonly #events: ReceiverEvents;
  readonly #disconnect: (error: RpcError) => void;
  #isStopped = false;

  /** The socket stays paused until `start`. `disconnect` closes the connection immediately. */
  constructor(
    { socket, options, counters, errorLog, wheel, isThrottled, isAccepted }: PipelineDeps,
    pipeline: Pipeline,
    events: ReceiverEvents,
    disconnect: (error: RpcError) => void,
  ) {
    const { receiver, out, control } = pipeline;
    this.#socket = socket;
    this.#counters = counters;
    this.#errorLog = errorLog;
    this.#receiver = receiver;
    this.#out = out;
    this.#events = events;
    this.#disconnect = disconnect;
    this.#maxReplyBacklogBytes = options.maxReplyBacklogBytes;
    this.#liveness = new Liveness(
      wheel,
      options,
      () => control.ping(),
      (silentMs) => this.#onSilent(silentMs),
      out,
      (stuckMs) => this.#onSlowPeer(stuckMs),
    );
    this.#pace = isTls(socket) && isAccepted !== true ? new ReadPace(socket, wheel) : null;
    this.#throttle =
      isThrottled === true
        ? new Throttle(socket, pipeline, this.#process, () => this.#onOverBudget(true))
        : null;
  }

  start(): void {
    // Delivers the bytes that arrived with the handshake, and all paced data.
    this.#socket.on("data", this.#onData);
    if (this.#pace === null) {
      readIntoMemory(this.#socket, this.#onRead);
    }
    this.#socket.resume();
  }

  get receivedMs(): number {
    return this.#liveness.receivedMs;
  }

  /** Stops processing chunks and checking liveness. */
  stop(): void {
    this.#liveness.stop();
    this.#isStopped = true;
    this.#throttle?.close();
  }

  readonly #onData = (chunk: Buffer): void => {
    this.#onRead(chunk, chunk.length);
    this.#pace?.took(chunk.length);
  };

  readonly #onRead = (bytes: Buffer, length: number): void => {
    if (this.#isStopped) {
      return;
    }
    if (this.#throttle === null) {
      this.#process(bytes, length, performance.now());
    } else {
      this.#throttle.push(bytes, length);
    }
  };

  /** Returns the number of bytes consumed. */
  readonly #process = (bytes: Buffer, length: number, nowMs: number): number => {
    const receiver = this.#receiver;
    let consumed = length;
    try {
      consumed = receiver.push(bytes, length, nowMs);
      this.#liveness.onChunk(consumed, receiver.hasEndedFrame, nowMs);
      this.#throttle?.account.onChunk(consumed);
    } catch (error) {
      this.#onDecodeError(error);
    }
    if (this.#out.bufferedBytes > this.#maxBufferedBytes()) {
      this.#onSlowPeer(0);
    }
    return consumed;
  };

  /** A connection that waits for the budget is not read, so its peer only seems to be silent. */
  #onSilent(silentMs: number): void {
    if (this.#throttle?.account.isWaiting === true) {
      this.#onOverBudget(false);
    } else {
      this.#disconnect(new RpcError({ code: "DT_RPC_PEER_SILENT", silentMs }));
    }
  }

  #onOverBudget(isStalled: boolean): void {
    const heldBytes = this.#throttle?.account.heldBytes ?? 0;
    this.#counters.closedAtBudget++;
    this.#disconnect(new RpcError({ code: "DT_RPC_MEMORY_BUDGET", heldBytes, isStalled }));
  }

  #onDecodeError(error: unknown): void {
    if (!(error instanceof CodecError)) {
      // A local error. The decoder has stopped, so the connection must close.
      this.#counters.callbackErrors++;
      this.#errorLog.report(error, {}, "failed to process data from the peer");
      this.#disconnect(new RpcError({ code: "DT_RPC_LISTENER" }, { cause: error }));
      return;
    }
    this.#counters.malformedFrames++;
    if (error.code === "DT_CODEC_FRAME_TOO_LARGE") {
      this.#events.onViolation("DT_RPC_FRAME_TOO_LARGE", Status.tooLarge, error.message);
    } else {
      this.#events.onViolation("DT_RPC_MALFORMED_FRAME", Status.invalid, error.message);
    }
  }

  /**
   * Only a peer that keeps sending requests without reading exceeds this. One local frame is allowed
   * on top, measured by its real size and not by the limit that the peer announced.
   */
  #maxBufferedBytes(): number {
    return 2 * this.#maxReplyBacklogBytes + this.#out.largestFrameBytes;
  }

  /** `stuckMs` is how long the peer has read nothing, or 0 if the buffer limit was exceeded. */
  #onSlowPeer(stuckMs: number): void {
    const { bufferedBytes } = this.#out;
    const limitBytes = this.#maxBufferedBytes();
    const fault = { code: "DT_RPC_SLOW_PEER", bufferedBytes, limitBytes, stuckMs } as const;
    this.#disconnect(new RpcError(fault));
  }
}
