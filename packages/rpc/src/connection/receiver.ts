// Hot path: per frame. Bench: bench/echo.bench.ts. No closures, no promises, no logging.
import { FrameDecoder, type FrameSink, type FrameMemory } from "@dt/codec";
import {
  readNoteExtension,
  readRequestExtension,
  skipExtension,
  readErrorExtension,
} from "../wire/extension.ts";
import {
  COMMAND_AT,
  Command,
  FIRST_USER_COMMAND,
  FLAGS_AT,
  FLAG_COMPRESSED,
  FLAG_EXTENSION,
  FLAG_GROUP,
  GROUP_BYTES,
  HEADER_VERSION,
  LENGTH_BYTES,
  MIN_FRAME_BYTES,
  ONE_WAY_BYTE,
  REQUEST_BYTE,
  RESPONSE_BYTE,
  SEQ_AT,
  WORD_AT,
  readInt32,
  readUint16,
  readUint32,
} from "../wire/frame.ts";
import { emptyHeader } from "../wire/request-header.ts";
import { Status, statusFromWire } from "../wire/status.ts";
import type { CompressedFrames } from "../compression/compressed-frames.ts";
import type { ConnectionRejectionCode } from "../wire/response-code.ts";
import type { Counters } from "../counters.ts";
import type { CompletionRunner } from "../outgoing/completion-runner.ts";
import type { OutgoingCalls } from "../outgoing/outgoing-calls.ts";
import type { ReceiverEvents } from "./receiver-events.ts";
import type { RequestDispatcher } from "../incoming/request-dispatcher.ts";
import { withoutStack, type RpcError } from "../errors.ts";
import { areReadBytesKept } from "../socket/read-memory.ts";
import { LARGEST_SLAB_BYTES, acquireSlab, releaseSlab } from "../socket/slab-classes.ts";

/** Smaller buffers come from Node's buffer pool. */
const MIN_SLAB_USE_BYTES = 4096;

/**
 * Slabs released in this event loop turn. They are reused only after it, because received bytes stay valid until then.
 */
let cooling: Buffer[] = [];

/** Large frames are assembled in pooled slabs to reduce garbage collection. */
const FRAME_MEMORY: FrameMemory = {
  take(bytes: number): Buffer {
    return bytes < MIN_SLAB_USE_BYTES || bytes > LARGEST_SLAB_BYTES
      ? Buffer.allocUnsafe(bytes)
      : acquireSlab(bytes);
  },

  release(buf: Buffer): void {
    if (buf.length < MIN_SLAB_USE_BYTES || buf.length > LARGEST_SLAB_BYTES || areReadBytesKept()) {
      return;
    }
    if (cooling.length === 0) {
      setImmediate(endTurn);
    }
    cooling.push(buf);
  },
};

function endTurn(): void {
  for (const buf of cooling) {
    releaseSlab(buf);
  }
  cooling = [];
}

/** The fields of an error response, except its status. */
interface ErrorResponse {
  readonly code: string | null;
  readonly message: string;
  /** A copy. */
  readonly detail: Buffer | null;
}

/** Reads the error response in buf[start, end), a validated frame without its length field. */
function readErrorResponse(buf: Buffer, flags: number, start: number, end: number): ErrorResponse {
  let bodyStart = start + MIN_FRAME_BYTES + ((flags & FLAG_GROUP) === 0 ? 0 : GROUP_BYTES);
  let code: string | null = null;
  let detail: Buffer | null = null;
  if ((flags & FLAG_EXTENSION) !== 0) {
    const at = bodyStart;
    bodyStart = skipExtension(buf, at, end);
    const extension = readErrorExtension(buf, at, bodyStart);
    if (extension !== null) {
      code = extension.code;
      detail = extension.detail === null ? null : Buffer.from(extension.detail);
    }
  }
  return { code, message: buf.toString("utf8", bodyStart, end), detail };
}

/** The caller's error for a response with this wire status. */
function remoteError(status: number, { code, message, detail }: ErrorResponse): RpcError {
  return withoutStack({
    code: "DT_RPC_REMOTE",
    status: statusFromWire(status),
    remoteCode: code,
    remoteMessage: message,
    detail,
  });
}

/** Within one chunk the clock is read again after this many frames. */
const FRAMES_PER_CLOCK_READ = 64;
/** With a pace, it is read after this many frames, and after every frame while they are slow to handle. */
const FRAMES_PER_PACE_CHECK = 16;
const SLOW_MS = 1;

/** Decides whether the receiver continues with the next frame of a chunk. */
export interface FramePace {
  mayContinue(nowMs: number): boolean;
}

/** Splits incoming bytes into frames, and passes each to the outgoing calls or the request dispatcher. */
export class Receiver implements FrameSink {
  readonly #decoder: FrameDecoder;
  readonly #calls: OutgoingCalls;
  readonly #dispatcher: RequestDispatcher;
  readonly #counters: Counters;
  readonly #outcome: CompletionRunner;
  readonly #events: ReceiverEvents;
  readonly #head = emptyHeader();
  #nowMs = 0;
  /** Frames since the clock was read. */
  #clockFrames = 0;
  #framesPerClockRead = 1;
  /** The chunk in progress, and the position at which its processing ends. */
  #chunk: Buffer | null = null;
  #chunkEnd = 0;
  /** Null to process every chunk completely. */
  pace: FramePace | null = null;
  /** Whether the last chunk completed a frame. */
  hasEndedFrame = false;
  /** Null if compression is off, in which case it was not announced to the peer. */
  readonly #compressed: CompressedFrames | null;
  readonly #knownFlags: number;

  constructor(
    maxFrameBytes: number,
    calls: OutgoingCalls,
    dispatcher: RequestDispatcher,
    counters: Counters,
    outcome: CompletionRunner,
    events: ReceiverEvents,
    compressed: CompressedFrames | null,
  ) {
    const options = { maxFrameBytes, minFrameBytes: MIN_FRAME_BYTES };
    this.#decoder = new FrameDecoder(options, this, FRAME_MEMORY);
    this.#calls = calls;
    this.#dispatcher = dispatcher;
    this.#counters = counters;
    this.#outcome = outcome;
    this.#events = events;
    this.#compressed = compressed;
    this.#knownFlags = FLAG_GROUP | FLAG_EXTENSION | (compressed === null ? 0 : FLAG_COMPRESSED);
  }

  /** The announced size of the partly received frame, or 0. */
  get pendingFrameBytes(): number {
    return this.#decoder.pendingFrameBytes;
  }

  /**
   * Processes chunk[0, end). Returns the number of bytes consumed, which is less than `end` only if `pace` has
   * interrupted it. Throws a CodecError for an invalid frame length.
   */
  push(chunk: Buffer, end: number, nowMs: number): number {
    const counters = this.#counters;
    const { framesIn } = counters;
    this.#nowMs = nowMs;
    this.#clockFrames = 0;
    this.#chunk = chunk;
    this.#chunkEnd = end;
    counters.bytesIn += end;
    this.#decoder.push(chunk, end);
    this.#chunk = null;
    this.hasEndedFrame = counters.framesIn > framesIn;
    this.#calls.resume();
    return this.#chunkEnd;
  }

  /** Drops the rest of the chunk and everything after it. */
  stop(): void {
    this.#decoder.stop();
  }

  onFrame(buf: Buffer, start: number, end: number): void {
    this.#counters.framesIn++;
    this.#dispatch(buf, start, end);
    if (++this.#clockFrames >= this.#framesPerClockRead) {
      this.#readClock(buf, end);
    }
  }

  /** buf[0, end) ends with the frame that was just handled. */
  #readClock(buf: Buffer, end: number): void {
    const nowMs = performance.now();
    const isSlow = nowMs - this.#nowMs >= SLOW_MS;
    this.#nowMs = nowMs;
    this.#clockFrames = 0;
    if (this.pace === null) {
      this.#framesPerClockRead = FRAMES_PER_CLOCK_READ;
      return;
    }
    this.#framesPerClockRead = isSlow ? 1 : FRAMES_PER_PACE_CHECK;
    const hasMore = buf === this.#chunk && end < this.#chunkEnd && !this.#decoder.isStopped;
    if (hasMore && !this.pace.mayContinue(nowMs)) {
      this.#counters.bytesIn -= this.#chunkEnd - end;
      this.#chunkEnd = end;
      this.#decoder.reset();
    }
  }

  #dispatch(buf: Buffer, start: number, end: number): void {
    const kindByte = buf[start];
    if (kindByte === REQUEST_BYTE || kindByte === ONE_WAY_BYTE) {
      this.#request(kindByte === ONE_WAY_BYTE, buf, start, end);
    } else if (kindByte === RESPONSE_BYTE) {
      this.#response(buf, start, end);
    } else {
      this.#unknownKind(kindByte ?? 0);
    }
  }

  #request(isOneWay: boolean, buf: Buffer, start: number, end: number): void {
    const flags = buf[start + FLAGS_AT] as number;
    const command = readUint16(buf, start + COMMAND_AT);
    const seq = isOneWay ? 0 : readInt32(buf, start + SEQ_AT);
    if (seq === 0 && !isOneWay) {
      this.#violation("DT_RPC_MALFORMED_FRAME", Status.invalid, "request with seq 0");
      return;
    }
    const after = start + MIN_FRAME_BYTES;
    const bodyStart = flags === 0 ? after : this.#bodyStart(flags, buf, after, end);
    if (bodyStart < 0) {
      return;
    }
    if (isOneWay && command < FIRST_USER_COMMAND) {
      this.#control(command, buf, start, bodyStart, end);
      return;
    }
    const hasGroup = (flags & FLAG_GROUP) !== 0;
    const hasExtension = (flags & FLAG_EXTENSION) !== 0 && !isOneWay;
    const micros = isOneWay ? 0 : readUint32(buf, start + WORD_AT);
    const extensionAt = hasGroup ? after + GROUP_BYTES : after;
    const head = this.#head;
    head.command = command;
    head.groupId = hasGroup ? readUint32(buf, after) : 0;
    head.seq = seq;
    head.deadlineMs = micros === 0 ? 0 : this.#nowMs + micros / 1000;
    head.frameBytes = end - start + LENGTH_BYTES;
    head.extension = hasExtension ? readRequestExtension(buf, extensionAt, bodyStart) : null;
    if (isOneWay || this.#dispatcher.admit(head, buf, bodyStart, end)) {
      this.#dispatcher.handle(head, this.#nowMs, buf, bodyStart, end);
    }
  }

  #control(command: number, buf: Buffer, start: number, bodyStart: number, end: number): void {
    if (command < Command.streamData || command > Command.streamCancel) {
      this.#events.onControl(command, buf, bodyStart, end);
      return;
    }
    const seq = readInt32(buf, start + SEQ_AT);
    const word = readUint32(buf, start + WORD_AT);
    if (!this.#events.onStreamFrame(command, seq, word, buf, bodyStart, end)) {
      const fact = `invalid frame for stream ${seq} from side ${word}`;
      this.#violation("DT_RPC_MALFORMED_FRAME", Status.invalid, fact);
    }
  }

  #response(buf: Buffer, start: number, end: number): void {
    const flags = buf[start + FLAGS_AT] as number;
    const seq = readInt32(buf, start + SEQ_AT);
    const status = readUint32(buf, start + WORD_AT);
    let bodyStart = start + MIN_FRAME_BYTES;
    if (flags !== 0) {
      bodyStart = this.#bodyStart(flags, buf, bodyStart, end);
      if (bodyStart < 0) {
        return;
      }
    }
    if (seq === 0) {
      const { code, message } = readErrorResponse(buf, flags, start, end);
      this.#events.onRejection(statusFromWire(status), code, message);
      return;
    }
    if (status === Status.ok) {
      const completion = this.#calls.settle(seq);
      if (completion !== null) {
        if ((flags & FLAG_EXTENSION) !== 0 && completion.onNote !== undefined) {
          const note = readNoteExtension(buf, start + MIN_FRAME_BYTES, bodyStart);
          if (note !== null) {
            this.#outcome.note(completion, note);
          }
        }
        this.#outcome.reply(completion, buf, bodyStart, end);
      }
      return;
    }
    // Read before the call is settled, so that an unreadable response still fails the call when the connection closes.
    const response = readErrorResponse(buf, flags, start, end);
    const completion = this.#calls.settle(seq);
    if (completion !== null) {
      this.#outcome.fail(completion, remoteError(status, response));
    }
  }

  /**
   * Skips the optional parts that the flags announce. Returns -1 if the frame was already handled
   * as a violation or as a compressed frame.
   */
  #bodyStart(flags: number, buf: Buffer, after: number, end: number): number {
    let bodyStart = after;
    if ((flags & ~this.#knownFlags) !== 0) {
      this.#violation("DT_RPC_UNKNOWN_FLAG", Status.notSupported, `unknown flags ${flags}`);
      return -1;
    }
    if ((flags & FLAG_GROUP) !== 0) {
      bodyStart += GROUP_BYTES;
    }
    if ((flags & FLAG_EXTENSION) !== 0 && bodyStart <= end) {
      bodyStart = skipExtension(buf, bodyStart, end);
    }
    if (bodyStart < 0 || bodyStart > end) {
      this.#violation("DT_RPC_MALFORMED_FRAME", Status.invalid, "the frame ends within its header");
      return -1;
    }
    if ((flags & FLAG_COMPRESSED) === 0 || this.#compressed === null) {
      return bodyStart;
    }
    // A few compressed bytes can take much time and memory, so the pace is checked after this frame.
    this.#clockFrames = FRAMES_PER_CLOCK_READ;
    const plain = this.#compressed.expand(buf, after - MIN_FRAME_BYTES, bodyStart, end);
    if (plain !== null) {
      this.#dispatch(plain, 0, plain.length);
    }
    return -1;
  }

  #unknownKind(kindByte: number): void {
    const version = kindByte >>> 4;
    if (version === HEADER_VERSION) {
      this.#violation(
        "DT_RPC_MALFORMED_FRAME",
        Status.invalid,
        `unknown frame kind ${kindByte & 15}`,
      );
    } else {
      this.#violation(
        "DT_RPC_HEADER_VERSION",
        Status.notSupported,
        `unsupported header version ${version}`,
      );
    }
  }

  #violation(code: ConnectionRejectionCode, status: Status, fact: string): void {
    this.#counters.malformedFrames++;
    this.#events.onViolation(code, status, fact);
  }
}
