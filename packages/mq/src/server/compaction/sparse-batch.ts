// Hot path: per compacted message.
import { promisify } from "node:util";
import * as zlib from "node:zlib";
import { ByteWriter } from "@dt/codec";
import { setProducerSequence, zigzagLength } from "../../batch/batch-writer.ts";
import { BATCH_HEADER_BYTES, BatchField, codecOf, MAGIC, writeInt64 } from "../../batch/layout.ts";
import type { StoredRecords } from "./stored-records.ts";

const GZIP = 1;
const ZSTD = 4;
const MAX_OFFSET_DELTA = 2 ** 31 - 2;
/** The difference of any two timestamps in a batch must be readable as a delta. */
const MAX_TIMESTAMP_DELTA = 2 ** 50;

/** Builds a batch from stored records, which keep their offsets and timestamps. */
export class SparseBatch {
  readonly baseOffset: number;
  readonly firstStampMs: number;
  stampMs = 0;
  endOffset = 0;
  /** The offset after the last tombstone, or 0. */
  tombstoneEnd = 0;
  readonly #out = new ByteWriter(4096);
  readonly #baseTimestamp: number;
  #maxTimestamp = 0;
  #count = 0;
  #term = 0;
  /** The highest codec id of the records' batches. */
  #codec = 0;

  /** `first` must be the first record that is added. */
  constructor(first: StoredRecords) {
    this.baseOffset = first.offset;
    this.firstStampMs = first.batch.firstStampMs;
    this.#baseTimestamp = Math.max(0, first.timestampMs);
    this.#out.pos = BATCH_HEADER_BYTES;
  }

  /** The size can exceed `maxBytes` by the growth of one record's deltas. */
  hasRoom({ offset, timestampMs, byteLength }: StoredRecords, maxBytes: number): boolean {
    return (
      this.#out.pos + byteLength <= maxBytes &&
      offset - this.baseOffset <= MAX_OFFSET_DELTA &&
      Math.abs(timestampMs - this.#baseTimestamp) <= MAX_TIMESTAMP_DELTA
    );
  }

  add({ batch, offset, timestampMs, content, isTombstone }: StoredRecords): void {
    const out = this.#out;
    const timestampDelta = timestampMs - this.#baseTimestamp;
    const offsetDelta = offset - this.baseOffset;
    out.zigzag(1 + zigzagLength(timestampDelta) + zigzagLength(offsetDelta) + content.length);
    out.u8(0);
    out.zigzag(timestampDelta);
    out.zigzag(offsetDelta);
    out.bytes(content);
    this.#count++;
    this.#maxTimestamp = Math.max(this.#maxTimestamp, timestampMs);
    this.#term = batch.term;
    this.#codec = Math.max(this.#codec, codecOf(batch.bytes, 0));
    this.stampMs = batch.stampMs;
    this.endOffset = offset + 1;
    if (isTombstone) {
      this.tombstoneEnd = offset + 1;
    }
  }

  /** Returns the uncompressed batch. */
  seal(): Buffer {
    return this.#withHeader(this.#out.buf.subarray(0, this.#out.pos), 0);
  }

  /** Compresses the batch if a producer did. Node.js cannot write Snappy or LZ4, and every client reads gzip. */
  async sealPacked(): Promise<Buffer> {
    if (this.#codec === 0) {
      return this.seal();
    }
    const plain = this.#out.buf.subarray(BATCH_HEADER_BYTES, this.#out.pos);
    const codec = this.#codec === ZSTD ? ZSTD : GZIP;
    const packed = await promisify<Buffer, Buffer>(codec === ZSTD ? zlib.zstdCompress : zlib.gzip)(
      plain,
    );
    return packed.length < plain.length
      ? this.#withHeader(Buffer.concat([Buffer.alloc(BATCH_HEADER_BYTES), packed]), codec)
      : this.seal();
  }

  #withHeader(batch: Buffer, codec: number): Buffer {
    writeInt64(batch, BatchField.baseOffset, this.baseOffset);
    batch.writeInt32BE(batch.length - BatchField.leaderEpoch, BatchField.length);
    batch.writeUInt32BE(this.#term, BatchField.leaderEpoch);
    batch.writeInt8(MAGIC, BatchField.magic);
    batch.writeInt16BE(codec, BatchField.attributes);
    batch.writeInt32BE(this.endOffset - 1 - this.baseOffset, BatchField.lastOffsetDelta);
    writeInt64(batch, BatchField.baseTimestamp, this.#baseTimestamp);
    writeInt64(batch, BatchField.maxTimestamp, this.#maxTimestamp);
    batch.writeInt32BE(this.#count, BatchField.recordCount);
    setProducerSequence(batch, null);
    return batch;
  }
}
