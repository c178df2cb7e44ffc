import { invariant } from "../invariant.ts";
import type { LogBase } from "./log-state.ts";

/**
 * What of the log and of the hard state is on disk, on its way, or not yet handed out.
 *
 * durableIndex <= issuedIndex <= lastIndex of the log; durableSequence <= issuedSequence
 *
 * A position can be rewritten while an older write to it is still on its way. So a pending write
 * remembers up to where the log as it is now is contained in it, and a truncation lowers that:
 * when the old write becomes durable it proves nothing about the new entries.
 */
export class WriteTracker {
  /** Sequence of the last write handed out. */
  issuedSequence = 0;
  durableSequence = 0;
  /** The write that carries the present (term, vote); 0 = it was on disk at the start. */
  hardStateSequence = 0;
  /** Last entry that a write handed out contains. */
  issuedIndex: number;
  durableIndex: number;
  /** Where the next write must cut the log before it adds entries; 0 = nowhere. */
  truncateFrom = 0;
  /** The entry after which the next write must begin the log anew; null = it goes on. */
  base: LogBase | null = null;
  /** With `base`: the commit index that the disk as it was until now may be told. */
  baseCommitIndex = 0;
  /**
   * Last entries of the writes that are handed out and not durable yet, oldest first; they do not descend. That of the newest
   * one, which mostly is the only one, is `issuedIndex` and does not stand here.
   */
  readonly earlierIndexes: number[] = [];

  constructor(lastIndex: number) {
    this.issuedIndex = lastIndex;
    this.durableIndex = lastIndex;
  }

  /** Writes that are handed out and not durable yet. */
  get pendingCount(): number {
    return this.issuedSequence - this.durableSequence;
  }

  get isHardStateDurable(): boolean {
    return this.hardStateSequence <= this.durableSequence;
  }

  /** (term, vote) changed since the last write was handed out. */
  get isHardStateDirty(): boolean {
    return this.hardStateSequence > this.issuedSequence;
  }

  hardStateChanged(): void {
    this.hardStateSequence = this.issuedSequence + 1;
  }

  /** The log starts over after `base`; nothing of it is durable, `base` itself included. */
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

  /** A write with everything up to `lastIndex` is handed out. */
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
    invariant(sequence <= this.issuedSequence, "only a write that was handed out becomes durable");
    while (this.durableSequence < sequence) {
      const index = this.pendingCount > 1 ? this.earlierIndexes.shift() : this.issuedIndex;
      this.durableIndex = Math.max(this.durableIndex, index as number);
      this.durableSequence++;
    }
  }

  /** The write whose durability makes everything up to `index` durable; 0 = it is already. */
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
    invariant(this.issuedIndex <= lastIndex, "only entries of the log were issued");
    invariant(this.durableSequence <= this.issuedSequence, "only issued writes are durable");
    invariant(
      this.hardStateSequence <= this.issuedSequence + 1,
      "one write carries the hard state",
    );
    invariant(
      this.truncateFrom === 0 || this.truncateFrom > this.issuedIndex,
      "a pending truncation cuts nothing that the log still has",
    );
    const { earlierIndexes, issuedIndex, pendingCount } = this;
    invariant(earlierIndexes.length === Math.max(0, pendingCount - 1), "pending writes are known");
    invariant(
      earlierIndexes.every((index, i) => index <= (earlierIndexes[i + 1] ?? issuedIndex)),
      "a later write contains at least what an earlier one does",
    );
  }
}
