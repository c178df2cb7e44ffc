// A recovery writes its configuration to one log, where it is uncommitted. If the other voters are a majority of the old
// configuration, they can elect a leader that overwrites it. A node that starts therefore waits for a recovered peer to win.
import type { CoreState } from "../core-state.ts";
import { FORCED_TERMS } from "../history.ts";
import type { VoteRequest } from "../message.ts";
import { becomeFollower } from "./role.ts";

/** The wait ends after this many election timeouts, because the recovered peer may fail too. */
const WAIT_TIMEOUTS = 10;

/** A recovered node reports its log once per heartbeat, so that the others wait before their first timeout expires. */
export function isRecoveryReportDue(s: CoreState): boolean {
  return (
    s.recoveryWaitUntilMs === null &&
    // A forced configuration has no witness, and the reports would delay a request to one.
    !s.hasWitness &&
    s.configs.active.term - s.log.termAt(s.commitIndex) >= FORCED_TERMS &&
    s.nowMs - s.askedVotesMs >= s.options.heartbeatMs
  );
}

/** Starts the wait if the sender's log has a recovery that this log lacks. */
export function noteRecoveredLog(s: CoreState, { lastTerm }: VoteRequest): void {
  if (s.recoveryWaitUntilMs === null && lastTerm - s.log.lastTerm >= FORCED_TERMS) {
    s.recoveryWaitUntilMs = s.nowMs + WAIT_TIMEOUTS * s.options.electionTimeoutMaxMs;
    becomeFollower(s, s.term, 0);
  }
}

/** Whether a candidate whose log ends in `lastTerm` must wait for a recovered peer. */
export function awaitsRecoveredPeer(s: CoreState, lastTerm: number): boolean {
  return s.nowMs < (s.recoveryWaitUntilMs ?? 0) && lastTerm - s.log.lastTerm < FORCED_TERMS;
}
