// Hot path: per field and per part. Bench: bench/pb-parser.bench.ts.
import assert from "node:assert";
import { CodecError } from "../errors.ts";

/**
 * Receives the fields of one message in wire order, and should ignore unknown ones. Integers arrive
 * as two unsigned 32-bit halves because the parser does not know the field types. Use `low` for
 * 32-bit fields, and `joinUint64`, `joinInt64` or `joinSint64` for 64-bit fields.
 */
export interface PbSink {
  /** Called first, with the length of the message. */
  begin(byteCount: number): void;
  varNumber(field: number, high: number, low: number): void;
  fixed32(field: number, value: number): void;
  fixed64(field: number, high: number, low: number): void;
  /**
   * Receives part of a length-delimited field of `byteCount` bytes. buf[start, end) holds the bytes from `offset` on
   * and is valid only during the call. Parts arrive in order, without gaps. An empty field arrives as one empty part.
   */
  bytes(
    field: number,
    byteCount: number,
    offset: number,
    buf: Buffer,
    start: number,
    end: number,
  ): void;
  /** Called last, exactly once per `begin`. `isComplete` is false if the message was malformed or aborted. */
  end(isComplete: boolean): void;
}

const State = { idle: 0, tag: 1, varint: 2, fixed32: 3, fixed64: 4, length: 5, bytes: 6 } as const;
type State = (typeof State)[keyof typeof State];

const UNFINISHED = -1;
const TOO_LONG = -2;

/**
 * A streaming protobuf parser. It buffers and allocates nothing, whatever lengths the input
 * declares. How the input is split affects only the parts passed to `bytes`.
 *
 * On malformed input, the parser calls `end(false)` and throws DT_CODEC_MESSAGE. If the sink throws, the parser calls
 * `end(false)` and rethrows. The sink may call `abort`. After `end`, the parser is idle and can be reused.
 *
 * It calls `end` exactly once per message, and rejects a tag or length over 32 bits.
 */
export class PbParser {
  #sink: PbSink | null = null;
  #state: State = State.idle;
  /** Incremented when a message ends, so that `push` can detect that the sink ended it. */
  #epoch = 0;
  /** The message length, and the number of bytes parsed by earlier pushes. */
  #length = 0;
  #parsed = 0;
  #field = 0;
  /** The integer being read, and how many of its bits (varint) or bytes (fixed) have arrived. */
  #high = 0;
  #low = 0;
  #filled = 0;
  /** The length of the current length-delimited field, and the number of bytes delivered. */
  #fieldBytes = 0;
  #fieldOffset = 0;

  get isIdle(): boolean {
    return this.#state === State.idle;
  }

  /** Starts a message of `byteCount` bytes. An empty message ends immediately. */
  start(byteCount: number, sink: PbSink): void {
    assert(this.#sink === null, "the previous message has not ended");
    assert(
      Number.isSafeInteger(byteCount) && byteCount >= 0,
      "byteCount must be a non-negative integer",
    );
    this.#sink = sink;
    this.#length = byteCount;
    this.#parsed = 0;
    this.#next();
    const epoch = this.#epoch;
    try {
      sink.begin(byteCount);
    } catch (error) {
      this.#end(epoch, false);
      throw error;
    }
    if (byteCount === 0) {
      this.#end(epoch, true);
    }
  }

  /**
   * Parses buf[start, end), up to the end of the message, and returns the position after the
   * consumed bytes. An idle parser consumes nothing.
   */
  push(buf: Buffer, start: number, end: number): number {
    const sink = this.#sink;
    if (sink === null) {
      return start;
    }
    const epoch = this.#epoch;
    const messageEnd = start + this.#length - this.#parsed;
    let pos: number;
    try {
      pos = this.#parse(buf, start, Math.min(end, messageEnd), messageEnd, sink);
      if (pos === messageEnd && epoch === this.#epoch && !this.#isBetweenFields()) {
        throw malformed("truncated field", this.#length);
      }
    } catch (error) {
      this.#end(epoch, false);
      throw error;
    }
    if (epoch === this.#epoch) {
      this.#parsed += pos - start;
      if (pos === messageEnd) {
        this.#end(epoch, true);
      }
    }
    return pos;
  }

  /** Aborts the message and calls `end(false)` on its sink. Does nothing if the parser is idle. */
  abort(): void {
    this.#end(this.#epoch, false);
  }

  #isBetweenFields(): boolean {
    return this.#state === State.tag && this.#filled === 0;
  }

  #parse(buf: Buffer, start: number, last: number, messageEnd: number, sink: PbSink): number {
    const epoch = this.#epoch;
    let pos = start;
    while (pos < last && epoch === this.#epoch) {
      if (this.#state === State.bytes) {
        pos = this.#part(buf, pos, last, sink);
        continue;
      }
      const isFixed = this.#state === State.fixed32 || this.#state === State.fixed64;
      const after = isFixed ? this.#fixed(buf, pos, last) : this.#varint(buf, pos, last);
      if (after === TOO_LONG) {
        throw malformed("varint longer than ten bytes", this.#offsetOf(pos, messageEnd));
      }
      if (after === UNFINISHED) {
        return last;
      }
      pos = after;
      this.#number(buf, pos, messageEnd, sink);
    }
    return pos;
  }

  /** Handles a complete integer: a tag, a length or a field value. */
  #number(buf: Buffer, pos: number, messageEnd: number, sink: PbSink): void {
    const field = this.#field;
    const high = this.#high >>> 0;
    const low = this.#low >>> 0;
    const state = this.#state;
    this.#next();
    switch (state) {
      case State.tag:
        this.#beginField(high, low, this.#offsetOf(pos, messageEnd));
        return;
      case State.varint:
        sink.varNumber(field, high, low);
        return;
      case State.fixed32:
        sink.fixed32(field, low);
        return;
      case State.fixed64:
        sink.fixed64(field, high, low);
        return;
      case State.length:
        if (high !== 0 || low > messageEnd - pos) {
          throw malformed("field longer than the message", this.#offsetOf(pos, messageEnd));
        }
        if (low === 0) {
          sink.bytes(field, 0, 0, buf, pos, pos);
          return;
        }
        this.#state = State.bytes;
        this.#fieldBytes = low;
        this.#fieldOffset = 0;
        return;
      case State.idle:
      case State.bytes:
        assert.fail("unexpected parser state");
    }
  }

  #beginField(high: number, tag: number, offset: number): void {
    this.#state = valueState(tag & 7);
    this.#field = tag >>> 3;
    if (high !== 0 || this.#field === 0 || this.#state === State.idle) {
      throw malformed(`invalid tag ${tag}`, offset);
    }
  }

  #part(buf: Buffer, pos: number, last: number, sink: PbSink): number {
    const fieldBytes = this.#fieldBytes;
    const offset = this.#fieldOffset;
    const after = Math.min(last, pos + fieldBytes - offset);
    this.#fieldOffset = offset + after - pos;
    if (this.#fieldOffset === fieldBytes) {
      this.#next();
    }
    sink.bytes(this.#field, fieldBytes, offset, buf, pos, after);
    return after;
  }

  /** Returns the position after the varint, UNFINISHED if it continues past `last`, or TOO_LONG. */
  #varint(buf: Buffer, start: number, last: number): number {
    let shift = this.#filled;
    for (let pos = start; pos < last; pos++, shift += 7) {
      const byte = buf[pos]!;
      if (shift < 28) {
        this.#low |= (byte & 127) << shift;
      } else if (shift > 28) {
        this.#high |= (byte & 127) << (shift - 32);
      } else {
        this.#low |= byte << 28;
        this.#high = (byte & 127) >>> 4;
      }
      if (byte < 128) {
        return pos + 1;
      }
      if (shift === 63) {
        return TOO_LONG;
      }
    }
    this.#filled = shift;
    return UNFINISHED;
  }

  /** Like `#varint`, for a little-endian integer of 4 or 8 bytes. */
  #fixed(buf: Buffer, start: number, last: number): number {
    const byteCount = this.#state === State.fixed32 ? 4 : 8;
    for (let pos = start; pos < last; pos++) {
      const at = this.#filled++;
      if (at < 4) {
        this.#low |= buf[pos]! << (8 * at);
      } else {
        this.#high |= buf[pos]! << (8 * (at - 4));
      }
      if (at + 1 === byteCount) {
        return pos + 1;
      }
    }
    return UNFINISHED;
  }

  #next(): void {
    this.#state = State.tag;
    this.#high = 0;
    this.#low = 0;
    this.#filled = 0;
  }

  #end(epoch: number, isComplete: boolean): void {
    const sink = this.#sink;
    if (sink !== null && epoch === this.#epoch) {
      this.#epoch++;
      this.#sink = null;
      this.#state = State.idle;
      sink.end(isComplete);
    }
  }

  #offsetOf(pos: number, messageEnd: number): number {
    return this.#length - (messageEnd - pos);
  }
}

/** Returns the state that reads a value of this wire type, or idle for groups and invalid wire types. */
function valueState(wireType: number): State {
  switch (wireType) {
    case 0:
      return State.varint;
    case 1:
      return State.fixed64;
    case 2:
      return State.length;
    case 5:
      return State.fixed32;
    default:
      return State.idle;
  }
}

function malformed(reason: string, offset: number): CodecError {
  return new CodecError({ code: "DT_CODEC_MESSAGE", reason, offset });
}
