import { crc32 } from "node:zlib";
import {
  BATCH_HEADER_BYTES,
  BatchField,
  CODEC_BITS,
  MAX_UNPACKED_BYTES,
  readInt64,
  recordCount,
  writeInt64,
} from "../../../batch/layout.ts";
import {
  NO_JOB_HEADERS,
  readDueMs,
  readJobHeaders,
  readJobId,
  type JobHeaders,
} from "../../../batch/job-headers.ts";
import { RecordCursor } from "../../../batch/record-cursor.ts";
import { walkRecords } from "../../../batch/walk-records.ts";
import type { FoundBatch } from "../../../command/fetch.ts";
import type { StampedBatch } from "../../compaction/stored-records.ts";
import { RaftError } from "@dt/raft";
import { memoryBudget } from "@dt/rpc/internal";
import type { PartitionReader } from "../../fetch/partition-reader.ts";
import { reserve, runPaced } from "../../resources.ts";
import { unpack, type Unpacked } from "../../unpack.ts";
import { NO_KEY } from "../plan/job-lanes.ts";

const cursor = new RecordCursor();
const MIN_RECORD_BYTES = 7;
/** Messages of a larger total size are sent in their compressed batch, because they might not fit into a response. */
const MAX_PICKED_BYTES = 4 << 20;
const UNREADABLE: Unpacked = { records: Buffer.alloc(0), release: () => {} };

/** A stored batch, indexed so that its messages can go to different workers. */
export class OpenBatch {
  /** The offset of its first message. */
  readonly offset: number;
  /** The offset after its last message. */
  readonly endOffset: number;
  /** When the leader appended the batch. */
  readonly stampMs: number;
  /** The offset that the records are relative to. */
  readonly #baseOffset: number;
  /** In a copy, only the header. */
  readonly #stored: Buffer;
  readonly #records: Buffer;
  /** The start of each record and the end of the last. Null if the batch can only be delivered whole. */
  readonly #starts: Uint32Array | null;
  /** The bytes that were processed to open the batch. */
  readonly cost: number;
  /** Returns the batch's memory to the budget. */
  readonly release: () => void;

  static async open(found: StampedBatch): Promise<OpenBatch> {
    const result = await unpack(found.bytes);
    const unpacked = typeof result === "string" ? UNREADABLE : result;
    const { records } = unpacked;
    const count = recordCount(found.bytes, 0);
    if (count * MIN_RECORD_BYTES > records.length) {
      const cost = result === "DT_MQ_BATCH_TOO_LARGE" ? MAX_UNPACKED_BYTES : records.length;
      return new OpenBatch(found, unpacked, null, cost);
    }
    const starts = new Uint32Array(count + 1);
    const walk = walkRecords(records, count, ({ nextAt }, at) => void (starts[at + 1] = nextAt));
    const isValid = (await runPaced(walk, records.length)) === null;
    return new OpenBatch(found, unpacked, isValid ? starts : null, records.length);
  }

  private constructor(
    { offset, bytes, stampMs }: Pick<StampedBatch, "offset" | "bytes" | "stampMs">,
    { records, release }: Unpacked,
    starts: Uint32Array | null,
    cost: number,
    firstOffset: number = offset,
  ) {
    this.offset = firstOffset;
    this.endOffset = firstOffset + (starts === null ? recordCount(bytes, 0) : starts.length - 1);
    this.stampMs = stampMs;
    this.#baseOffset = offset;
    this.#stored = bytes;
    this.#records = records;
    this.#starts = starts;
    this.cost = Math.max(cost, bytes.length);
    const indexBytes = starts?.byteLength ?? 0;
    memoryBudget.charge("decompression", indexBytes);
    this.release = () => {
      memoryBudget.release("decompression", indexBytes);
      // The shared cursor would retain the records.
      cursor.reset(UNREADABLE.records, 0, 0);
      release();
    };
  }

  has(offset: number): boolean {
    return offset >= this.offset && offset < this.endOffset;
  }

  /** Copies the messages of [from, endOffset) that fit into `maxBytes`. Returns null if the first one does not. */
  copy(from: number, endOffset: number, maxBytes: number): OpenBatch | null {
    const all = this.#starts?.subarray(from - this.offset, endOffset - this.offset + 1);
    const start = all?.[0] ?? 0;
    const count = all?.findLastIndex((end) => end - start <= maxBytes) ?? 0;
    if (all === undefined || count < 1) {
      return null;
    }
    const starts = all.subarray(0, count + 1).map((each) => each - start);
    const header = this.#stored.subarray(0, BATCH_HEADER_BYTES);
    const both = Buffer.concat([header, this.#records.subarray(start, all[count])]);
    return new OpenBatch(
      {
        offset: this.#baseOffset,
        bytes: both.subarray(0, BATCH_HEADER_BYTES),
        stampMs: this.stampMs,
      },
      { ...UNREADABLE, records: both.subarray(BATCH_HEADER_BYTES) },
      starts,
      both.length,
      from,
    );
  }

  /** Returns the job headers of a message. */
  headersOf(offset: number): JobHeaders {
    return this.#seek(offset)
      ? readJobHeaders(cursor, readInt64(this.#stored, BatchField.baseTimestamp))
      : NO_JOB_HEADERS;
  }

  /** Cheaper than `headersOf`. */
  dueMsOf(offset: number): number {
    return this.#seek(offset) ? readDueMs(cursor) : 0;
  }

  /** Returns a view of a message's id, or null if it has none. */
  idOf(offset: number): Buffer | null {
    return this.#seek(offset) ? readJobId(cursor) : null;
  }

  /** Returns a checksum of a message's key, or `NO_KEY`. */
  keyOf(offset: number): number {
    return this.#seek(offset) && cursor.keyStart >= 0
      ? crc32(cursor.buf.subarray(cursor.keyStart, cursor.keyEnd)) | 0 || 1
      : NO_KEY;
  }

  #seek(offset: number): boolean {
    const at = offset - this.offset;
    if (this.#starts === null) {
      return false;
    }
    cursor.reset(this.#records, this.#starts[at] as number, this.#starts[at + 1] as number);
    return cursor.next();
  }

  /** The approximate size of a message in a response. */
  byteLength(offset: number): number {
    const at = offset - this.offset;
    return this.#starts === null
      ? this.#stored.length
      : (this.#starts[at + 1] as number) - (this.#starts[at] as number);
  }

  /** Returns a batch with only these messages, for `MessageReader`. A batch that cannot be decoded is returned whole. */
  pick(offsets: readonly number[]): Buffer {
    const bytes = offsets.reduce((sum, offset) => sum + this.byteLength(offset), 0);
    const starts = bytes > Math.max(MAX_PICKED_BYTES, this.#stored.length) ? null : this.#starts;
    const parts =
      starts === null
        ? [this.#stored.subarray(BATCH_HEADER_BYTES)]
        : offsets.map((offset) => {
            const at = offset - this.offset;
            return this.#records.subarray(starts[at], starts[at + 1]);
          });
    const batch = Buffer.concat([this.#stored.subarray(0, BATCH_HEADER_BYTES), ...parts]);
    writeInt64(batch, BatchField.baseOffset, this.#baseOffset);
    batch.writeInt32BE(batch.length - BatchField.leaderEpoch, BatchField.length);
    if (starts !== null) {
      const attributes = batch.readUInt16BE(BatchField.attributes);
      batch.writeUInt16BE(attributes & ~CODEC_BITS, BatchField.attributes);
    }
    return batch;
  }
}

const READ_BYTES = 256 << 10;
/** A finder that is not used for this long releases its batches. */
export const KEPT_MS = 1000;

interface CachedRead {
  readonly batches: readonly StampedBatch[];
  readonly heldBytes: number;
}

/** Finds the batch that contains an offset. It caches the last reads, which usually contain the next message too. */
export class BatchFinder {
  readonly #reader: PartitionReader;
  readonly #maxReads: number;
  /** The most recently used one is last. */
  readonly #reads: CachedRead[] = [];
  #open: OpenBatch | null = null;
  #timer: NodeJS.Timeout | null = null;

  /** `maxReads` is the number of positions in the log between which the caller may alternate. */
  constructor(reader: PartitionReader, maxReads: number = 1) {
    this.#reader = reader;
    this.#maxReads = maxReads;
  }

  /** Returns null if the message has been deleted in the meantime. */
  async find(offset: number): Promise<OpenBatch | null> {
    if (this.#open?.has(offset) === true) {
      this.#timer?.refresh();
      return this.#open;
    }
    this.#close();
    try {
      const at = this.#reads.findLastIndex(({ batches }) => batchOf(batches, offset) !== undefined);
      if (at < 0) {
        this.#keep(this.#maxReads - 1);
      }
      // A used read moves to the end, because `#keep` drops the first ones.
      const [cached] = at < 0 ? [] : this.#reads.splice(at, 1);
      const read = cached ?? (await this.#readFrom(offset));
      this.#reads.push(read);
      const found = batchOf(read.batches, offset);
      this.#open = found === undefined ? null : await OpenBatch.open(found);
      return this.#open;
    } finally {
      this.#timer = setTimeout(() => this.clear(), KEPT_MS).unref();
    }
  }

  /** Returns the batch of this offset if it is the open one, or else null. */
  peek(offset: number): OpenBatch | null {
    return this.#open?.has(offset) === true ? this.#open : null;
  }

  /** Whether the last read has the batch of this offset, with at most `maxBytes`. */
  isSmall(offset: number, maxBytes: number): boolean {
    const found = batchOf(this.#reads.at(-1)?.batches ?? [], offset);
    return found !== undefined && found.bytes.length <= maxBytes;
  }

  /** Releases the cached batches. */
  clear(): void {
    this.#close();
    this.#keep(0);
  }

  #keep(count: number): void {
    while (this.#reads.length > count) {
      memoryBudget.release("responses", (this.#reads.shift() as CachedRead).heldBytes);
    }
  }

  #close(): void {
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
    this.#open?.release();
    this.#open = null;
  }

  async #readFrom(offset: number): Promise<CachedRead> {
    using _memory = await reserve(READ_BYTES);
    try {
      const { batches, heldBytes } = await this.#reader.read(offset, READ_BYTES);
      memoryBudget.charge("responses", heldBytes);
      return { batches, heldBytes };
    } catch (error) {
      const isGone = offset < this.#reader.startOffset;
      if (isGone && error instanceof RaftError && error.code === "DT_RAFT_COMPACTED") {
        return { batches: [], heldBytes: 0 };
      }
      throw error;
    }
  }
}

/** A binary search, because one read can return thousands of small batches. */
function batchOf(batches: readonly StampedBatch[], offset: number): StampedBatch | undefined {
  let low = 0;
  for (let high = batches.length; high - low > 1;) {
    const middle = (low + high) >>> 1;
    if ((batches[middle] as FoundBatch).offset <= offset) {
      low = middle;
    } else {
      high = middle;
    }
  }
  const batch = batches[low];
  return batch && batch.offset <= offset && offset < batch.offset + recordCount(batch.bytes, 0)
    ? batch
    : undefined;
}
