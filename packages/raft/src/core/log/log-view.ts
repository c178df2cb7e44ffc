// Hot path: per batch. No closures, no promises.
import { type EntryBatch, recordOffset, sliceBatch } from "../../entry/entry-batch.ts";
import { recordLength, recordTimestamp, storedBytes } from "../../entry/record.ts";
import { invariant } from "../invariant.ts";
import type { LogBase } from "./log-state.ts";
import type { TermRuns } from "./term-runs.ts";

/** The minimum number of dropped slots before the tail array is compacted. */
const COMPACT_AFTER = 64;
/**
 * Entries are evicted from memory after at most twice this time. Otherwise each of a thousand
 * groups would use its full limit.
 */
const KEPT_MS = 1000;

/**
 * The core's view of the log: the term of every entry, and the newest entries themselves.
 *
 * firstIndex - 1 <= tailFirstIndex - 1 <= lastIndex
 */
export class LogView {
  lastChain = 0;
  readonly runs: TermRuns;
  /** Consecutive batches; those before `head` are dropped. */
  tail: (EntryBatch | null)[] = [];
  head = 0;
  tailBytes = 0;
  /** Index of the first entry in memory; `lastIndex + 1` when there is none. */
  tailFirstIndex: number;
  /** The last index at time `#markedMs`. */
  #markedIndex = 0;
  #markedMs = 0;
  /** Timestamp of the last entry evicted from memory. */
  #droppedTimestampMs = 0;
  /** The stored log is compacted before this index. Entries still in memory remain available until they are evicted. */
  headIndex = 0;

  /** `lastStampMs` is the timestamp of the last entry; 0 = unknown. */
  constructor(runs: TermRuns, lastChain: number, lastTimestampMs = 0) {
    this.lastChain = lastChain;
    this.#droppedTimestampMs = lastTimestampMs;
    this.runs = runs;
    this.tailFirstIndex = runs.lastIndex + 1;
  }

  get firstIndex(): number {
    return this.runs.firstIndex;
  }

  get lastIndex(): number {
    return this.runs.lastIndex;
  }

  get lastTerm(): number {
    return this.runs.lastTerm;
  }

  /** Timestamp of the last entry. After a truncation it may be that of a removed entry. */
  get lastStampMs(): number {
    const last = this.tail.length > this.head ? this.tail[this.tail.length - 1] : null;
    return last ? timestampOf(last) : this.#droppedTimestampMs;
  }

  termAt(index: number): number {
    return this.runs.termAt(index);
  }

  append(batch: EntryBatch): void {
    invariant(batch.firstIndex === this.lastIndex + 1, "an appended batch follows the last entry");
    invariant(batch.prevChain === this.lastChain, "an appended batch continues the chain");
    this.runs.append(batch.term, batch.lastIndex);
    this.tail.push(batch);
    this.tailBytes += batch.bytes.length;
    this.lastChain = batch.chain;
  }

  /**
   * Removes the entries from `index` on. `chainBefore` is the leader's chain checksum of the
   * preceding entry, which may no longer be in memory.
   */
  truncate(index: number, chainBefore: number): void {
    while (this.tail.length > this.head) {
      const batch = this.tail[this.tail.length - 1] as EntryBatch;
      if (batch.lastIndex < index) {
        break;
      }
      this.tail.pop();
      this.tailBytes -= batch.bytes.length;
      if (batch.firstIndex < index) {
        const kept = sliceBatch(batch, batch.firstIndex, index - 1);
        this.tail.push(kept);
        this.tailBytes += kept.bytes.length;
      }
    }
    this.runs.truncate(index);
    if (this.tail.length > this.head) {
      const last = this.tail[this.tail.length - 1] as EntryBatch;
      invariant(
        last.chain === chainBefore,
        "logs with the same term at an index match up to that index",
      );
    } else {
      this.tailFirstIndex = index;
    }
    this.lastChain = chainBefore;
  }

  /**
   * Returns entries `firstIndex..lastIndex`, limited to `maxBytes` but at least one. Returns null if
   * `firstIndex` is no longer in memory. Batches are split only where a limit requires it.
   */
  slice(firstIndex: number, lastIndex: number, maxBytes: number): EntryBatch[] | null {
    if (firstIndex < this.tailFirstIndex) {
      return null;
    }
    const end = Math.min(lastIndex, this.lastIndex);
    if (firstIndex > end) {
      return [];
    }
    const first = this.#slotOf(firstIndex);
    const only = this.tail[first] as EntryBatch;
    if (only.firstIndex === firstIndex && only.lastIndex === end && only.bytes.length <= maxBytes) {
      return [only];
    }
    const batches: EntryBatch[] = [];
    let left = maxBytes;
    for (let at = first; at < this.tail.length; at++) {
      const batch = this.tail[at] as EntryBatch;
      if (batch.firstIndex > end) {
        break;
      }
      const from = Math.max(batch.firstIndex, firstIndex);
      let part = sliceBatch(batch, from, Math.min(batch.lastIndex, end));
      if (part.bytes.length > left) {
        const fitting = lastFitting(part, left);
        if (fitting < from && batches.length > 0) {
          break;
        }
        part = sliceBatch(part, from, Math.max(fitting, from));
        batches.push(part);
        break;
      }
      batches.push(part);
      left -= part.bytes.length;
    }
    return batches;
  }

  /** Returns the batches from `index` on, which must be the start of a batch. */
  batchesFrom(index: number): EntryBatch[] {
    return index > this.lastIndex ? [] : (this.tail.slice(this.#slotOf(index)) as EntryBatch[]);
  }

  /**
   * Evicts the oldest batches until at most `maxBytes` remain. Only batches that end at or before `index` are evicted.
   */
  trim(index: number, maxBytes: number): void {
    while (this.tailBytes > maxBytes && this.head < this.tail.length) {
      const batch = this.tail[this.head] as EntryBatch;
      if (batch.lastIndex > index) {
        break;
      }
      if (this.head === this.tail.length - 1) {
        this.#droppedTimestampMs = timestampOf(batch);
      }
      this.tail[this.head] = null;
      this.head++;
      batch.memory?.release();
      this.tailBytes -= batch.bytes.length;
      this.tailFirstIndex = batch.lastIndex + 1;
    }
    if (this.head >= COMPACT_AFTER && this.head * 2 >= this.tail.length) {
      this.tail.splice(0, this.head);
      this.head = 0;
    }
    this.#followHead();
  }

  /** Evicts batches older than `KEPT_MS` that end at or before `index`. Called frequently. */
  trimOld(index: number, nowMs: number): void {
    if (nowMs - this.#markedMs >= KEPT_MS) {
      this.trim(Math.min(index, this.#markedIndex), 0);
      this.#markedIndex = this.lastIndex;
      this.#markedMs = nowMs;
    }
  }

  /** Records that the log was compacted before `firstIndex`. Entries still in memory remain available. */
  dropHead(firstIndex: number): void {
    this.headIndex = Math.max(this.headIndex, firstIndex);
    this.#followHead();
  }

  /** Removes all entries and continues after `base`, whose timestamp is `stampMs`. */
  reset(base: LogBase, timestampMs = 0): void {
    this.#droppedTimestampMs = timestampMs;
    this.runs.reset(base.index, base.term);
    this.lastChain = base.chain;
    this.tail = [];
    this.head = 0;
    this.tailBytes = 0;
    this.tailFirstIndex = base.index + 1;
    this.headIndex = 0;
  }

  clone(): LogView {
    const copy = new LogView(this.runs.clone(), this.lastChain, this.#droppedTimestampMs);
    copy.tail = this.tail.slice(this.head);
    copy.tailBytes = this.tailBytes;
    copy.tailFirstIndex = this.tailFirstIndex;
    copy.headIndex = this.headIndex;
    copy.#markedIndex = this.#markedIndex;
    copy.#markedMs = this.#markedMs;
    return copy;
  }

  assertInvariants(): void {
    this.runs.assertInvariants();
    let next = this.tailFirstIndex;
    let bytes = 0;
    for (let at = this.head; at < this.tail.length; at++) {
      const batch = this.tail[at] as EntryBatch;
      invariant(batch.firstIndex === next, "the tail has no gap");
      invariant(this.termAt(batch.firstIndex) === batch.term, "term runs match the tail");
      invariant(this.termAt(batch.lastIndex) === batch.term, "term runs match the tail");
      next = batch.lastIndex + 1;
      bytes += batch.bytes.length;
    }
    invariant(next === this.lastIndex + 1, "the tail ends where the log ends");
    invariant(bytes === this.tailBytes, "tailBytes is the size of the tail");
  }

  #followHead(): void {
    const first = Math.min(this.headIndex, this.tailFirstIndex);
    if (first > this.firstIndex) {
      this.runs.dropHead(first);
    }
  }

  /**
   * Returns the slot of the batch that contains `index`, which must be in memory. Searches from the
   * end, where most lookups hit.
   */
  #slotOf(index: number): number {
    let high = this.tail.length - 1;
    let low = high;
    for (let step = 1; low > this.head && (this.tail[low] as EntryBatch).firstIndex > index;) {
      high = low - 1;
      low = Math.max(this.head, low - step);
      step *= 2;
    }
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if ((this.tail[middle] as EntryBatch).firstIndex <= index) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }
}

/** Timestamp of the last entry of a batch. */
function timestampOf(batch: EntryBatch): number {
  return recordTimestamp(batch.bytes, recordOffset(batch, batch.lastIndex));
}

/** Returns the last index of the longest prefix of `batch` that fits in `maxBytes`. */
function lastFitting(batch: EntryBatch, maxBytes: number): number {
  let end = 0;
  for (let index = batch.firstIndex; index <= batch.lastIndex; index++) {
    end += storedBytes(recordLength(batch.bytes, end));
    if (end > maxBytes) {
      return index - 1;
    }
  }
  return batch.lastIndex;
}
