import { pace } from "@dt/rpc/internal";
import { MAX_STRING_BYTES } from "./message-reader.ts";
import { defaultOf, type Field, type FieldType, type Scalar } from "./schema.ts";

/** The array elements that are encoded before `finish`, and then in each slice. */
const FIRST_ELEMENTS = 200;
const SLICE_ELEMENTS = 4000;

/** The elements of an array that a later slice encodes. */
interface Remainder {
  readonly of: Scalar | readonly Field[];
  readonly items: readonly unknown[];
  readonly from: number;
}

/** Encodes Kafka protocol messages as a list of buffers, so that large fields are not copied. */
export class MessageWriter {
  readonly #version: number;
  readonly #isFlexible: boolean;
  readonly #parts: (Buffer | Remainder)[] = [];
  #buf: Buffer = Buffer.allocUnsafe(512);
  /** The bytes of `#buf` before this offset are already in `#parts`. */
  #start = 0;
  #pos = 0;
  #elementsLeft = FIRST_ELEMENTS;

  constructor(version: number, isFlexible: boolean) {
    this.#version = version;
    this.#isFlexible = isFlexible;
  }

  message(fields: readonly Field[], message: Readonly<Record<string, unknown>>): void {
    for (const { name, type, isNullable, first, last } of fields) {
      if (this.#version >= first && this.#version <= last) {
        this.#value(type, message[name] ?? (isNullable ? null : defaultOf(type)));
      }
    }
    if (this.#isFlexible) {
      this.tags();
    }
  }

  /** Writes an empty set of tagged fields. */
  tags(): void {
    this.#uvarint(0);
  }

  int32(value: number): void {
    this.#room(4);
    this.#pos = this.#buf.writeInt32BE(value, this.#pos);
  }

  /** Encodes the rest of long arrays in slices, and resolves with the whole message. */
  async finish(): Promise<readonly Buffer[]> {
    const buffers: Buffer[] = [];
    const stack = this.#takeParts();
    for (let part = stack.pop(); part !== undefined; part = stack.pop()) {
      if (Buffer.isBuffer(part)) {
        buffers.push(part);
        continue;
      }
      if (this.#elementsLeft === 0) {
        await pace(SLICE_ELEMENTS);
        this.#elementsLeft = SLICE_ELEMENTS;
      }
      this.#elements(part.of, part.items, part.from);
      stack.push(...this.#takeParts());
    }
    return buffers;
  }

  /** Returns the parts in reverse order. */
  #takeParts(): (Buffer | Remainder)[] {
    this.#endPart();
    return this.#parts.splice(0).toReversed();
  }

  #endPart(): void {
    if (this.#pos > this.#start) {
      this.#parts.push(this.#buf.subarray(this.#start, this.#pos));
      this.#start = this.#pos;
    }
  }

  #value(type: FieldType, value: unknown): void {
    if (type.kind === "scalar") {
      this.#scalar(type.scalar, value);
      return;
    }
    const items = value as readonly unknown[] | null;
    this.#length(items === null ? -1 : items.length, 4);
    if (items !== null) {
      this.#elements(type.of, items, 0);
    }
  }

  #elements(of: Remainder["of"], items: readonly unknown[], from: number): void {
    for (let at = from; at < items.length; at++) {
      if (this.#elementsLeft === 0) {
        this.#endPart();
        this.#parts.push({ of, items, from: at });
        return;
      }
      this.#elementsLeft--;
      if (typeof of === "string") {
        this.#scalar(of, items[at]);
      } else {
        this.message(of, items[at] as Record<string, unknown>);
      }
    }
  }

  #scalar(scalar: Scalar, value: unknown): void {
    this.#room(16);
    switch (scalar) {
      case "int8":
        this.#pos = this.#buf.writeInt8(value as number, this.#pos);
        return;
      case "int16":
        this.#pos = this.#buf.writeInt16BE(value as number, this.#pos);
        return;
      case "int32":
        this.#pos = this.#buf.writeInt32BE(value as number, this.#pos);
        return;
      case "int64":
        this.#pos = this.#buf.writeBigInt64BE(BigInt(value as number), this.#pos);
        return;
      case "float64":
        this.#pos = this.#buf.writeDoubleBE(value as number, this.#pos);
        return;
      case "bool":
        this.#pos = this.#buf.writeInt8(value === true ? 1 : 0, this.#pos);
        return;
      case "uuid":
        this.#pos += this.#buf.write((value as string).padStart(32, "0"), this.#pos, "hex");
        return;
      case "string": {
        // An error message that quotes the request may exceed the limit.
        const whole = value === null ? null : Buffer.from(value as string);
        const bytes =
          whole !== null && whole.length > MAX_STRING_BYTES
            ? whole.subarray(0, MAX_STRING_BYTES)
            : whole;
        this.#length(bytes === null ? -1 : bytes.length, 2);
        this.#bytes(bytes);
        return;
      }
      case "bytes": {
        const bytes = value as Buffer | null;
        this.#length(bytes === null ? -1 : bytes.length, 4);
        this.#bytes(bytes);
      }
    }
  }

  /** `length` is -1 for null. `size` is the width of the field in non-flexible versions. */
  #length(length: number, size: 2 | 4): void {
    this.#room(8);
    if (this.#isFlexible) {
      this.#uvarint(length + 1);
    } else {
      this.#pos = this.#buf.writeIntBE(length, this.#pos, size);
    }
  }

  #bytes(bytes: Buffer | null): void {
    if (bytes === null) {
      return;
    }
    if (bytes.length > 4096) {
      this.#endPart();
      this.#parts.push(bytes);
      return;
    }
    this.#room(bytes.length);
    this.#pos += bytes.copy(this.#buf, this.#pos);
  }

  #uvarint(value: number): void {
    this.#room(5);
    let rest = value;
    while (rest > 0x7f) {
      this.#buf[this.#pos++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    this.#buf[this.#pos++] = rest;
  }

  #room(count: number): void {
    if (this.#pos + count > this.#buf.length) {
      this.#endPart();
      this.#buf = Buffer.allocUnsafe(Math.max(4096, count));
      this.#start = 0;
      this.#pos = 0;
    }
  }
}
