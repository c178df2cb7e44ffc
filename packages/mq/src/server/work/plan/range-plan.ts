import { offsetsOf, packRange, type DelayedRange } from "../../../partition/delayed-range.ts";
import type { OffsetIndex } from "../../../partition/offset-index.ts";
import type { WorkQueue } from "../../../partition/work-queues.ts";

/** These limits bound the cost of reading a range again. */
const MAX_RANGE_JOBS = 512;
const MAX_RANGE_BYTES = 1 << 20;

interface ChangedRange {
  /** Ascending. */
  readonly offsets: number[];
  dueMs: number;
}

/** The pending changes to a queue's ranges of delayed jobs. */
export class RangePlan {
  readonly stored: ReadonlyMap<number, DelayedRange>;
  readonly #marks: OffsetIndex | null;
  readonly #changed = new Map<number, ChangedRange>();
  #lastId: number;
  /** The last range accepts offsets before this one. Null until it is needed. */
  #endOffset: number | null = null;
  /** The stored range that was decoded last. Consecutive lookups usually need the same one. */
  #decoded: { id: number; range: DelayedRange; offsets: readonly number[] } | null = null;

  constructor({ ranges, lastRangeId }: WorkQueue, marks: OffsetIndex | null) {
    this.stored = ranges;
    this.#marks = marks;
    this.#lastId = lastRangeId;
  }

  /** The number of changed ranges. */
  get size(): number {
    return this.#changed.size;
  }

  /** The earliest due time of the changed ranges. */
  get dueMs(): number {
    return Math.min(...Array.from(this.#changed.values(), ({ dueMs }) => dueMs));
  }

  readonly find = (id: number): { readonly dueMs: number } | null =>
    this.#changed.get(id) ?? this.stored.get(id) ?? null;

  offsetsOf(id: number): readonly number[] {
    const changed = this.#changed.get(id);
    const range = this.stored.get(id);
    if (changed !== undefined || range === undefined) {
      return changed?.offsets ?? [];
    }
    if (this.#decoded?.range !== range) {
      this.#decoded = { id, range, offsets: offsetsOf(range) };
    }
    return this.#decoded.offsets;
  }

  /** Returns the id of the range that contains a job, or null. */
  idOf(offset: number): number | null {
    if (this.#decoded !== null && this.offsetsOf(this.#decoded.id).includes(offset)) {
      return this.#decoded.id;
    }
    for (const [id, { offsets }] of this.#changed) {
      if (offsets.includes(offset)) {
        return id;
      }
    }
    for (const [id, { firstOffset, lastOffset }] of this.stored) {
      if (firstOffset <= offset && offset <= lastOffset && this.offsetsOf(id).includes(offset)) {
        return id;
      }
    }
    return null;
  }

  /** Returns the offsets that are in no range, ascending. */
  without(offsets: readonly number[]): number[] {
    const left = new Set(offsets.toSorted((a, b) => a - b));
    const [low, high] = [Math.min(...offsets), Math.max(...offsets)];
    const ids = new Set(this.#changed.keys());
    for (const [id, { firstOffset, lastOffset }] of this.stored) {
      if (
        firstOffset <= high &&
        low <= lastOffset &&
        offsets.some((offset) => firstOffset <= offset && offset <= lastOffset)
      ) {
        ids.add(id);
      }
    }
    ids.forEach((id) => this.offsetsOf(id).forEach((offset) => left.delete(offset)));
    return [...left];
  }

  /** Adds a job to the last range, or starts a new one. */
  add(offset: number, dueMs: number): void {
    const id = this.#lastId;
    const last = this.#changed.get(id) ?? {
      offsets: [...this.offsetsOf(id)],
      dueMs: this.find(id)?.dueMs ?? Infinity,
    };
    const { offsets } = last;
    if (
      offsets.length < MAX_RANGE_JOBS &&
      offset > (offsets.at(-1) ?? Infinity) &&
      offset < (this.#endOffset ??= this.#endAfter(offsets[0] as number))
    ) {
      offsets.push(offset);
      last.dueMs = Math.min(last.dueMs, dueMs);
      this.#changed.set(id, last);
    } else {
      this.#endOffset = null;
      this.set(++this.#lastId, [offset], dueMs);
    }
  }

  set(id: number, offsets: number[], dueMs: number): void {
    this.#changed.set(id, { offsets, dueMs: offsets.length === 0 ? Infinity : dueMs });
  }

  /** The range keeps its due time, which is corrected when the range is read. */
  remove(offset: number): void {
    const id = this.idOf(offset);
    if (id !== null) {
      const offsets = this.offsetsOf(id).filter((other) => other !== offset);
      this.set(id, offsets, this.find(id)?.dueMs ?? 0);
    }
  }

  forEachChanged(visit: (offset: number) => void): void {
    this.#changed.forEach(({ offsets }) => offsets.forEach(visit));
  }

  changes(): Map<number, DelayedRange | null> {
    const changes = new Map<number, DelayedRange | null>();
    this.#changed.forEach(({ offsets, dueMs }, id) => changes.set(id, packRange(offsets, dueMs)));
    return changes;
  }

  #endAfter(offset: number): number {
    const endBytes = (this.#marks?.atOffset(offset)?.bytes ?? 0) + MAX_RANGE_BYTES;
    return this.#marks?.all.find(({ bytes }) => bytes >= endBytes)?.offset ?? Infinity;
  }
}
