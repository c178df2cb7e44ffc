// Hot path: per message of a stream. Bench: bench/stream.bench.ts. No closures, no promises.
import { RpcError } from "../errors.ts";
import { Command, HEADER_BYTES, ONE_WAY_BYTE } from "../wire/frame.ts";
import { StreamSide, type StreamFrames } from "./stream-frames.ts";
import type { ResponseCode } from "../wire/response-code.ts";
import type { Encode } from "../outgoing/call-completion.ts";
import type { SendBuffer } from "../socket/send-buffer.ts";

/**
 * Receives the events of one side of a stream. No method is called after the stream has ended. An
 * error from any method except `onMessage` closes the connection with DT_RPC_LISTENER.
 */
export interface StreamConsumer {
  /**
   * Receives one message. body[start, end) is valid only until the method returns. Call
   * `Stream.consumed` once the message is processed, so that the peer gets more credit.
   *
   * If it throws or rejects, the stream ends. The peer sees INVALID for a CodecError, the status of
   * a ServiceError, and INTERNAL for any other error.
   */
  onMessage(body: Buffer, start: number, end: number): void;
  /** Called at the acceptor when the opener has sent its last message. */
  onEnd(): void;
  /** Called when the stream is writable again after `send` returned false. */
  onWritable(): void;
  /**
   * Called when the stream ends without a response: by cancellation, timeout, connection loss or protocol violation.
   */
  onAbort(error: RpcError): void;
}

/** A receive window: the most unconsumed messages and bytes that one side accepts. */
export interface StreamWindow {
  readonly messages: number;
  readonly bytes: number;
}

/** What a stream needs from the `Streams` of its connection. */
export interface StreamHost {
  readonly out: SendBuffer;
  readonly frames: StreamFrames;
  readonly maxMessageBytes: number;
  hasRoom(stream: Stream): boolean;
  tell(consumer: StreamConsumer, event: "onEnd" | "onWritable"): void;
  onViolation(stream: Stream, violation: ResponseCode, fact: string): void;
}

const MAX_CREDIT = 0xffff_ffff;

/**
 * One side of a stream, which carries messages between a request and its response. Flow control is credit-based, so
 * neither side buffers more than its window. A message must fit in one of the receiver's frames. It may use at most
 * half of the receiver's byte window, because a larger one could wait forever for credit.
 */
export class Stream {
  /** The seq of the request that opened the stream. */
  readonly id: number;
  readonly side: StreamSide;
  readonly #streams: StreamHost;
  readonly #consumer: StreamConsumer;
  /** The local receive window. Zeros if this side receives no messages. */
  readonly #window: StreamWindow;
  /** The credit that the peer has left, and the consumed amounts that were not granted again yet. */
  #roomMessages: number;
  #roomBytes: number;
  #consumedMessages = 0;
  #consumedBytes = 0;
  /** The credit that this side has left. */
  #creditMessages = 0;
  #creditBytes = 0;
  /** 0 until the first credit arrives. */
  #maxMessageBytes = 0;
  /** `send` has returned false. */
  #isBlocked = false;
  #hasEnded = false;
  #hasPeerEnded = false;
  #isOver = false;

  constructor(
    streams: StreamHost,
    id: number,
    side: StreamSide,
    window: StreamWindow,
    consumer: StreamConsumer,
  ) {
    this.id = id;
    this.side = side;
    this.#streams = streams;
    this.#window = window;
    this.#consumer = consumer;
    this.#roomMessages = window.messages;
    this.#roomBytes = window.bytes;
  }

  /** Whether the stream has completed, was cancelled or has failed. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /**
   * Sends one message. Returns false and sends nothing if the stream is over, or if credit or send buffer space is
   * lacking; in the latter case `onWritable` follows. Throws the error of `encode`, or DT_RPC_TOO_LARGE.
   */
  send<A>(encode: Encode<A>, argument: A): boolean {
    if (this.#isOver) {
      return false;
    }
    if (this.#hasEnded) {
      throw new Error("cannot send a message after the end of the stream");
    }
    if (this.#creditMessages === 0 || !this.#streams.hasRoom(this)) {
      this.#isBlocked = true;
      return false;
    }
    const out = this.#streams.out;
    const writer = out.begin(0);
    try {
      out.checkEncoded(encode(writer, argument));
    } catch (error) {
      out.abandon();
      throw error;
    }
    const byteCount = out.frameBytes - HEADER_BYTES;
    if (byteCount > this.#creditBytes || byteCount > this.#maxMessageBytes) {
      out.abandon();
      if (byteCount > this.#maxMessageBytes) {
        const maxFrameBytes = this.#maxMessageBytes;
        throw new RpcError({ code: "DT_RPC_TOO_LARGE", frameBytes: byteCount, maxFrameBytes });
      }
      this.#isBlocked = true;
      return false;
    }
    this.#creditMessages--;
    this.#creditBytes -= byteCount;
    out.finish(ONE_WAY_BYTE, Command.streamData, this.id, this.side);
    return true;
  }

  /** Ends the opener's messages. Messages from the acceptor still arrive. */
  end(): void {
    if (!this.#isOver && !this.#hasEnded) {
      this.#hasEnded = true;
      // Before its first credit, the acceptor may not know the stream yet.
      if (this.#maxMessageBytes > 0) {
        this.#streams.frames.end(this.id);
      }
    }
  }

  /** Reports that messages with `byteCount` bytes in total were processed. Credit is returned at half of the window. */
  consumed(messages: number, byteCount: number): void {
    this.#consumedMessages += messages;
    this.#consumedBytes += byteCount;
    const isDue =
      this.#consumedMessages * 2 >= this.#window.messages ||
      this.#consumedBytes * 2 >= this.#window.bytes;
    if (isDue && !this.#isOver && !this.#hasPeerEnded) {
      this.#grant(this.#consumedMessages, this.#consumedBytes);
      this.#roomMessages += this.#consumedMessages;
      this.#roomBytes += this.#consumedBytes;
      this.#consumedMessages = 0;
      this.#consumedBytes = 0;
    }
  }

  /** Sends the acceptor's first credit, which confirms the stream to the opener. */
  grantWindow(): void {
    this.#grant(this.#window.messages, this.#window.bytes);
  }

  #grant(messages: number, byteCount: number): void {
    this.#streams.frames.credit(this.id, this.side, messages, byteCount);
  }

  /** Handles a data frame, and returns the consumer's result. */
  onData(body: Buffer, start: number, end: number): unknown {
    const byteCount = end - start;
    if (this.#hasPeerEnded) {
      this.#violation("DT_RPC_STREAM_STATE", "received a message after the end frame");
    } else if (this.#roomMessages === 0 || byteCount > this.#roomBytes) {
      this.#violation("DT_RPC_STREAM_CREDIT", "received a message that exceeds the granted credit");
    } else {
      this.#roomMessages--;
      this.#roomBytes -= byteCount;
      return this.#consumer.onMessage(body, start, end);
    }
    return undefined;
  }

  /** Handles a credit frame, or the initial credit in the opening request. */
  onCredit(messages: number, byteCount: number): void {
    const wasAccepted = this.#maxMessageBytes > 0;
    const allMessages = this.#creditMessages + messages;
    const allBytes = this.#creditBytes + byteCount;
    if (allMessages > MAX_CREDIT || allBytes > MAX_CREDIT) {
      this.#violation("DT_RPC_STREAM_CREDIT", "the granted credit overflows 32 bits");
      return;
    }
    this.#creditMessages = allMessages;
    this.#creditBytes = allBytes;
    if (!wasAccepted) {
      this.#maxMessageBytes = Math.min(Math.ceil(byteCount / 2), this.#streams.maxMessageBytes);
      if (this.#hasEnded) {
        this.#streams.frames.end(this.id);
      }
    }
    this.retry();
  }

  /** Handles an end frame. */
  onPeerEnd(): void {
    if (this.side === StreamSide.opener || this.#hasPeerEnded) {
      this.#violation("DT_RPC_STREAM_STATE", "unexpected end frame");
      return;
    }
    this.#hasPeerEnded = true;
    this.#streams.tell(this.#consumer, "onEnd");
  }

  /** Called when credit or send buffer space becomes available. */
  retry(): void {
    if (this.#isBlocked && this.#creditMessages > 0 && !this.#isOver) {
      if (this.#streams.hasRoom(this)) {
        this.#isBlocked = false;
        this.#streams.tell(this.#consumer, "onWritable");
      }
    }
  }

  #violation(code: ResponseCode, fact: string): void {
    this.#streams.onViolation(this, code, fact);
  }

  /** Marks the stream as over. */
  finish(): void {
    this.#isOver = true;
  }
}
