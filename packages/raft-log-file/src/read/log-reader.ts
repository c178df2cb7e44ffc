import type { EntryBatch } from "@dt/raft";
import {
  recordHeaderCrc,
  recordTerm,
  scanRecords,
  recordLength,
  recordTimestamp,
  storedBytes,
  isUnreadable,
  BatchMemory,
} from "@dt/raft/internal";
import { readInto } from "../fs/file-io.ts";
import { LogError } from "../log-error.ts";
import { corrupt, reindex } from "../recover/recover-segment.ts";
import type { TailPiece } from "../append/segment-tail.ts";
import type { Segment } from "../segment/segment.ts";
import type { IndexPoint } from "../segment/segment-index.ts";
import type { SegmentList } from "../segment/segment-list.ts";
import type { FileCache } from "./file-cache.ts";
import { locate, pack } from "./record-walk.ts";
import { SalvagedFile } from "../fs/salvaged-file.ts";

/**
 * The most that one `read` loads, except for a single larger record. Verifying more would block the
 * event loop for milliseconds.
 */
const MAX_READ_BYTES = 4 << 20;

export type TailOf = (segment: Segment, from: number, to: number) => readonly TailPiece[];

/** Reads stored entries. All returned data has passed the chain and checksum verification. */
export class LogReader {
  readonly #segments: SegmentList;
  readonly #files: FileCache;
  readonly #onDamaged: (segment: Segment) => void;
  readonly #tailOf: TailOf;

  /**
   * `onDamaged` is called when a segment is found to be corrupt. `tailOf` returns the parts of a
   * segment that are not in its file yet.
   */
  constructor(
    segments: SegmentList,
    files: FileCache,
    onDamaged: (segment: Segment) => void = () => {},
    tailOf: TailOf = () => [],
  ) {
    this.#segments = segments;
    this.#files = files;
    this.#onDamaged = onDamaged;
    this.#tailOf = tailOf;
  }

  /** Waits for a read slot. Throws DT_LOG_NOT_FOUND, DT_LOG_COMPACTED, DT_LOG_CORRUPT or DT_LOG_IO. */
  read(firstIndex: number, lastIndex: number, maxBytes: number): Promise<EntryBatch[]> {
    return this.#files.readLimit.run(() => this.#readNow(firstIndex, lastIndex, maxBytes));
  }

  async #readNow(firstIndex: number, lastIndex: number, maxBytes: number): Promise<EntryBatch[]> {
    if (firstIndex > lastIndex || lastIndex >= this.#segments.nextIndex) {
      throw this.#notFound(this.#isCompacted(firstIndex) ? firstIndex : lastIndex);
    }
    const batches: EntryBatch[] = [];
    let left = Math.min(maxBytes, MAX_READ_BYTES);
    for (let index = firstIndex; index <= lastIndex;) {
      const segment = this.#holding(index);
      const lastHere = Math.min(lastIndex, segment.nextIndex - 1);
      for (const batch of await this.#readSafely(segment, index, lastHere, left)) {
        if (batches.length > 0 && batch.bytes.length > left) {
          return batches;
        }
        batches.push(batch);
        left -= batch.bytes.length;
        index = batch.lastIndex + 1;
      }
      if (left <= 0 || index <= lastHere) {
        return batches;
      }
    }
    return batches;
  }

  /** Returns the term and chain of a stored entry. It bypasses the read limit, because writes wait for it. */
  async termAndChain(index: number): Promise<{ readonly term: number; readonly chain: number }> {
    const [batch] = await this.#readNow(index, index, 0);
    if (batch === undefined) {
      throw this.#notFound(index);
    }
    return { term: recordTerm(batch.bytes, 0), chain: recordHeaderCrc(batch.bytes, 0) };
  }

  /** Reads from one segment, and rebuilds its index if the hint was wrong. */
  async #readSafely(
    segment: Segment,
    firstIndex: number,
    lastIndex: number,
    maxBytes: number,
  ): Promise<EntryBatch[]> {
    segment.readers++;
    try {
      let batches = await this.#readSegment(segment, firstIndex, lastIndex, maxBytes);
      if (batches === null && segment.isHinted) {
        await this.#files.with(segment.path, (file) => reindex(file, segment));
        batches = await this.#readSegment(segment, firstIndex, lastIndex, maxBytes);
      }
      if (batches !== null) {
        return batches;
      }
    } catch (error) {
      throw this.#failure(segment, firstIndex, error);
    } finally {
      segment.release();
    }
    const offset = segment.index.floor(firstIndex)?.offset ?? 0;
    const reason = "a record at or after this offset failed verification";
    throw this.#failure(segment, firstIndex, corrupt(segment.path, offset, firstIndex, reason));
  }

  /** Returns null if the data fails verification. */
  async #readSegment(
    segment: Segment,
    firstIndex: number,
    lastIndex: number,
    maxBytes: number,
  ): Promise<EntryBatch[] | null> {
    const point = segment.index.floor(firstIndex);
    if (point === undefined) {
      return null;
    }
    const { buf, memory, error } = await this.#load(
      segment,
      point,
      firstIndex,
      lastIndex,
      maxBytes,
    );
    const found = locate(buf, point, firstIndex);
    if (found !== null) {
      const end = pack(buf, found.at, lastIndex - firstIndex + 1, maxBytes);
      const run = scanRecords(buf, found.at, end, firstIndex - 1, 0, found.prevChain, memory);
      if (run.fault === null && run.batches.length > 0) {
        return run.batches;
      }
    }
    if (error !== undefined) {
      throw error;
    }
    return null;
  }

  /** Loads the data from an index point to the end of the requested range, including the whole first entry. */
  #load(
    segment: Segment,
    point: IndexPoint,
    firstIndex: number,
    lastIndex: number,
    maxBytes: number,
  ): Promise<{
    readonly buf: Buffer;
    readonly memory?: BatchMemory;
    readonly error?: Error | undefined;
  }> {
    const { index, endOffset } = segment;
    const firstEnd = index.after(firstIndex)?.offset ?? endOffset;
    const lastEnd = index.after(lastIndex)?.offset ?? endOffset;
    const bytes = Math.min(lastEnd, firstEnd + maxBytes) - point.offset;
    // Copy the tail buffer before reading the file. Anything written in the meantime is identical.
    const pieces = this.#tailOf(segment, point.offset, point.offset + bytes);
    const [first] = pieces;
    if (first !== undefined && first.position === point.offset && first.bytes.length === bytes) {
      return Promise.resolve({ buf: first.bytes });
    }
    return this.#files.with(segment.path, async (stored) => {
      const file = new SalvagedFile(stored);
      const memory = BatchMemory.take(bytes);
      const { buf } = memory;
      let end = await readInto(file, buf, 0, bytes, point.offset);
      for (const piece of pieces) {
        buf.set(piece.bytes, piece.position - point.offset);
        end = Math.max(end, piece.position - point.offset + piece.bytes.length);
      }
      return { buf: buf.subarray(0, end), memory, error: file.loss?.error };
    });
  }

  #holding(index: number): Segment {
    const segment = this.#segments.holding(index);
    if (segment === undefined) {
      throw this.#notFound(index);
    }
    return segment;
  }

  /** A truncation may have removed the entries during the read. */
  #failure(segment: Segment, index: number, error: unknown): LogError {
    if (this.#segments.holding(index) !== segment) {
      return this.#notFound(index);
    }
    if (error instanceof LogError ? error.code === "DT_LOG_CORRUPT" : isUnreadable(error)) {
      this.#onDamaged(segment);
    }
    return error instanceof LogError
      ? error
      : new LogError(
          { code: "DT_LOG_IO", file: segment.path, operation: "read", index },
          { cause: error },
        );
  }

  #isCompacted(index: number): boolean {
    return index > 0 && index < this.#segments.firstIndex;
  }

  #notFound(wantedIndex: number): LogError {
    const { firstIndex, nextIndex } = this.#segments;
    if (this.#isCompacted(wantedIndex)) {
      return new LogError({ code: "DT_LOG_COMPACTED", wantedIndex, firstIndex });
    }
    return new LogError({
      code: "DT_LOG_NOT_FOUND",
      wantedIndex,
      firstIndex,
      lastIndex: nextIndex - 1,
    });
  }
}

const STEP_BYTES = 256 << 10;

/**
 * Returns the first readable index with a timestamp at or after `timestampMs`, or the index after the last
 * entry if there is none. Uses the segment indexes to find a starting point and scans from there.
 */
export async function firstIndexAtOrAfter(
  segments: SegmentList,
  reader: LogReader,
  timestampMs: number,
): Promise<number> {
  for (const segment of segments.all) {
    const point = segment.index.beforeTime(timestampMs);
    if (point === undefined || segment.isEmpty || segment.maxTimestampMs < timestampMs) {
      continue;
    }
    const { nextIndex } = segment;
    for (let index = point.index; index < nextIndex;) {
      // Compaction may have advanced the first index in the meantime.
      const from = Math.max(index, segments.firstIndex);
      if (from >= nextIndex) {
        break;
      }
      for (const batch of await reader.read(from, nextIndex - 1, STEP_BYTES)) {
        const found = indexIn(batch, timestampMs);
        if (found > 0) {
          return found;
        }
        index = batch.lastIndex + 1;
      }
    }
  }
  return segments.nextIndex;
}

/** Returns the index of the first entry at or after the timestamp, or 0. */
function indexIn(batch: EntryBatch, timestampMs: number): number {
  let index = batch.firstIndex;
  for (let at = 0; at < batch.bytes.length; index++) {
    if (recordTimestamp(batch.bytes, at) >= timestampMs) {
      return index;
    }
    at += storedBytes(recordLength(batch.bytes, at));
  }
  return 0;
}
