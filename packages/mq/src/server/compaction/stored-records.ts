// Hot path: per compacted message.
import { BatchField, codecOf, readInt64, recordCount } from "../../batch/layout.ts";
import { RecordCursor } from "../../batch/record-cursor.ts";
import { SLICE_BYTES } from "../../batch/slices.ts";
import type { FoundBatch } from "../../command/fetch.ts";
import { MqError } from "../../errors.ts";
import { pace } from "../resources.ts";
import { unpack } from "../unpack.ts";

/** The work for one record apart from its bytes, in the unit of `pace`. */
const RECORD_COST = 512;

/** A producer's batch or a chunk. Its records were first appended between the two times. */
export interface StampedBatch extends FoundBatch {
  readonly firstStampMs: number;
  readonly stampMs: number;
}

/** Iterates over a range of offsets in a stored batch, which may have gaps. The fields describe the current record. */
export class StoredRecords {
  readonly batch: StampedBatch;
  offset = -1;
  timestampMs = 0;
  readonly #cursor = new RecordCursor();
  readonly #fromOffset: number;
  readonly #endOffset: number;
  readonly #baseTimestamp: number;
  /** Earlier versions did not validate the offset deltas of compressed batches, so only those of chunks are used. */
  readonly #hasGaps: boolean;
  #start = 0;
  #credit = 0;

  private constructor(batch: StampedBatch, records: Buffer, fromOffset: number, endOffset: number) {
    this.batch = batch;
    this.offset = batch.offset - 1;
    this.#fromOffset = fromOffset;
    this.#endOffset = Math.min(endOffset, endOffsetOf(batch));
    this.#baseTimestamp = readInt64(batch.bytes, BatchField.baseTimestamp);
    this.#hasGaps = batch.offset + recordCount(batch.bytes, 0) < endOffsetOf(batch);
    this.#cursor.reset(records, 0, records.length);
  }

  /**
   * Yields the same iterator for each slice of work, with pauses for other requests. Call `next` until it returns false.
   * Both throw DT_MQ_BATCH_MALFORMED for a batch that cannot be read.
   */
  static async *of(
    batch: StampedBatch,
    fromOffset: number,
    endOffset: number = Infinity,
  ): AsyncGenerator<StoredRecords> {
    const unpacked = await unpack(batch.bytes);
    if (typeof unpacked === "string") {
      throw unreadable(batch);
    }
    try {
      const records = new StoredRecords(batch, unpacked.records, fromOffset, endOffset);
      const cost = unpacked.records.length + (recordCount(batch.bytes, 0) + 4) * RECORD_COST;
      while (records.offset + 1 < records.#endOffset) {
        await pace(Math.min(cost, SLICE_BYTES));
        records.#credit = SLICE_BYTES;
        yield records;
      }
    } finally {
      unpacked.release();
    }
  }

  next(): boolean {
    const cursor = this.#cursor;
    while (this.#credit > 0 && this.offset + 1 < this.#endOffset) {
      this.#start = cursor.nextAt;
      if (!cursor.next()) {
        throw unreadable(this.batch);
      }
      this.#credit -= this.byteLength + RECORD_COST;
      this.offset = this.#hasGaps ? this.batch.offset + cursor.offsetDelta : this.offset + 1;
      this.timestampMs = this.#baseTimestamp + cursor.timestampDelta;
      if (this.offset >= this.#fromOffset && this.offset < this.#endOffset) {
        return true;
      }
    }
    return false;
  }

  get byteLength(): number {
    return this.#cursor.nextAt - this.#start;
  }

  get key(): Buffer | null {
    const { buf, keyStart, keyEnd } = this.#cursor;
    return keyStart < 0 ? null : buf.subarray(keyStart, keyEnd);
  }

  get isTombstone(): boolean {
    return this.#cursor.valueStart < 0 && this.#cursor.keyStart >= 0;
  }

  /** The encoded key, value and headers, which follow the length, the attributes and the two deltas. */
  get content(): Buffer {
    const { buf, nextAt } = this.#cursor;
    const deltasAt = afterVarint(buf, this.#start) + 1;
    return buf.subarray(afterVarint(buf, afterVarint(buf, deltasAt)), nextAt);
  }
}

export function endOffsetOf({ offset, bytes }: FoundBatch): number {
  return offset + bytes.readInt32BE(BatchField.lastOffsetDelta) + 1;
}

function afterVarint(buf: Buffer, start: number): number {
  let at = start;
  while ((buf[at] as number) >= 128) {
    at++;
  }
  return at + 1;
}

function unreadable(batch: FoundBatch): MqError {
  const offsets = `offsets ${batch.offset} to ${endOffsetOf(batch) - 1}`;
  const reason = `this node cannot read the stored batch at ${offsets} (codec ${codecOf(batch.bytes, 0)})`;
  return new MqError({ code: "DT_MQ_BATCH_MALFORMED", reason });
}
