import {
  BATCH_HEADER_BYTES,
  BatchField,
  CODEC_BITS,
  readInt64,
  recordCount,
  writeInt64,
} from "../../batch/layout.ts";
import { NO_JOB_HEADERS, readJobHeaders, type JobHeaders } from "../../batch/job-headers.ts";
import { RecordCursor } from "../../batch/record-cursor.ts";
import type { FoundBatch } from "../../command/fetch.ts";
import { MqError } from "../../errors.ts";
import { RaftError } from "@dt/raft";
import { BatchCodecs } from "../../batch/compression.ts";
import type { PartitionReader } from "../fetch/partition-reader.ts";

const cursor = new RecordCursor();

/** A stored batch, indexed so that its messages can go to different workers. */
export class OpenBatch {
  readonly offset: number;
  /** The offset after its last message. */
  readonly endOffset: number;
  readonly #stored: Buffer;
  readonly #records: Buffer;
  /** The start of each record and the end of the last. Null if the batch can only be delivered whole. */
  readonly #starts: readonly number[] | null;

  constructor({ offset, bytes }: FoundBatch, codecs: BatchCodecs) {
    const count = recordCount(bytes, 0);
    this.offset = offset;
    this.endOffset = offset + count;
    this.#stored = bytes;
    this.#records = recordsOf(bytes, codecs);
    const starts = startsOf(this.#records);
    this.#starts = starts?.length === count + 1 ? starts : null;
  }

  has(offset: number): boolean {
    return offset >= this.offset && offset < this.endOffset;
  }

  /** Returns the job headers of a message. */
  headersOf(offset: number): JobHeaders {
    const at = offset - this.offset;
    if (this.#starts === null) {
      return NO_JOB_HEADERS;
    }
    cursor.reset(this.#records, this.#starts[at] as number, this.#starts[at + 1] as number);
    return cursor.next()
      ? readJobHeaders(cursor, readInt64(this.#stored, BatchField.baseTimestamp))
      : NO_JOB_HEADERS;
  }

  /** The approximate size of a message in a response. */
  byteLength(offset: number): number {
    const at = offset - this.offset;
    return this.#starts === null
      ? this.#stored.length
      : (this.#starts[at + 1] as number) - (this.#starts[at] as number);
  }

  /** Returns a batch with only these messages, for `readMessages`. A batch that cannot be decoded is returned whole. */
  pick(offsets: readonly number[]): Buffer {
    const starts = this.#starts;
    const parts =
      starts === null
        ? [this.#stored.subarray(BATCH_HEADER_BYTES)]
        : offsets.map((offset) => {
            const at = offset - this.offset;
            return this.#records.subarray(starts[at], starts[at + 1]);
          });
    const batch = Buffer.concat([this.#stored.subarray(0, BATCH_HEADER_BYTES), ...parts]);
    writeInt64(batch, BatchField.baseOffset, this.offset);
    batch.writeInt32BE(batch.length - BatchField.leaderEpoch, BatchField.length);
    if (starts !== null) {
      const attributes = batch.readUInt16BE(BatchField.attributes);
      batch.writeUInt16BE(attributes & ~CODEC_BITS, BatchField.attributes);
    }
    return batch;
  }
}

/** Returns an empty buffer if the codec is unsupported or the data is corrupt. */
function recordsOf(batch: Buffer, codecs: BatchCodecs): Buffer {
  const codec = batch.readUInt16BE(BatchField.attributes) & CODEC_BITS;
  const records = batch.subarray(BATCH_HEADER_BYTES);
  if (codec === 0) {
    return records;
  }
  try {
    return codecs.decompress(codec, records);
  } catch (error) {
    if (error instanceof MqError) {
      return Buffer.alloc(0);
    }
    throw error;
  }
}

function startsOf(records: Buffer): readonly number[] | null {
  const starts = [0];
  cursor.reset(records, 0, records.length);
  while (cursor.next()) {
    starts.push(cursor.nextAt);
  }
  return cursor.isTorn ? null : starts;
}

const READ_BYTES = 256 << 10;
const codecs = new BatchCodecs();

/** Finds the batch that contains an offset. It caches the last read, which usually contains the next message too. */
export class BatchFinder {
  readonly #reader: PartitionReader;
  #read: readonly FoundBatch[] = [];
  #open: OpenBatch | null = null;

  constructor(reader: PartitionReader) {
    this.#reader = reader;
  }

  /** Returns null if the message has been deleted in the meantime. */
  async find(offset: number): Promise<OpenBatch | null> {
    if (this.#open?.has(offset) === true) {
      return this.#open;
    }
    let found = this.#read.find((batch) => holds(batch, offset));
    if (found === undefined) {
      this.#read = await this.#readFrom(offset);
      found = this.#read.find((batch) => holds(batch, offset));
    }
    this.#open = found === undefined ? null : new OpenBatch(found, codecs);
    return this.#open;
  }

  /** Releases the cached batches. */
  clear(): void {
    this.#read = [];
    this.#open = null;
  }

  async #readFrom(offset: number): Promise<readonly FoundBatch[]> {
    try {
      return (await this.#reader.read(offset, READ_BYTES)).batches;
    } catch (error) {
      const isGone = offset < this.#reader.startOffset;
      if (isGone && error instanceof RaftError && error.code === "DT_RAFT_COMPACTED") {
        return [];
      }
      throw error;
    }
  }
}

function holds({ offset: first, bytes }: FoundBatch, offset: number): boolean {
  return first <= offset && offset < first + recordCount(bytes, 0);
}
