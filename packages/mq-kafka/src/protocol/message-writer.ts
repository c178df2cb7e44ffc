import type { Field, FieldType, Scalar } from "./schema.ts";

/** Encodes Kafka protocol messages as a list of buffers, so that large fields are not copied. */
export class MessageWriter {
  readonly #version: number;
  readonly #isFlexible: boolean;
  readonly #parts: Buffer[] = [];
  #buf: Buffer = Buffer.allocUnsafe(512);
  #pos = 0;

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

  finish(): readonly Buffer[] {
    return [...this.#parts, this.#buf.subarray(0, this.#pos)];
  }

  #value(type: FieldType, value: unknown): void {
    if (type.kind === "scalar") {
      this.#scalar(type.scalar, value);
      return;
    }
    const items = value as readonly unknown[] | null;
    this.#length(items === null ? -1 : items.length, 4);
    for (const item of items ?? []) {
      if (typeof type.of === "string") {
        this.#scalar(type.of, item);
      } else {
        this.message(type.of, item as Record<string, unknown>);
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
        const bytes = value === null ? null : Buffer.from(value as string);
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
      this.#parts.push(this.#buf.subarray(0, this.#pos), bytes);
      this.#buf = Buffer.allocUnsafe(512);
      this.#pos = 0;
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
      this.#parts.push(this.#buf.subarray(0, this.#pos));
      this.#buf = Buffer.allocUnsafe(Math.max(4096, count));
      this.#pos = 0;
    }
  }
}

function defaultOf(type: FieldType): unknown {
  if (type.kind === "array") {
    return [];
  }
  return type.scalar === "string" || type.scalar === "uuid"
    ? ""
    : type.scalar === "bytes"
      ? Buffer.alloc(0)
      : 0;
}
