// Hot path: per reply. Bench: bench/echo.bench.ts. No closures, no promises, no logging.
import { FLAG_EXTENSION, HEADER_BYTES, RESPONSE_BYTE } from "../wire/frame.ts";
import { writeErrorExtension, writeNoteExtension } from "../wire/extension.ts";
import { Status, UNHANDLED, errorStatus } from "../wire/status.ts";
import type { RequestRejectionCode } from "../wire/response-code.ts";
import type { Encode } from "../outgoing/call-completion.ts";
import type { Counters } from "../counters.ts";
import type { ErrorLog } from "../logging/error-log.ts";
import type { IncomingRequest } from "../api.ts";
import type { Permits } from "../connection/permits.ts";
import type { SendBuffer } from "../socket/send-buffer.ts";

/** Longer error messages are truncated. */
const MAX_MESSAGE_CHARS = 2048;
/** A response up to this size is covered by its request's share of the memory budget, so it is always sent. */
const SMALL_RESPONSE_BYTES = 1024;
/** Once the budget has rejected this many encoded bytes, responses are dropped without being encoded. */
const MAX_DROPPED_BYTES = 4 * 1024 * 1024;
const BACKLOG_FULL = "the response was dropped because too many bytes are waiting to be read";
const BUDGET_FULL = "the response was dropped because the receiver's memory budget is exhausted";

export interface RepliesOptions {
  readonly maxPeerFrameBytes: number;
  readonly maxReplyBacklogBytes: number;
}

/** Sends the responses of one connection. */
export class Replies {
  readonly #out: SendBuffer;
  readonly #inFlight: Permits;
  readonly #counters: Counters;
  readonly #errorLog: ErrorLog;
  readonly #options: RepliesOptions;
  readonly #onReleased: () => void;
  isOpen = true;
  /** The bytes dropped at the memory budget since the send buffer was last empty. */
  droppedBytes = 0;

  constructor(
    out: SendBuffer,
    inFlight: Permits,
    counters: Counters,
    errorLog: ErrorLog,
    options: RepliesOptions,
    onReleased: () => void,
  ) {
    this.#out = out;
    this.#inFlight = inFlight;
    this.#counters = counters;
    this.#errorLog = errorLog;
    this.#options = options;
    this.#onReleased = onReleased;
  }

  /** Stops counting a request against the receiver's limits. */
  release(frameBytes: number): void {
    this.#inFlight.giveBack(frameBytes);
    if (this.#inFlight.requests === 0) {
      this.#onReleased();
    }
  }

  /** Logs and counts the failure of a local handler. */
  report(request: IncomingRequest, error: unknown, message: string): void {
    const { command, groupId } = request;
    this.#counters.handlerErrors++;
    this.#errorLog.report(
      error,
      { command, groupId, address: request.connection.peer.address },
      message,
    );
  }

  ok<A>(request: IncomingRequest, encode: Encode<A>, argument: A): void {
    if (!this.#isWanted(request, Status.ok, null)) {
      return;
    }
    const out = this.#out;
    if (out.bufferedBytes > this.#options.maxReplyBacklogBytes) {
      this.#shed(request, BACKLOG_FULL);
      return;
    }
    if (this.droppedBytes > MAX_DROPPED_BYTES) {
      this.#shed(request, BUDGET_FULL);
      return;
    }
    const writer = out.begin(0);
    let noteBytes = 0;
    try {
      if (request.note !== null) {
        out.addFlag(FLAG_EXTENSION);
        writeNoteExtension(writer, request.note, request);
        noteBytes = out.frameBytes - HEADER_BYTES;
      }
      out.checkEncoded(encode(writer, argument));
    } catch (error) {
      out.abandon();
      this.report(request, error, "failed to encode a response");
      const message = "the response could not be encoded";
      this.reject(request.command, request.seq, Status.internal, "DT_RPC_REPLY_ENCODE", message);
      this.#ended(request, Status.internal, "DT_RPC_REPLY_ENCODE", true);
      return;
    }
    if (out.frameBytes > this.#options.maxPeerFrameBytes) {
      const message = `the response of ${out.frameBytes} bytes exceeds the caller's frame limit`;
      out.abandon();
      this.reject(request.command, request.seq, Status.tooLarge, "DT_RPC_REPLY_TOO_LARGE", message);
      this.#ended(request, Status.tooLarge, "DT_RPC_REPLY_TOO_LARGE", true);
      return;
    }
    if (out.frameBytes > SMALL_RESPONSE_BYTES && !out.mayKeepFrame()) {
      this.droppedBytes += out.frameBytes;
      out.abandon();
      this.#shed(request, BUDGET_FULL);
      return;
    }
    const { context, tally } = request;
    if (tally !== null) {
      tally.answered(request, Status.ok, null, out.nowMs());
    }
    if (context === null) {
      out.finish(RESPONSE_BYTE, request.command, request.seq, Status.ok);
      return;
    }
    const { buf, pos } = out.writer;
    const start = pos - out.frameBytes + HEADER_BYTES + noteBytes;
    if (out.compressor === null) {
      // The bytes stay in place until the end of the turn.
      out.finish(RESPONSE_BYTE, request.command, request.seq, Status.ok);
      context.replied(buf, start, pos);
    } else {
      const body = Buffer.from(buf.subarray(start, pos));
      out.finish(RESPONSE_BYTE, request.command, request.seq, Status.ok);
      context.replied(body, 0, body.length);
    }
  }

  /** Replaces a successful response with an error. */
  #shed(request: IncomingRequest, message: string): void {
    this.reject(request.command, request.seq, Status.flowControl, "DT_RPC_REPLY_DROPPED", message);
    this.#ended(request, Status.flowControl, "DT_RPC_REPLY_DROPPED", true);
  }

  /** A status that is not an error status is sent as internal. */
  error<A>(
    request: IncomingRequest,
    wantedStatus: Status,
    wantedCode: string,
    wantedMessage: string,
    encodeDetail: Encode<A> | null,
    argument: A,
  ): void {
    const status = errorStatus(wantedStatus);
    const code = String(wantedCode ?? "");
    const message = String(wantedMessage ?? "");
    if (this.#isWanted(request, status, code)) {
      this.#error(request.command, request.seq, status, code, message, encodeDetail, argument);
      this.#ended(request, status, code, true);
    }
  }

  /** The caller has cancelled, so nothing is sent. */
  drop(request: IncomingRequest): void {
    this.#counters.droppedReplies++;
    this.#ended(request, Status.timeout, "DT_RPC_CANCELLED", false);
  }

  /** Sends an error for a request that has no IncomingRequest, or whose response could not be sent. */
  reject(
    command: number,
    seq: number,
    status: Status,
    code: RequestRejectionCode,
    message: string,
  ): void {
    this.rejectAs(command, seq, status, code, message);
  }

  /** Like the method above, with an application error code. */
  rejectAs(command: number, seq: number, status: Status, code: string, message: string): void {
    if (this.isOpen) {
      this.#error(command, seq, status, code, message, null, undefined);
    }
  }

  /** Rejects a request that has arrived after the goaway. A handler can send the same code, but not the detail. */
  rejectAsStopping(command: number, seq: number): void {
    if (this.isOpen) {
      this.#error(
        command,
        seq,
        Status.stopping,
        "DT_RPC_STOPPING",
        "the receiver is stopping",
        (writer, detail) => writer.bytes(detail),
        UNHANDLED,
      );
    }
  }

  /** If the response does not fit, the detail is omitted. If it still does not fit, only the status is sent. */
  #error<A>(
    command: number,
    seq: number,
    status: Status,
    code: string,
    message: string,
    encodeDetail: Encode<A> | null,
    argument: A,
  ): void {
    const out = this.#out;
    const writer = out.begin(0);
    let fits = true;
    try {
      out.addFlag(FLAG_EXTENSION);
      const result = writeErrorExtension(writer, code, encodeDetail, argument);
      out.checkEncoded(result);
      writer.utf8(message.slice(0, MAX_MESSAGE_CHARS).toWellFormed());
      fits = out.frameBytes <= this.#options.maxPeerFrameBytes;
    } catch {
      // An error of the encode function would only hide the error that is being reported.
      fits = false;
    }
    if (fits) {
      out.finish(RESPONSE_BYTE, command, seq, status);
      return;
    }
    out.abandon();
    if (encodeDetail !== null) {
      this.#error(command, seq, status, code, message, null, undefined);
    } else {
      out.begin(0);
      out.finish(RESPONSE_BYTE, command, seq, status);
    }
  }

  /** Reports any outcome other than a successful response that was sent. */
  #ended(request: IncomingRequest, status: Status, code: string | null, isSent: boolean): void {
    request.tally?.answered(request, status, code, this.#out.nowMs());
    request.context?.ended(status, code, isSent);
  }

  #isWanted(request: IncomingRequest, status: Status, code: string | null): boolean {
    if (!this.isOpen || request.isOneWay) {
      this.#counters.droppedReplies++;
      this.#ended(request, status, code, false);
      return false;
    }
    if (request.deadlineMs > 0 && this.#out.nowMs() >= request.deadlineMs) {
      this.#counters.expiredBeforeReply++;
      this.#ended(request, status, code, false);
      return false;
    }
    return true;
  }
}
