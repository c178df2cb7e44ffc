// Hot path: per message. Bench: bench/batch.bench.ts. No closures, no promises, no views.
import { ByteWriter } from "@dt/codec";
import { crc32c, utf8Length, writeUtf8 } from "@dt/codec/internal";
import { MqError } from "../errors.ts";
import { rejectionReason } from "../rejection.ts";
import type { BatchCodec } from "./compression.ts";
import { BATCH_HEADER_BYTES, BatchField, MAGIC, MAX_UNPACKED_BYTES, writeInt64 } from "./layout.ts";

/** Bytes, or a string that is encoded as UTF-8. */
export type BytesInput = string | Uint8Array;

/** The fields of a message. */
export interface RecordInput {
  /** Messages with the same key go to the same partition and stay in order. Default: none. */
  readonly key?: BytesInput | null | undefined;
  /** Null is a tombstone: readers may treat it as the deletion of the key. */
  readonly value: BytesInput | null;
  /** Metadata that readers receive with the message. Default: none. */
  readonly headers?: Readonly<Record<string, BytesInput | null>> | undefined;
  /** Milliseconds since the epoch. Default: now. */
  readonly timestampMs?: number | undefined;
}

/** The producer of a batch and its sequence number in the partition, used to detect duplicates. */
export interface ProducerSequence {
  readonly id: number;
  readonly epoch: number;
  /** The sequence number of the first record. */
  readonly sequence: number;
}

/** Maximum size of a record, excluding its key, value and headers. */
const MAX_FRAME_BYTES = 40;

/** Writes records into a batch. After `seal`, `reset` starts the next batch in the same buffer. */
export class BatchWriter {
  readonly #out: ByteWriter;
  #count = 0;
  #baseTimestamp = 0;
  #maxTimestamp = 0;

  constructor(initialBytes: number) {
    this.#out = new ByteWriter(initialBytes);
    this.reset();
  }

  /** The number of records added. */
  get count(): number {
    return this.#count;
  }

  /** The uncompressed size of the batch. */
  get byteLength(): number {
    return this.#out.pos;
  }

  reset(): void {
    this.#count = 0;
    this.#out.pos = BATCH_HEADER_BYTES;
  }

  /**
   * Adds a record. Returns false if the batch is not empty and would exceed `maxBytes`. Throws
   * DT_CODEC_UTF8 for a string with a lone surrogate, and DT_MQ_BATCH_TOO_LARGE for a record that no
   * consumer would decompress. In all these cases the batch is unchanged.
   */
  add(
    { key, value, headers, timestampMs }: RecordInput,
    nowMs: number,
    maxBytes: number = Infinity,
  ): boolean {
    const out = this.#out;
    const timestamp = timestampMs ?? nowMs;
    if (this.#count === 0) {
      this.#baseTimestamp = timestamp;
      this.#maxTimestamp = timestamp;
    }
    const timestampDelta = timestamp - this.#baseTimestamp;
    const keyLength = lengthOf(key);
    const valueLength = lengthOf(value);
    const headerNames = headers === undefined ? NO_NAMES : Object.keys(headers);
    const bodyBytes =
      1 +
      zigzagLength(timestampDelta) +
      zigzagLength(this.#count) +
      zigzagLength(keyLength) +
      Math.max(0, keyLength) +
      zigzagLength(valueLength) +
      Math.max(0, valueLength) +
      zigzagLength(headerNames.length) +
      (headers === undefined ? 0 : headerBytes(headers, headerNames));
    if (zigzagLength(bodyBytes) + bodyBytes > MAX_UNPACKED_BYTES) {
      const code = "DT_MQ_BATCH_TOO_LARGE";
      throw new MqError({ code, reason: rejectionReason(code) });
    }
    const start = out.pos;
    if (this.#count > 0 && start + zigzagLength(bodyBytes) + bodyBytes > maxBytes) {
      return false;
    }
    out.ensure(MAX_FRAME_BYTES + bodyBytes);
    try {
      out.zigzag(bodyBytes);
      out.u8(0);
      out.zigzag(timestampDelta);
      out.zigzag(this.#count);
      writeField(out, key, keyLength);
      writeField(out, value, valueLength);
      out.zigzag(headerNames.length);
      for (const name of headerNames) {
        const of = headers?.[name];
        writeField(out, name, utf8Length(name));
        writeField(out, of, lengthOf(of));
      }
    } catch (error) {
      out.pos = start;
      throw error;
    }
    this.#count++;
    if (timestamp > this.#maxTimestamp) {
      this.#maxTimestamp = timestamp;
    }
    return true;
  }

  /** Returns the finished batch as a view that is valid until `reset`. */
  seal(producer: ProducerSequence | null, codec: BatchCodec | null): Buffer {
    const { buf, pos } = this.#out;
    const plain = buf.subarray(BATCH_HEADER_BYTES, pos);
    const packed = codec === null ? plain : codec.compress(plain);
    // Store the records uncompressed if compression does not shrink them.
    const isPacked = packed.length < plain.length;
    const batch = isPacked
      ? Buffer.concat([buf.subarray(0, BATCH_HEADER_BYTES), packed])
      : buf.subarray(0, pos);
    const attributes = isPacked && codec !== null ? codec.id : 0;
    batch.fill(0, 0, PRODUCED_AT_BYTES);
    batch.writeInt32BE(batch.length - BatchField.leaderEpoch, BatchField.length);
    batch.writeInt8(MAGIC, BatchField.magic);
    batch.writeInt16BE(attributes, BatchField.attributes);
    batch.writeInt32BE(this.#count - 1, BatchField.lastOffsetDelta);
    writeInt64(batch, BatchField.baseTimestamp, this.#baseTimestamp);
    writeInt64(batch, BatchField.maxTimestamp, this.#maxTimestamp);
    batch.writeInt32BE(this.#count, BatchField.recordCount);
    setProducerSequence(batch, producer);
    return batch;
  }
}

/** Overwrites the producer fields of a batch and updates its CRC. */
export function setProducerSequence(batch: Buffer, producer: ProducerSequence | null): void {
  writeInt64(batch, BatchField.producerId, producer?.id ?? -1);
  batch.writeInt16BE(producer?.epoch ?? -1, BatchField.producerEpoch);
  batch.writeInt32BE(producer?.sequence ?? -1, BatchField.baseSequence);
  batch.writeUInt32BE(crc32c(batch, BatchField.attributes, batch.length), BatchField.crc);
}

const PRODUCED_AT_BYTES = BatchField.magic;
const NO_NAMES: readonly string[] = [];

/** Returns -1 for null or undefined. */
function lengthOf(input: BytesInput | null | undefined): number {
  if (input === null || input === undefined) {
    return -1;
  }
  return typeof input === "string" ? utf8Length(input) : input.length;
}

function headerBytes(
  headers: Readonly<Record<string, BytesInput | null>>,
  names: readonly string[],
): number {
  let bytes = 0;
  for (const name of names) {
    const nameLength = utf8Length(name);
    const valueLength = lengthOf(headers[name]);
    bytes += zigzagLength(nameLength) + nameLength;
    bytes += zigzagLength(valueLength) + Math.max(0, valueLength);
  }
  return bytes;
}

/** The caller has reserved the space. */
function writeField(
  out: ByteWriter,
  input: BytesInput | null | undefined,
  byteLength: number,
): void {
  out.zigzag(byteLength);
  if (typeof input === "string") {
    out.pos = writeUtf8(out.buf, out.pos, input);
  } else if (input !== null && input !== undefined) {
    out.bytes(input);
  }
}

export function zigzagLength(value: number): number {
  const coded = value < 0 ? -value * 2 - 1 : value * 2;
  let length = 1;
  for (let rest = coded; rest >= 128; rest = Math.floor(rest / 128)) {
    length++;
  }
  return length;
}
