// Hot path: per field. Bench: bench/message.bench.ts.
//
// Extends the protobufjs writer because it appends to one flat buffer, which can be a ByteWriter's. It adds
// the method names that ts-proto's code expects. Three members used here are not in protobufjs' public types:
// `_reserve` (called before every write), `view` (a cached DataView of `buf`) and `states` (the open forks).
// The version is pinned, and binary-writer.test.ts fails if any of them changes.
import protobuf from "protobufjs/minimal.js";
import type { ByteWriter } from "../bytes/byte-writer.ts";
import { CodecError } from "../errors.ts";
import { TWO_32, outOfRange } from "../bytes/uint64.ts";
import { utf8Length, writeUtf8 } from "../bytes/utf8.ts";
import { isWide, signedBits, unsignedBits, zigzagBits, type Integer } from "./wide-integer.ts";

/** The UTF-8 length of a string of up to this many characters always fits in a one-byte varint. */
const SHORT_CHARS = 42;
const NOTHING: Buffer = Buffer.alloc(0);

interface WriterBase {
  buf: Buffer;
  pos: number;
  view: DataView | null;
  states: number[] | null;
  _reserve(byteCount: number): void;
  uint32(value: Integer): this;
  int32(value: Integer): this;
  sint32(value: Integer): this;
  fixed32(value: Integer): this;
  sfixed32(value: Integer): this;
  uint64(value: Integer): this;
  int64(value: Integer): this;
  sint64(value: Integer): this;
  fixed64(value: Integer): this;
  sfixed64(value: Integer): this;
  float(value: number): this;
  double(value: number): this;
  bool(value: boolean): this;
  string(value: string): this;
  bytes(value: Uint8Array): this;
  fork(): this;
  ldelim(): this;
  finish(): Uint8Array;
}

const WriterBase = protobuf.BufferWriter as unknown as new () => WriterBase;

/**
 * The writer used by generated `encode` functions. Writes to its own buffer, or to a `ByteWriter` after
 * `attach`. Out-of-range integers throw DT_CODEC_INT32_RANGE or DT_CODEC_UINT64_RANGE. A 64-bit value may
 * be a number, a bigint, a string, or an object whose `toString` returns the integer.
 */
export class BinaryWriter extends WriterBase {
  #target: ByteWriter | null = null;

  /** Continues at `target.pos` and grows through `target`. The caller must update `target.pos` afterwards. */
  attach(target: ByteWriter): void {
    this.#target = target;
    this.buf = target.buf;
    this.pos = target.pos;
    this.view = null;
  }

  detach(): void {
    this.#target = null;
    this.buf = NOTHING;
    this.pos = 0;
    this.view = null;
    if (this.states !== null && this.states.length > 0) {
      // An encoder that threw left its forks open.
      this.states.length = 0;
    }
  }

  /** Ends the length-delimited field that `fork` started. */
  join(): this {
    return this.ldelim();
  }

  override _reserve(byteCount: number): void {
    if (this.buf.length - this.pos < byteCount) {
      this.#grow(byteCount);
    }
  }

  override uint32(value: Integer): this {
    this._reserve(5);
    const buf = this.buf;
    let pos = this.pos;
    let rest = toUint32(value);
    while (rest > 127) {
      buf[pos++] = rest | 128;
      rest >>>= 7;
    }
    buf[pos] = rest;
    this.pos = pos + 1;
    return this;
  }

  override int32(value: Integer): this {
    const number = toInt32(value);
    return number >= 0 ? this.uint32(number) : this.#varint(number >>> 0, 0xffff_ffff);
  }

  override sint32(value: Integer): this {
    const number = toInt32(value);
    return this.uint32(((number << 1) ^ (number >> 31)) >>> 0);
  }

  override fixed32(value: Integer): this {
    return super.fixed32(toUint32(value));
  }

  override sfixed32(value: Integer): this {
    return super.sfixed32(toInt32(value));
  }

  override uint64(value: Integer): this {
    if (isWide(value)) {
      return this.#wideVarint(unsignedBits(value));
    }
    const number = toUnsigned(value);
    return number < TWO_32
      ? this.uint32(number)
      : this.#varint(number >>> 0, Math.floor(number / TWO_32));
  }

  override int64(value: Integer): this {
    if (isWide(value)) {
      return this.#wideVarint(signedBits(value));
    }
    const number = toSigned(value);
    return number >= 0 && number < TWO_32
      ? this.uint32(number)
      : this.#varint(number >>> 0, Math.floor(number / TWO_32) >>> 0);
  }

  override sint64(value: Integer): this {
    if (isWide(value)) {
      return this.#wideVarint(zigzagBits(value));
    }
    const number = toSigned(value);
    const sign = number < 0 ? 1 : 0;
    const magnitude = number < 0 ? -(number + 1) : number;
    // Twice the magnitude may need 54 bits, so it is doubled in halves.
    const low = magnitude >>> 0;
    const high = Math.floor(magnitude / TWO_32);
    return this.#varint(((low << 1) | sign) >>> 0, ((high << 1) | (low >>> 31)) >>> 0);
  }

  override fixed64(value: Integer): this {
    if (isWide(value)) {
      return this.#wideFixed(unsignedBits(value));
    }
    const number = toUnsigned(value);
    return super.fixed32(number >>> 0).fixed32(Math.floor(number / TWO_32));
  }

  override sfixed64(value: Integer): this {
    if (isWide(value)) {
      return this.#wideFixed(signedBits(value));
    }
    const number = toSigned(value);
    return super.fixed32(number >>> 0).fixed32(Math.floor(number / TWO_32) >>> 0);
  }

  /** Throws DT_CODEC_UTF8 for a lone surrogate. */
  override string(value: string): this {
    if (value.length <= SHORT_CHARS) {
      this._reserve(1 + value.length * 3);
      const start = this.pos + 1;
      const end = writeUtf8(this.buf, start, value);
      this.buf[start - 1] = end - start;
      this.pos = end;
      return this;
    }
    const byteCount = utf8Length(value);
    this.uint32(byteCount);
    this._reserve(byteCount);
    this.pos = writeUtf8(this.buf, this.pos, value);
    return this;
  }

  /** Appends raw bytes. Generated code uses this to preserve unknown fields. */
  raw(chunk: Uint8Array): this {
    this._reserve(chunk.length);
    this.buf.set(chunk, this.pos);
    this.pos += chunk.length;
    return this;
  }

  #wideVarint(bits: bigint): this {
    return this.#varint(Number(bits & 0xffff_ffffn), Number(bits >> 32n));
  }

  #wideFixed(bits: bigint): this {
    return super.fixed32(Number(bits & 0xffff_ffffn)).fixed32(Number(bits >> 32n));
  }

  /** Writes a 64-bit varint from its unsigned 32-bit halves. */
  #varint(low: number, high: number): this {
    this._reserve(10);
    const buf = this.buf;
    let pos = this.pos;
    let lowRest = low;
    let highRest = high;
    while (highRest !== 0) {
      buf[pos++] = lowRest | 128;
      lowRest = ((lowRest >>> 7) | (highRest << 25)) >>> 0;
      highRest >>>= 7;
    }
    while (lowRest > 127) {
      buf[pos++] = lowRest | 128;
      lowRest >>>= 7;
    }
    buf[pos] = lowRest;
    this.pos = pos + 1;
    return this;
  }

  #grow(byteCount: number): void {
    const target = this.#target;
    if (target === null) {
      super._reserve(byteCount);
      return;
    }
    target.pos = this.pos;
    target.ensure(byteCount);
    this.buf = target.buf;
    this.view = null;
  }
}

function toUint32(value: Integer): number {
  const number = typeof value === "number" ? value : Number(value);
  if (number >>> 0 !== number) {
    throw new CodecError({ code: "DT_CODEC_INT32_RANGE", value: number });
  }
  return number;
}

function toInt32(value: Integer): number {
  const number = typeof value === "number" ? value : Number(value);
  if ((number | 0) !== number) {
    throw new CodecError({ code: "DT_CODEC_INT32_RANGE", value: number });
  }
  return number;
}

function toSigned(value: Integer): number {
  const number = typeof value === "number" ? value : Number(value);
  if (!Number.isSafeInteger(number)) {
    throw outOfRange(number);
  }
  return number;
}

function toUnsigned(value: Integer): number {
  const number = toSigned(value);
  if (number < 0) {
    throw outOfRange(number);
  }
  return number;
}
