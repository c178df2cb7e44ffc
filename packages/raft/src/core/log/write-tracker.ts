import { invariant } from "../invariant.ts";
import type { LogBase } from "./log-state.ts";

/**
 * Tracks which parts of the log and hard state are durable, in flight, or not yet issued.
 *
 * durableIndex <= issuedIndex <= lastIndex of the log; durableSequence <= issuedSequence
 *
 * An index can be overwritten while an older write to it is in flight. Each pending write therefore
 * records the last index of the current log that it contains, and a truncation lowers that index.
 * Completion of the old write then does not mark the new entries as durable.
 */
export class WriteTracker {
  /** Sequence number of the last issued write. */
  issuedSequence = 0;
  durableSequence = 0;
  /** The write that contains the current (term, vote); 0 = they were durable at startup. */
  hardStateSequence = 0;
  /** The last index contained in an issued write. */
  issuedIndex: number;
  durableIndex: number;
  /** The index from which the next write must truncate the log before it appends; 0 = none. */
  truncateFrom = 0;
  /** The next write must reset the log to continue after this entry; null = no reset. */
  base: LogBase | null = null;
  /** With `base`: the commit index that is valid for the log on disk before the reset. */
  baseCommitIndex = 0;
  /**
   * The last index of each pending write, oldest first and non-decreasing. The newest write,
   * usually the only one, is not listed: its last index is `issuedIndex`.
   */
  readonly earlierIndexes: number[] = [];

  constructor(lastIndex: number) {
    this.issuedIndex = lastIndex;
    this.durableIndex = lastIndex;
  }

  /** The number of issued writes that are not durable yet. */
  get pendingCount(): number {
    return this.issuedSequence - this.durableSequence;
  }

  get isHardStateDurable(): boolean {
    return this.hardStateSequence <= this.durableSequence;
  }

  /** Whether (term, vote) changed since the last write was issued. */
  get isHardStateDirty(): boolean {
    return this.hardStateSequence > this.issuedSequence;
  }

  hardStateChanged(): void {
    this.hardStateSequence = this.issuedSequence + 1;
  }

  /** Resets the log to continue after `base`. Nothing is durable yet, including `base`. */
  reset(base: LogBase, commitIndex: number): void {
    const before = base.index - 1;
    if (this.base === null) {
      this.baseCommitIndex = commitIndex;
    }
    this.base = { index: base.index, term: base.term, chain: base.chain };
    this.truncateFrom = 0;
    this.issuedIndex = before;
    this.durableIndex = before;
    this.earlierIndexes.fill(before);
  }

  truncated(index: number): void {
    if (index <= this.issuedIndex) {
      this.truncateFrom = index;
      this.issuedIndex = index - 1;
    }
    if (index <= this.durableIndex) {
      this.durableIndex = index - 1;
    }
    const pending = this.earlierIndexes;
    for (let i = pending.length - 1; i >= 0 && (pending[i] as number) >= index; i--) {
      pending[i] = index - 1;
    }
  }

  /** Issues a write that contains everything up to `lastIndex`, and returns its sequence number. */
  issue(lastIndex: number): number {
    if (this.pendingCount > 0) {
      this.earlierIndexes.push(this.issuedIndex);
    }
    this.issuedSequence++;
    this.issuedIndex = lastIndex;
    this.truncateFrom = 0;
    this.base = null;
    return this.issuedSequence;
  }

  persisted(sequence: number): void {
    invariant(sequence <= this.issuedSequence, "only an issued write becomes durable");
    while (this.durableSequence < sequence) {
      const index = this.pendingCount > 1 ? this.earlierIndexes.shift() : this.issuedIndex;
      this.durableIndex = Math.max(this.durableIndex, index as number);
      this.durableSequence++;
    }
  }

  /** Returns the write that makes all entries up to `index` durable; 0 = they already are. */
  sequenceCovering(index: number): number {
    if (index <= this.durableIndex) {
      return 0;
    }
    if (index > this.issuedIndex || this.pendingCount === 0) {
      return this.issuedSequence + 1;
    }
    let at = this.pendingCount - 1;
    while (at > 0 && (this.earlierIndexes[at - 1] as number) >= index) {
      at--;
    }
    return this.durableSequence + 1 + at;
  }

  clone(): WriteTracker {
    const copy = new WriteTracker(this.issuedIndex);
    copy.issuedSequence = this.issuedSequence;
    copy.durableSequence = this.durableSequence;
    copy.hardStateSequence = this.hardStateSequence;
    copy.durableIndex = this.durableIndex;
    copy.truncateFrom = this.truncateFrom;
    copy.base = this.base;
    copy.baseCommitIndex = this.baseCommitIndex;
    copy.earlierIndexes.push(...this.earlierIndexes);
    return copy;
  }

  assertInvariants(lastIndex: number): void {
    invariant(this.durableIndex <= this.issuedIndex, "only issued entries are durable");
    invariant(this.issuedIndex <= lastIndex, "issuedIndex does not exceed the last index");
    invariant(this.durableSequence <= this.issuedSequence, "only issued writes are durable");
    invariant(
      this.hardStateSequence <= this.issuedSequence + 1,
      "the hard state is in an issued write or in the next one",
    );
    invariant(
      this.truncateFrom === 0 || this.truncateFrom > this.issuedIndex,
      "a pending truncation starts after issuedIndex",
    );
    const { earlierIndexes, issuedIndex, pendingCount } = this;
    invariant(
      earlierIndexes.length === Math.max(0, pendingCount - 1),
      "every pending write is tracked",
    );
    invariant(
      earlierIndexes.every((index, i) => index <= (earlierIndexes[i + 1] ?? issuedIndex)),
      "the last indexes of pending writes never decrease",
    );
  }
}
