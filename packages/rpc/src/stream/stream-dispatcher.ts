// Hot path: per message of a stream. Bench: bench/stream.bench.ts. No closures, no promises.
import { withoutStack, type RpcError } from "../errors.ts";
import { Command } from "../wire/frame.ts";
import { isPromise } from "../util/is-promise.ts";
import { Status } from "../wire/status.ts";
import { AcceptedStream } from "./accepted-stream.ts";
import { StreamSide, readCancellation, readCredit } from "./stream-frames.ts";
import type { ResponseCode } from "../wire/response-code.ts";
import type { BadBody } from "../compression/compressed-body.ts";
import type { Counters } from "../counters.ts";
import type { OutgoingCalls } from "../outgoing/outgoing-calls.ts";
import type { OpenedStream } from "./opened-stream.ts";
import type { StreamTable } from "./stream-table.ts";
import type { StreamHost } from "./stream.ts";

export interface CancellableRequests {
  /** Cancels a request that has not reached its handler. Returns false if there is none. */
  cancel(seq: number): boolean;
}

interface Host extends StreamHost {
  giveUp(seq: number, error: RpcError): void;
}

/** Routes incoming stream frames to their streams. */
export class StreamDispatcher {
  readonly #streams: Host;
  readonly #table: StreamTable;
  readonly #calls: OutgoingCalls;
  readonly #requests: CancellableRequests;
  readonly #counters: Counters;

  constructor(
    streams: Host,
    table: StreamTable,
    calls: OutgoingCalls,
    requests: CancellableRequests,
    counters: Counters,
  ) {
    this.#streams = streams;
    this.#table = table;
    this.#calls = calls;
    this.#requests = requests;
    this.#counters = counters;
  }

  /** Handles a stream frame. `word` is the sender's side. Returns false if the frame is malformed. */
  onFrame(
    command: number,
    seq: number,
    word: number,
    body: Buffer,
    start: number,
    end: number,
  ): boolean {
    if (seq === 0 || word > StreamSide.acceptor) {
      return false;
    }
    if (command === Command.streamCancel) {
      this.#onCancel(seq, word, body, start, end);
      return true;
    }
    const holder = this.#table.find(seq, word);
    if (holder === null) {
      this.#reject(seq, word);
      return true;
    }
    const { stream } = holder;
    if (command === Command.streamData) {
      this.#onData(holder, body, start, end);
    } else if (command === Command.streamEnd) {
      stream.onPeerEnd();
    } else {
      const credit = readCredit(body, start, end);
      if (credit === null) {
        this.#streams.onViolation(stream, "DT_RPC_STREAM_STATE", "the credit frame is too short");
      } else {
        stream.onCredit(credit.messages, credit.bytes);
      }
    }
    return true;
  }

  /** A message that cannot be decompressed. */
  onBadMessage(seq: number, word: number, reason: BadBody): void {
    const holder = this.#table.find(seq, word);
    if (holder !== null) {
      this.#streams.onViolation(
        holder.stream,
        "DT_RPC_STREAM_MESSAGE",
        `${reason.code}: ${reason.message}`,
      );
    }
  }

  #onData(holder: OpenedStream | AcceptedStream, body: Buffer, start: number, end: number): void {
    const { stream } = holder;
    try {
      const result = stream.onData(body, start, end);
      if (result !== undefined && isPromise(result)) {
        result.then(undefined, (cause: unknown) => this.#onConsumerFailed(holder, cause));
      }
    } catch (cause) {
      this.#onConsumerFailed(holder, cause);
    }
  }

  /** Ends the stream after the consumer failed to process a message. */
  #onConsumerFailed(holder: OpenedStream | AcceptedStream, cause: unknown): void {
    if (holder instanceof AcceptedStream) {
      holder.onConsumerFailed(cause);
    } else {
      const { id } = holder.stream;
      this.#streams.giveUp(id, withoutStack({ code: "DT_RPC_BAD_REPLY" }, { cause }));
    }
  }

  #onCancel(seq: number, word: number, body: Buffer, start: number, end: number): void {
    if (word === StreamSide.opener) {
      const target = this.#table.accepted.get(seq) ?? this.#table.cancellable.get(seq);
      if (target === undefined) {
        if (!this.#requests.cancel(seq)) {
          this.#counters.lateStreamFrames++;
        }
        return;
      }
      this.#table.cancellable.delete(seq);
      target.onCancel(withoutStack({ code: "DT_RPC_CANCELLED", wasSent: true }));
      return;
    }
    if (!this.#table.opened.has(seq)) {
      this.#counters.lateStreamFrames++;
      return;
    }
    const { status, code, message } = readCancellation(body, start, end);
    const error = withoutStack({
      code: "DT_RPC_REMOTE",
      status: status === Status.ok ? Status.internal : status,
      remoteCode: code,
      remoteMessage: message,
      detail: null,
    });
    this.#calls.fail(seq, error);
  }

  /** Rejects a frame for an unknown or closed stream. */
  #reject(seq: number, word: number): void {
    this.#counters.lateStreamFrames++;
    const side = word === StreamSide.opener ? StreamSide.acceptor : StreamSide.opener;
    const code: ResponseCode = "DT_RPC_UNKNOWN_STREAM";
    this.#streams.frames.refuse(seq, side, Status.invalid, code, "unknown stream");
  }
}
