// An election after an operator has dropped committed entries and raised the term: see `startsHistory`. Another voter may still
// have those entries, so a node gives them up only when every voter has reported the end of its log in a vote request.
import type { CoreState } from "../core-state.ts";
import { startsHistory } from "../history.ts";
import { endsBefore } from "../log/log-state.ts";
import type { VoteRequest } from "../message.ts";
import { forgetCommit, lacksCommitted } from "../replication/heard-commit.ts";
import { becomeFollower } from "./role.ts";

/** Whether this node has no leader, and lacks commits of a history before that of `term`. */
export function awaitsLostCommits(s: CoreState, term: number): boolean {
  return (
    s.leaderId === 0 &&
    startsHistory(Math.max(s.heardCommitTerm, s.heardEntryTerm), term) &&
    lacksCommitted(s, s.log.lastIndex, s.log.lastTerm)
  );
}

export function noteLogEnd(s: CoreState, { from, term, lastIndex, lastTerm }: VoteRequest): void {
  if (awaitsLostCommits(s, term)) {
    if (!awaitsLostCommits(s, s.term)) {
      // This node only lags. In the new history's term, it reports its log too.
      becomeFollower(s, term, 0);
    }
    s.logEnds = { ...s.logEnds, [from]: { index: lastIndex, term: lastTerm } };
    acceptLoss(s);
  }
}

/** Forgets the commits that no voter has. */
export function acceptLoss(s: CoreState): void {
  let best = { index: s.log.lastIndex, term: s.log.lastTerm };
  for (const { id, isOldVoter, isNextVoter, witness } of s.peers) {
    const end = (isOldVoter || isNextVoter) && witness === null ? s.logEnds?.[id] : best;
    if (end === undefined) {
      return;
    }
    best = endsBefore(best, end) ? end : best;
  }
  forgetCommit(s, best.index, best.term);
}
