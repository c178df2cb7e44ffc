import { pace } from "@dt/rpc/internal";
import { ProtocolError } from "./protocol-error.ts";
import { defaultOf, type Field, type FieldType, type Scalar } from "./schema.ts";

/** The most array elements, tagged fields and record batches in one request, at all levels together. */
export const MAX_ELEMENTS = 100_000;
/** Kafka's limit for one string. */
export const MAX_STRING_BYTES = 0x7fff;
/** The limit for all strings of one request. */
const MAX_TEXT_BYTES = 8 << 20;
/** The array elements that `messagePaced` decodes in one slice, and the estimated time for them in microseconds. */
const SLICE_ELEMENTS = 4000;
const SLICE_COST = 5000;

/** The request has more elements than the reader allows. */
export class TooManyElements extends ProtocolError {
  constructor(maxElements: number) {
    super(`a request has more than ${maxElements} elements`);
  }
}

/** Decodes Kafka protocol types from buf[pos, end). Throws a ProtocolError for an invalid message. */
export class MessageReader {
  readonly #buf: Buffer;
  #pos: number;
  readonly #end: number;
  readonly #version: number;
  /** Flexible versions have compact lengths and may have unknown tagged fields. */
  readonly #isFlexible: boolean;
  readonly #maxElements: number;
  #elementCount = 0;
  #textBytes = 0;
  /** The elements that the current slice has decoded. */
  #sliceCount = 0;

  constructor(
    buf: Buffer,
    pos: number,
    end: number,
    version: number,
    isFlexible: boolean,
    maxElements: number = MAX_ELEMENTS,
  ) {
    this.#maxElements = maxElements;
    this.#buf = buf;
    this.#pos = pos;
    this.#end = end;
    this.#version = version;
    this.#isFlexible = isFlexible;
  }

  /** An estimate of the heap that the decoded strings use. */
  get textBytes(): number {
    return 2 * this.#textBytes;
  }

  get elementCount(): number {
    return this.#elementCount;
  }

  /** Counts elements toward the limit, before they are allocated. */
  count(elements: number): void {
    this.#elementCount += elements;
    if (this.#elementCount > this.#maxElements) {
      throw new TooManyElements(this.#maxElements);
    }
  }

  /** A null in a field that is not nullable is read as an empty value. */
  message(fields: readonly Field[]): Record<string, unknown> {
    const message: Record<string, unknown> = {};
    for (const { name, type, isNullable, first, last } of fields) {
      if (this.#version >= first && this.#version <= last) {
        message[name] = this.#value(type) ?? (isNullable ? null : defaultOf(type));
      }
    }
    if (this.#isFlexible) {
      this.skipTags();
    }
    return message;
  }

  /** `message` over as many turns of the event loop as needed. */
  async messagePaced(fields: readonly Field[]): Promise<Record<string, unknown>> {
    const slices = this.#messageSlices(fields);
    for (;;) {
      await pace(SLICE_COST);
      const step = slices.next();
      if (step.done === true) {
        return step.value;
      }
    }
  }

  *#messageSlices(fields: readonly Field[]): Generator<void, Record<string, unknown>> {
    const message: Record<string, unknown> = {};
    for (const { name, type, isNullable, first, last } of fields) {
      if (this.#version >= first && this.#version <= last) {
        const value = type.kind === "array" ? yield* this.#arraySlices(type.of) : this.#value(type);
        message[name] = value ?? (isNullable ? null : defaultOf(type));
      }
    }
    if (this.#isFlexible) {
      this.skipTags();
    }
    return message;
  }

  *#arraySlices(of: Scalar | readonly Field[]): Generator<void, unknown[] | null> {
    const count = this.#arrayLength();
    const items: unknown[] = [];
    while (items.length < count) {
      items.push(
        typeof of === "string" ? (this.#scalar(of) ?? "") : yield* this.#messageSlices(of),
      );
      if (++this.#sliceCount === SLICE_ELEMENTS) {
        this.#sliceCount = 0;
        yield;
      }
    }
    return count < 0 ? null : items;
  }

  skipTags(): void {
    const count = this.#uvarint();
    this.count(count);
    for (let left = count; left > 0; left--) {
      this.#uvarint();
      this.#take(this.#uvarint());
    }
  }

  #value(type: FieldType): unknown {
    if (type.kind === "scalar") {
      return this.#scalar(type.scalar);
    }
    const count = this.#arrayLength();
    const { of } = type;
    return count < 0
      ? null
      : Array.from({ length: count }, () =>
          typeof of === "string" ? (this.#scalar(of) ?? "") : this.message(of),
        );
  }

  /** Negative for null. */
  #arrayLength(): number {
    const count = this.#isFlexible ? this.#uvarint() - 1 : this.#buf.readInt32BE(this.#take(4));
    if (count > this.#end - this.#pos) {
      throw new ProtocolError(
        `an array of ${count} elements is too long; ${this.#end - this.#pos} bytes remain`,
      );
    }
    this.count(Math.max(0, count));
    return count;
  }

  #scalar(scalar: Scalar): unknown {
    const buf = this.#buf;
    switch (scalar) {
      case "int8":
        return buf.readInt8(this.#take(1));
      case "int16":
        return buf.readInt16BE(this.#take(2));
      case "int32":
        return buf.readInt32BE(this.#take(4));
      case "int64":
        return Number(buf.readBigInt64BE(this.#take(8)));
      case "float64":
        return buf.readDoubleBE(this.#take(8));
      case "bool":
        return buf.readInt8(this.#take(1)) !== 0;
      case "uuid": {
        const at = this.#take(16);
        return buf.toString("hex", at, at + 16);
      }
      case "string": {
        const length = this.#isFlexible ? this.#uvarint() - 1 : buf.readInt16BE(this.#take(2));
        return length < 0 ? null : this.#string(length);
      }
      case "bytes": {
        const length = this.#isFlexible ? this.#uvarint() - 1 : buf.readInt32BE(this.#take(4));
        return length < 0 ? null : buf.subarray(this.#take(length), this.#pos);
      }
    }
  }

  #string(length: number): string {
    this.#textBytes += length;
    if (length > MAX_STRING_BYTES || this.#textBytes > MAX_TEXT_BYTES) {
      throw new ProtocolError(
        `a string exceeds ${MAX_STRING_BYTES} bytes, or all strings exceed ${MAX_TEXT_BYTES} bytes`,
      );
    }
    return this.#buf.toString("utf8", this.#take(length), this.#pos);
  }

  #uvarint(): number {
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = this.#buf[this.#take(1)] as number;
      value += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) {
        return value;
      }
    }
    throw new ProtocolError("a varint is longer than 5 bytes");
  }

  /** Consumes `count` bytes and returns their offset. */
  #take(count: number): number {
    const at = this.#pos;
    if (count > this.#end - at) {
      throw new ProtocolError("the message is truncated");
    }
    this.#pos = at + count;
    return at;
  }
}
