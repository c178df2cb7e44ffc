import { type ConfigEntry, type EntryBatch, EntryType, type TermRun } from "@dt/raft";
import {
  RECORD_HEADER_BYTES,
  recordLength,
  recordTimestamp,
  recordType,
  storedBytes,
} from "@dt/raft/internal";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import type { IndexHint } from "../format/index-hint.ts";
import {
  encodeSegmentHeader,
  SALT_BYTES,
  SEGMENT_HEADER_BYTES,
  type SegmentHeader,
} from "../format/segment-header.ts";
import { SegmentIndex } from "./segment-index.ts";

const NAME_DIGITS = 20;
const NAME = /^\d{20}\.log$/;

export function segmentName(firstIndex: number): string {
  return `${String(firstIndex).padStart(NAME_DIGITS, "0")}.log`;
}

export function isSegmentName(name: string): boolean {
  return NAME.test(name);
}

/**
 * The metadata of one segment file: which entries it holds and where. Invariants:
 *
 * - `header.firstIndex <= nextIndex`.
 * - The record at `nextIndex - 1` ends at or before `endOffset`.
 * - The index and the term runs cover `header.firstIndex` to `nextIndex - 1`.
 */
export class Segment {
  readonly path: string;
  readonly header: SegmentHeader;
  /** The crc of the header, which seeds the frame checksums. */
  readonly seed: number;
  index = new SegmentIndex();
  termRuns: TermRun[] = [];
  /** The CONFIG entries, ascending. */
  configs: ConfigEntry[] = [];
  /** The highest entry timestamp, or 0 if there is none. Truncation does not lower it. */
  maxTimestampMs = 0;
  nextIndex: number;
  lastTerm: number;
  lastChain = 0;
  /** The number of the last flush, or 0. Not maintained for sealed segments. */
  lastFlush = 0;
  endOffset = SEGMENT_HEADER_BYTES;
  /** The index came from a hint and has not been checked against the records. */
  isHinted = false;
  /** The segment has a gap. It gets no hint, so that the next open finds the gap. */
  isCorrupt = false;
  /** Reads in flight. The file is not deleted or reused while there are any. */
  readers = 0;
  #onUnread: (() => void) | null = null;

  constructor(path: string, header: SegmentHeader, seed: number) {
    this.path = path;
    this.header = header;
    this.seed = seed;
    this.nextIndex = header.firstIndex;
    this.lastTerm = header.prevTerm;
    this.lastChain = header.prevChain;
  }

  get isEmpty(): boolean {
    return this.nextIndex === this.header.firstIndex;
  }

  /** Records entries that were appended at `offset`. */
  extend(batch: EntryBatch, offset: number): void {
    this.index.offer(batch, offset, this.maxTimestampMs);
    this.#append(batch, offset);
  }

  /** Like `extend`, but also indexes positions inside the batch. */
  extendFinely(batch: EntryBatch, offset: number): void {
    this.index.offerRecords(batch, offset, this.maxTimestampMs);
    this.#append(batch, offset);
  }

  /** Skips unreadable data, which may contain no entries. The entries from `nextIndex` on start at `offset`. */
  skipTo(nextIndex: number, lastChain: number, offset: number): void {
    const maxTimestampMs = nextIndex === this.nextIndex ? this.maxTimestampMs : Infinity;
    if (this.termRuns.length === 0 && nextIndex > this.nextIndex) {
      // Every entry needs a term. In a gap, it is a lower bound.
      this.termRuns.push({ firstIndex: this.nextIndex, term: Math.max(1, this.lastTerm) });
    }
    this.isCorrupt ||= nextIndex > this.nextIndex;
    this.index.add({ index: nextIndex, offset, prevChain: lastChain, maxTimestampMs });
    this.nextIndex = nextIndex;
    this.lastChain = lastChain;
    this.endOffset = offset;
  }

  /** Lets reads start after a gap that was found in an open log. */
  resumeAt(index: number, prevChain: number, offset: number): void {
    if (index < this.nextIndex && this.index.floor(index)?.index !== index) {
      const { maxTimestampMs } = this.index.after(index) ?? this;
      const points = [...this.index.points, { index, offset, prevChain, maxTimestampMs }];
      this.index = new SegmentIndex(points.toSorted((a, b) => a.index - b.index));
    }
  }

  /** Drops the entries from `index` on. `lastTerm` and `lastChain` belong to the preceding entry. */
  truncateFrom(index: number, lastTerm: number, lastChain: number): void {
    this.index.truncateFrom(index);
    this.termRuns = this.termRuns.filter((run) => run.firstIndex < index);
    this.configs = this.configs.filter((config) => config.index < index);
    this.nextIndex = index;
    this.lastTerm = lastTerm;
    this.lastChain = lastChain;
  }

  /** Returns the contents of the segment's index hint. */
  hint(): IndexHint {
    const { seed, nextIndex, endOffset, maxTimestampMs, termRuns, configs } = this;
    const { points } = this.index;
    return { seed, nextIndex, endOffset, maxTimestampMs, points, termRuns, configs };
  }

  /** Returns the term of an entry in this segment. */
  termAt(index: number): number {
    return this.termRuns.findLast((run) => run.firstIndex <= index)?.term ?? this.header.prevTerm;
  }

  /** Ends a read that incremented `readers`. */
  release(): void {
    this.readers--;
    if (this.readers === 0) {
      this.#onUnread?.();
    }
  }

  /** Resolves when no read is in flight. */
  whenUnread(): Promise<void> {
    return this.readers === 0
      ? Promise.resolve()
      : new Promise((resolve) => {
          this.#onUnread = resolve;
        });
  }

  #append(batch: EntryBatch, offset: number): void {
    if (this.termRuns.at(-1)?.term !== batch.term) {
      this.termRuns.push({ firstIndex: batch.firstIndex, term: batch.term });
    }
    this.#noteRecords(batch);
    this.nextIndex = batch.lastIndex + 1;
    this.lastTerm = batch.term;
    this.lastChain = batch.chain;
    this.endOffset = offset + batch.bytes.length;
  }

  #noteRecords(batch: EntryBatch): void {
    const { bytes, term } = batch;
    let { maxTimestampMs } = this;
    for (let at = 0, index = batch.firstIndex; at < bytes.length; index++) {
      const length = recordLength(bytes, at);
      const timestampMs = recordTimestamp(bytes, at);
      if (timestampMs > maxTimestampMs) {
        maxTimestampMs = timestampMs;
      }
      if (recordType(bytes, at) === EntryType.config) {
        const payload = Buffer.from(bytes.subarray(at + RECORD_HEADER_BYTES, at + length));
        this.configs.push({ index, term, payload });
      }
      at += storedBytes(length);
    }
    this.maxTimestampMs = maxTimestampMs;
  }
}

export type NewSegmentFields = Omit<SegmentHeader, "salt">;

/** Creates the metadata of a new segment and encodes its header block at the start of `into`. */
export function newSegment(directory: string, fields: NewSegmentFields, into: Buffer): Segment {
  const header: SegmentHeader = { ...fields, salt: randomBytes(SALT_BYTES) };
  const seed = encodeSegmentHeader(header, into, 0);
  return new Segment(join(directory, segmentName(header.firstIndex)), header, seed);
}
