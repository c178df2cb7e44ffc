import type { CoreState } from "../core-state.ts";
import { endsBefore } from "../log/log-state.ts";

/** Leader: the term of the entry at its commit index, for `hearCommit`; 0 = its log does not tell. */
export function commitTermOf(s: CoreState): number {
  return Math.max(0, s.log.termAt(s.commitIndex));
}

/** A leader has named its commit index, and the term of the entry there. */
export function hearCommit(s: CoreState, index: number, entryTerm = 0): void {
  if (entryTerm > s.heardEntryTerm && entryTerm <= s.term) {
    s.heardEntryTerm = entryTerm;
  }
  if (index > s.heardCommitIndex) {
    s.heardCommitIndex = index;
    s.heardCommitTerm = s.term;
  }
}

/** An operator has given up what this node heard to be committed and does not have. */
export function forgetCommit(s: CoreState): void {
  s.heardCommitIndex = Math.min(s.heardCommitIndex, s.log.lastIndex);
  s.heardEntryTerm = Math.min(s.heardEntryTerm, s.log.lastTerm);
}

/**
 * Whether a log that ends like this has lost committed entries. It may have when it ends before one that this node had and
 * removed: others may have counted on that one. And it has, as that of an old copy of a data directory, when it ends before
 * what this node heard to be committed, or, however long it is, in an earlier term than that entry. A log that goes on in a later term has all that was committed before it, or an
 * operator has made it the log of the group. Where committed entries may be lost, as without syncs, nobody looks.
 */
export function lacksCommitted(s: CoreState, index: number, term: number): boolean {
  const { heardCommit, removedEnd } = s.config.state;
  const isShort = index < s.heardCommitIndex && term <= s.heardCommitTerm;
  return (
    (removedEnd !== undefined && endsBefore({ index, term }, removedEnd)) ||
    (heardCommit !== undefined && (isShort || term < s.heardEntryTerm))
  );
}
