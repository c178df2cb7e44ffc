// Hot path: per field. Bench: bench/fields.bench.ts. No closures; allocates only to grow.
import { CodecError } from "../errors.ts";
import { checkSigned, checkUnsigned, writeUint64 } from "./uint64.ts";
import { utf8Length, writeUtf8 } from "./utf8.ts";
import { MAX_VARINT_BYTES, varintLength, writeVarint } from "./varint.ts";

const INITIAL_BYTES = 256;
const EMPTY: Buffer = Buffer.alloc(0);
const MAX_BYTES = 0x7fff_ffff;
/** A loop is faster than a native copy up to this many bytes. */
const LOOP_MAX_BYTES = 32;
/** The UTF-8 length of a string of up to this many characters always fits in a one-byte varint. */
const SHORT_CHARS = 42;

/**
 * Appends big-endian fields to a growing buffer.
 *
 * `buf` and `pos` are public so that hot code can call `ensure(n)` and write n raw bytes directly. Growing
 * replaces `buf`, so read it again after any call that may grow it. Integers of up to 32 bits are truncated,
 * as in a typed array. 64-bit integers and varints outside 0..2^53-1 are rejected.
 */
export class ByteWriter {
  buf: Buffer;
  pos: number;
  readonly maxBytes: number;
  readonly #allocate: (bytes: number) => Buffer;

  /**
   * A write that would exceed `maxBytes` throws DT_CODEC_WRITER_FULL and leaves the writer unchanged. When
   * the buffer is full, `allocate` must return one of at least the given size; the writer then copies its
   * contents. By default, the buffer starts at 256 bytes and doubles up to 2^31-1.
   */
  constructor(
    initialBytes: number = INITIAL_BYTES,
    maxBytes: number = MAX_BYTES,
    allocate: (bytes: number) => Buffer = newBuffer,
  ) {
    this.buf = initialBytes === 0 ? EMPTY : Buffer.allocUnsafeSlow(initialBytes);
    this.pos = 0;
    this.maxBytes = maxBytes;
    this.#allocate = allocate;
  }

  /** Makes room for `byteCount` bytes at `pos`. */
  ensure(byteCount: number): void {
    if (this.buf.length - this.pos < byteCount) {
      this.#grow(byteCount);
    }
  }

  u8(value: number): void {
    const pos = this.pos;
    if (pos >= this.buf.length) {
      this.#grow(1);
    }
    this.buf[pos] = value;
    this.pos = pos + 1;
  }

  u16(value: number): void {
    this.ensure(2);
    const { buf, pos } = this;
    buf[pos] = value >>> 8;
    buf[pos + 1] = value;
    this.pos = pos + 2;
  }

  u32(value: number): void {
    this.ensure(4);
    const { buf, pos } = this;
    buf[pos] = value >>> 24;
    buf[pos + 1] = value >>> 16;
    buf[pos + 2] = value >>> 8;
    buf[pos + 3] = value;
    this.pos = pos + 4;
  }

  u64(value: number): void {
    this.ensure(8);
    writeUint64(this.buf, this.pos, value);
    this.pos += 8;
  }

  varint(value: number): void {
    if ((value & 127) === value) {
      this.u8(value);
      return;
    }
    checkUnsigned(value);
    if (this.buf.length - this.pos < MAX_VARINT_BYTES) {
      this.ensure(varintLength(value));
    }
    this.pos = writeVarint(this.buf, this.pos, value);
  }

  /** Writes a signed integer in protobuf's sint64 (zigzag) encoding: 0, -1, 1, -2, ... */
  zigzag(value: number): void {
    checkSigned(value);
    // Doubling could exceed the safe integer range, so write the sign and the low six bits first.
    const sign = value < 0 ? 1 : 0;
    const magnitude = value < 0 ? -(value + 1) : value;
    const first = ((magnitude & 63) << 1) | sign;
    const rest = Math.floor(magnitude / 64);
    if (rest === 0) {
      this.u8(first);
      return;
    }
    if (this.buf.length - this.pos < MAX_VARINT_BYTES) {
      this.ensure(1 + varintLength(rest));
    }
    this.buf[this.pos] = first | 128;
    this.pos = writeVarint(this.buf, this.pos + 1, rest);
  }

  /** Copies all of `source`, without a length prefix. */
  bytes(source: Uint8Array): void {
    const length = source.length;
    this.ensure(length);
    this.buf.set(source, this.pos);
    this.pos += length;
  }

  /** Copies source[start, end), without a length prefix. Throws a RangeError if the range is out of bounds. */
  range(source: Buffer, start: number, end: number): void {
    if (!(start >= 0 && start <= end && end <= source.length)) {
      throw new RangeError(
        `range [${start}, ${end}) is out of bounds for a buffer of ${source.length} bytes`,
      );
    }
    const length = end - start;
    this.ensure(length);
    if (length > LOOP_MAX_BYTES) {
      source.copy(this.buf, this.pos, start, end);
    } else {
      const buf = this.buf;
      for (let from = start, to = this.pos; from < end; from++, to++) {
        buf[to] = source[from]!;
      }
    }
    this.pos += length;
  }

  /** Writes `text` as UTF-8, without a length prefix. Throws DT_CODEC_UTF8 for a lone surrogate. */
  utf8(text: string): void {
    if (this.buf.length - this.pos < text.length * 3) {
      this.ensure(utf8Length(text));
    }
    this.pos = writeUtf8(this.buf, this.pos, text);
  }

  /** Writes the byte length as a varint, followed by `text` as UTF-8. */
  lenUtf8(text: string): void {
    const start = this.pos + 1;
    if (text.length > SHORT_CHARS || this.buf.length - start < text.length * 3) {
      const byteCount = utf8Length(text);
      this.ensure(varintLength(byteCount) + byteCount);
      this.pos = writeUtf8(this.buf, writeVarint(this.buf, this.pos, byteCount), text);
      return;
    }
    const end = writeUtf8(this.buf, start, text);
    this.buf[start - 1] = end - start;
    this.pos = end;
  }

  /** Writes the length as a varint, followed by the bytes. */
  lenBytes(source: Uint8Array): void {
    const length = source.length;
    this.ensure(varintLength(length) + length);
    const start = writeVarint(this.buf, this.pos, length);
    this.buf.set(source, start);
    this.pos = start + length;
  }

  /** Rewinds to position 0 and keeps the buffer. */
  reset(): void {
    this.pos = 0;
  }

  #grow(byteCount: number): void {
    const neededBytes = this.pos + byteCount;
    if (neededBytes > this.maxBytes) {
      throw new CodecError({ code: "DT_CODEC_WRITER_FULL", neededBytes, maxBytes: this.maxBytes });
    }
    const doubled = Math.min(this.buf.length * 2, this.maxBytes);
    const grown = this.#allocate(Math.max(doubled, neededBytes));
    this.buf.copy(grown, 0, 0, this.pos);
    this.buf = grown;
  }
}

function newBuffer(bytes: number): Buffer {
  return Buffer.allocUnsafeSlow(bytes);
}
