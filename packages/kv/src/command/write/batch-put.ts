import { ByteWriter, type ByteReader } from "@dt/codec";
import { readInt32 } from "@dt/codec/internal";
import {
  Rejection,
  rejectionCode,
  rejectionFromWire,
  type RejectionCode,
} from "../../rejection.ts";
import { KEY_LENGTH_BYTES, writeKeyField, writeValueInput, type ValueInput } from "../key-field.ts";
import type { PutRequest } from "./put.ts";
import { decodeReply } from "../reply.ts";

/** Maximum number of keys in a batch. */
export const MAX_BATCH_KEYS = 1024;
/** Maximum size of a batch of puts in bytes. It equals a group's default maximum entry size. */
export const MAX_BATCH_BYTES: number = 2 << 20;

const COUNT_BYTES = 2;
const VALUE_LENGTH_BYTES = 4;
const ITEM_HEADER_BYTES: number = KEY_LENGTH_BYTES + VALUE_LENGTH_BYTES;

/** `u16 count`, then per put `u16 keyLength · key · u32 valueLength · value`. */
export function encodeBatchPut(writer: ByteWriter, puts: readonly PutRequest[]): void {
  writer.u16(puts.length);
  for (const { key, value } of puts) {
    writeItem(writer, key, value);
  }
}

function writeItem(writer: ByteWriter, key: string, value: ValueInput): void {
  writeKeyField(writer, key);
  const at = writer.pos;
  writer.u32(0);
  writeValueInput(writer, value);
  const end = writer.pos;
  writer.pos = at;
  writer.u32(end - at - VALUE_LENGTH_BYTES);
  writer.pos = end;
}

/** Builds the encoding of `encodeBatchPut` incrementally. */
export class PutBatch {
  readonly #items = new ByteWriter();
  #count = 0;

  get byteLength(): number {
    return COUNT_BYTES + this.#items.pos;
  }

  add(key: string, value: ValueInput): void {
    writeItem(this.#items, key, value);
    this.#count++;
  }

  writeTo(writer: ByteWriter): void {
    writer.u16(this.#count);
    writer.range(this.#items.buf, 0, this.#items.pos);
  }

  clear(): void {
    this.#items.reset();
    this.#count = 0;
  }
}

/** Iterates over the items of an encoded batch. */
export class BatchPutWalk {
  readonly #buf: Buffer;
  readonly #end: number;
  readonly #start: number;
  #at: number;
  keyStart = 0;
  keyEnd = 0;
  valueStart = 0;
  valueEnd = 0;

  constructor(buf: Buffer, start: number, end: number) {
    this.#buf = buf;
    this.#start = start;
    this.#end = end;
    this.#at = start + COUNT_BYTES;
  }

  /** Validates the batch as a whole. An invalid key is reported in that key's result. */
  check(): Rejection | 0 {
    if (this.#end - this.#start < COUNT_BYTES) {
      return Rejection.requestMalformed;
    }
    const count = this.count;
    if (count > MAX_BATCH_KEYS || this.#end - this.#start > MAX_BATCH_BYTES) {
      return Rejection.batchTooLarge;
    }
    for (let i = 0; i < count; i++) {
      if (!this.next()) {
        return Rejection.requestMalformed;
      }
    }
    const isWhole = this.#at === this.#end;
    this.#at = this.#start + COUNT_BYTES;
    return isWhole ? 0 : Rejection.requestMalformed;
  }

  get count(): number {
    return this.#buf.readUInt16BE(this.#start);
  }

  /** Moves to the next item. Returns false if the item extends past the end of the batch. */
  next(): boolean {
    const left = this.#end - this.#at;
    if (left < ITEM_HEADER_BYTES) {
      return false;
    }
    const buf = this.#buf;
    const at = this.#at;
    this.keyStart = at + KEY_LENGTH_BYTES;
    const keyEnd = this.keyStart + (((buf[at] as number) << 8) | (buf[at + 1] as number));
    this.keyEnd = keyEnd;
    this.valueStart = keyEnd + VALUE_LENGTH_BYTES;
    if (this.valueStart > this.#end) {
      return false;
    }
    const length = readInt32(buf, keyEnd);
    if (length < 0 || length > this.#end - this.valueStart) {
      return false;
    }
    this.valueEnd = this.valueStart + length;
    this.#at = this.valueEnd;
    return true;
  }
}

/** The result of one put in a batch: its revision or a rejection code. */
export type BatchPutResult =
  | { readonly isOk: true; readonly revision: number }
  | { readonly isOk: false; readonly code: RejectionCode };

/** `u16 count`, then per put `u8 0 · u64 revision` or `u8 negated rejection`. */
export function encodeBatchPutReply(writer: ByteWriter, outcomes: readonly number[]): void {
  writer.u16(outcomes.length);
  for (const outcome of outcomes) {
    if (outcome < 0) {
      writer.u8(-outcome);
    } else {
      writer.u8(0);
      writer.u64(outcome);
    }
  }
}

export function decodeBatchPutReply(
  body: Buffer,
  start: number,
  end: number,
): readonly BatchPutResult[] {
  return decodeReply(body, start, end, readResults);
}

function readResults(reader: ByteReader): readonly BatchPutResult[] {
  const count = reader.u16();
  const results: BatchPutResult[] = [];
  for (let i = 0; i < count; i++) {
    const negated = reader.u8();
    results.push(
      negated === 0
        ? { isOk: true, revision: reader.u64() }
        : { isOk: false, code: rejectionCode(rejectionFromWire(negated)) },
    );
  }
  return results;
}
