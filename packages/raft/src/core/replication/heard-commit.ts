import type { CoreState } from "../core-state.ts";
import { endsBefore } from "../log/log-state.ts";

/** Leader: returns the term of the entry at its commit index, for `hearCommit`; 0 = unknown. */
export function commitTermOf(s: CoreState): number {
  return Math.max(0, s.log.termAt(s.commitIndex));
}

/** Records a leader's commit index and the term of the entry at that index. */
export function hearCommit(s: CoreState, index: number, entryTerm = 0): void {
  if (entryTerm > s.heardEntryTerm && entryTerm <= s.term) {
    s.heardEntryTerm = entryTerm;
  }
  if (index > s.heardCommitIndex) {
    s.heardCommitIndex = index;
    s.heardCommitTerm = s.term;
  }
}

/** Forgets the known commits after (index, term), once an operator has accepted their loss. */
export function forgetCommit(s: CoreState, index: number, term: number): void {
  s.heardCommitIndex = Math.min(s.heardCommitIndex, index);
  s.heardEntryTerm = Math.min(s.heardEntryTerm, term);
}

/**
 * Whether a log that ends at (index, term) may lack committed entries. That is the case if it:
 * - ends before a log that this node deleted, because commits may have relied on that log
 * - ends before the highest known commit index and in no later term, like an old copy of a data directory
 * - ends in an earlier term than a known committed entry, regardless of its length
 *
 * A log that continues in a later term has all earlier commits, or an operator has forced it on the
 * group. The check is skipped where committed entries may be lost, for example without syncs.
 */
export function lacksCommitted(s: CoreState, index: number, term: number): boolean {
  const { heardCommit, removedEnd } = s.config.state;
  const isShort = index < s.heardCommitIndex && term <= s.heardCommitTerm;
  return (
    (removedEnd !== undefined && endsBefore({ index, term }, removedEnd)) ||
    (heardCommit !== undefined && (isShort || term < s.heardEntryTerm))
  );
}
