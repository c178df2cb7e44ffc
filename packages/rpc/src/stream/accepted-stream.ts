import { CodecError } from "@dt/codec";
import { messageOf } from "@dt/codec/internal";
import { withoutStack, type RpcError } from "../errors.ts";
import { Stream, type StreamHost, type StreamConsumer, type StreamWindow } from "./stream.ts";
import { StreamSide } from "./stream-frames.ts";
import { Status } from "../wire/status.ts";
import type { ResponseCode } from "../wire/response-code.ts";
import type { Encode } from "../outgoing/call-completion.ts";
import type { DeadlineEntry, DeadlineWheel } from "../util/deadline-wheel.ts";
import type { StreamOpening } from "../wire/extension.ts";

/** Notified when the caller cancels a request, or the connection closes. */
export interface CancelTarget {
  onCancel(error: RpcError): void;
}

/** The part of an `IncomingRequest` that its stream uses. */
export interface StreamRequest {
  readonly seq: number;
  readonly deadlineMs: number;
  readonly stream: StreamOpening | null;
  readonly isAnswered: boolean;
  reply<A>(encode: Encode<A>, argument: A): void;
  fail(status: Status, code: string, message: string): void;
  failWith<A>(status: Status, code: string, message: string, detail: Encode<A>, argument: A): void;
  reject(error: unknown): void;
  report(error: unknown): void;
  drop(): void;
}

interface Host extends StreamHost {
  tellAborted(consumer: StreamConsumer, reason: RpcError): void;
  forgetAccepted(seq: number, stream: AcceptedStream): void;
}

/**
 * The acceptor's side of a stream. The response ends it. A cancellation or the deadline also ends
 * it, and drops the request without a response.
 */
export class AcceptedStream implements CancelTarget, DeadlineEntry {
  expireTick = -1;
  previousEntry: DeadlineEntry | null = null;
  nextEntry: DeadlineEntry | null = null;
  readonly stream: Stream;
  readonly #streams: Host;
  readonly #wheel: DeadlineWheel;
  readonly #request: StreamRequest;
  readonly #consumer: StreamConsumer;
  /** Whether this side receives messages. */
  readonly takesMessages: boolean;
  /** The time that remained when the request arrived. */
  #timeoutMs = 0;
  #hasEnded = false;

  constructor(
    streams: Host,
    wheel: DeadlineWheel,
    request: StreamRequest,
    window: StreamWindow,
    consumer: StreamConsumer,
  ) {
    this.#streams = streams;
    this.#wheel = wheel;
    this.#request = request;
    this.#consumer = consumer;
    this.takesMessages = window.messages > 0;
    this.stream = new Stream(streams, request.seq, StreamSide.acceptor, window, consumer);
  }

  /** Grants the local window, and applies the opener's initial credit. */
  begin(opening: StreamOpening): void {
    if (this.#request.deadlineMs > 0) {
      this.#timeoutMs = Math.max(0, Math.round(this.#request.deadlineMs - performance.now()));
      this.#wheel.add(this, this.#request.deadlineMs);
    }
    if (this.takesMessages) {
      this.stream.grantWindow();
    }
    this.stream.onCredit(opening.messages, opening.bytes);
  }

  /** Ends the stream with a successful response. */
  reply<A>(encode: Encode<A>, argument: A): void {
    if (this.#end()) {
      this.#request.reply(encode, argument);
    }
  }

  /** Ends the stream with an error response. */
  failWith<A>(
    status: Status,
    code: string,
    message: string,
    encodeDetail: Encode<A> | null,
    argument: A,
  ): void {
    if (this.#end()) {
      if (encodeDetail === null) {
        this.#request.fail(status, code, message);
      } else {
        this.#request.failWith(status, code, message, encodeDetail, argument);
      }
    }
  }

  /** Ends the stream with a thrown error, like `IncomingRequest.reject`. */
  reject(error: unknown): void {
    if (this.#end()) {
      this.#request.reject(error);
    }
  }

  /** Called when the consumer fails to process a message. */
  onConsumerFailed(cause: unknown): void {
    if (this.#hasEnded) {
      this.#request.report(cause);
      return;
    }
    const isMessage = cause instanceof CodecError;
    const violation: ResponseCode = isMessage ? "DT_RPC_STREAM_MESSAGE" : "DT_RPC_HANDLER_FAILED";
    const fact = messageOf(cause);
    const error = withoutStack({ code: "DT_RPC_STREAM", violation, fact }, { cause });
    if (isMessage) {
      this.fail(Status.invalid, violation, fact, error);
    } else {
      this.reject(cause);
      this.#streams.tellAborted(this.#consumer, error);
    }
  }

  /** Ends the stream with an error response, and aborts the local consumer. */
  fail(status: Status, code: string, message: string, error: RpcError): void {
    if (this.#end()) {
      this.#request.fail(status, code, message);
      this.#streams.tellAborted(this.#consumer, error);
    }
  }

  onCancel(error: RpcError): void {
    if (this.#end()) {
      this.#request.drop();
      this.#streams.tellAborted(this.#consumer, error);
    }
  }

  onDeadline(): void {
    const timeoutMs = this.#timeoutMs;
    this.onCancel(withoutStack({ code: "DT_RPC_TIMEOUT", timeoutMs, wasSent: true }));
  }

  /** Returns false if the stream has already ended. */
  #end(): boolean {
    if (this.#hasEnded) {
      return false;
    }
    this.#hasEnded = true;
    this.#wheel.remove(this);
    this.#streams.forgetAccepted(this.#request.seq, this);
    this.stream.finish();
    return true;
  }
}
