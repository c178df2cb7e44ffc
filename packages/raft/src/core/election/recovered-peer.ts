// A recovery writes its configuration to one log, where it is uncommitted. If the other voters are a majority of the old
// configuration, they can elect a leader that overwrites it. A node that starts therefore waits for a recovered peer to win.
import type { CoreState } from "../core-state.ts";
import { FORCED_TERMS } from "../history.ts";
import { isVoterIn } from "../membership/membership.ts";
import { MessageKind, type VoteRequest } from "../message.ts";
import { askPeer, mayCampaign } from "./candidate.ts";
import { becomeFollower } from "./role.ts";

/** The wait ends after this many election timeouts, because the recovered peer may fail too. */
const WAIT_TIMEOUTS = 10;

/** Starts the wait on this node or on the sender, if only the other's log was recovered. */
export function noteRecoveredLog(s: CoreState, { from, lastTerm }: VoteRequest): void {
  if (lastTerm - s.log.lastTerm >= FORCED_TERMS && s.recoveryWaitUntilMs === null) {
    s.recoveryWaitUntilMs = s.nowMs + WAIT_TIMEOUTS * s.options.electionTimeoutMaxMs;
    becomeFollower(s, s.term, 0);
  } else if (
    s.log.lastTerm - lastTerm >= FORCED_TERMS &&
    s.leaderId === 0 &&
    isVoterIn(s.configs.active, from) &&
    mayCampaign(s)
  ) {
    // A pre-vote for the current term only reports the end of the log.
    askPeer(s, from, MessageKind.preVote, s.term);
  }
}
