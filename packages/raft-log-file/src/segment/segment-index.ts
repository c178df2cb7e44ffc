import { bisect } from "@dt/codec/internal";
import type { EntryBatch } from "@dt/raft";
import { recordHeaderCrc, recordLength, recordTimestamp, storedBytes } from "@dt/raft/internal";

/** The position of an entry's record in a segment. */
export interface IndexPoint {
  readonly index: number;
  readonly offset: number;
  /** The chain of the entry before `index`. */
  readonly prevChain: number;
  /** The highest timestamp of the segment's entries before `index`, or 0 if there are none. */
  readonly maxTimestampMs: number;
}

/** The distance between index points, which bounds what a read must skip. */
const POINT_INTERVAL_BYTES = 32 << 10;

/** The sparse index of one segment, in ascending order. The first point is the segment's first entry. */
export class SegmentIndex {
  #points: IndexPoint[];
  /** The offset from which the next point is added. */
  #dueOffset = 0;

  constructor(points: readonly IndexPoint[] = []) {
    this.#points = [...points];
    this.#noteLast();
  }

  get points(): readonly IndexPoint[] {
    return this.#points;
  }

  add(point: IndexPoint): void {
    this.#points.push(point);
    this.#noteLast();
  }

  /** Adds a point for the start of a batch if one is due. */
  offer(batch: EntryBatch, offset: number, maxTimestampMs: number): void {
    if (offset >= this.#dueOffset) {
      const { firstIndex: index, prevChain } = batch;
      this.add({ index, offset, prevChain, maxTimestampMs });
    }
  }

  /** Like `offer`, but also for the records inside the batch. */
  offerRecords(batch: EntryBatch, offset: number, before: number): void {
    const { bytes } = batch;
    let { firstIndex: index, prevChain } = batch;
    let maxTimestampMs = before;
    for (let at = 0; at < bytes.length; index++) {
      if (offset + at >= this.#dueOffset) {
        this.add({ index, offset: offset + at, prevChain, maxTimestampMs });
      }
      prevChain = recordHeaderCrc(bytes, at);
      maxTimestampMs = Math.max(maxTimestampMs, recordTimestamp(bytes, at));
      at += storedBytes(recordLength(bytes, at));
    }
  }

  /** Returns the last point that is preceded only by older entries, or else the first point. */
  beforeTime(timestampMs: number): IndexPoint | undefined {
    return this.#points.findLast((point) => point.maxTimestampMs < timestampMs) ?? this.#points[0];
  }

  /** Returns the last point at or before `index`, if any. */
  floor(index: number): IndexPoint | undefined {
    return this.#points[this.#countUpTo(index) - 1];
  }

  /** Returns the first point after `index`, if any. */
  after(index: number): IndexPoint | undefined {
    return this.#points[this.#countUpTo(index)];
  }

  /** Drops the points at and above `index`. */
  truncateFrom(index: number): void {
    this.#points = this.#points.slice(0, this.#countUpTo(index - 1));
    this.#noteLast();
  }

  #noteLast(): void {
    const last = this.#points.at(-1);
    this.#dueOffset = last === undefined ? 0 : last.offset + POINT_INTERVAL_BYTES;
  }

  #countUpTo(index: number): number {
    return bisect(0, this.#points.length, (at) => (this.#points[at] as IndexPoint).index <= index);
  }
}
