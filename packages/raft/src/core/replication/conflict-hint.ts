import type { TermRuns } from "../log/term-runs.ts";

/**
 * Searches for the last entry on which two logs match, skipping whole terms on both sides.
 *
 * Given (prevIndex, prevTerm), the follower skips its entries with terms above prevTerm, because the
 * leader has none of those at such low indexes. The leader then skips its entries with terms above the
 * follower's hint. Each response therefore eliminates at least one conflicting term.
 */
export function conflictHint(
  runs: TermRuns,
  prevIndex: number,
  prevTerm: number,
  commitIndex: number,
): number {
  // Committed entries match the log of every future leader.
  return Math.max(runs.lastIndexOfTermAtMost(prevIndex, prevTerm), commitIndex);
}

/** Returns the leader's next index after the follower suggested (hintIndex, hintTerm). */
export function nextAfterRejection(
  runs: TermRuns,
  rejectedIndex: number,
  hintIndex: number,
  hintTerm: number,
  matchIndex: number,
): number {
  if (hintIndex < runs.firstIndex - 1) {
    // The logs match at most up to the hint, and the leader has compacted that part.
    return Math.max(hintIndex, matchIndex) + 1;
  }
  const agreed = runs.lastIndexOfTermAtMost(hintIndex, hintTerm);
  return Math.max(Math.min(agreed + 1, rejectedIndex), matchIndex + 1);
}
