import type { CoreState } from "../core-state.ts";
import type { Peer } from "../replication/progress.ts";
import { WitnessAim } from "../witness/witness.ts";

/** A state machine has stalled if a committed entry waits for it this long. */
export const STALLED_MS = 5000;

/** Leader: whether it is no longer a voter and leads only until a successor takes over. */
export function isLeaving(s: CoreState): boolean {
  return !s.isVoter && s.isConfigurationSettled;
}

/** Whether applying may take long. A state machine with a store applies only durable entries, so it also waits for a slow log. */
export function mayApplyLate(s: CoreState): boolean {
  return s.applyMs > 0 || s.writes.durableIndex < s.commitIndex;
}

/**
 * Leader: whether its whole log is committed, applied and durable on the transfer target. A slow state machine or log gets half of the
 * transfer's time. The outcome of the writes that it has not applied by then is unknown to their callers.
 */
export function isSuccessorReady(s: CoreState): boolean {
  const peer = s.peer(s.transferTo);
  const { lastIndex } = s.log;
  const isOverdue =
    mayApplyLate(s) && s.transferDeadlineMs - s.nowMs <= s.options.electionTimeoutMinMs / 2;
  const isApplied = s.appliedIndex >= lastIndex || isOverdue;
  return peer !== null && isApplied && Math.min(peer.matchIndex, s.commitIndex) >= lastIndex;
}

/**
 * Whether a leader that is no longer a voter must release the witness before it transfers
 * leadership. It can neither vote nor be re-elected, so a record that still follows it could leave
 * the group without a leader. Its host may also stop it as soon as it steps down.
 */
export function isHeldByWitness(s: CoreState): boolean {
  const isTaken = ({ witness }: Peer): boolean => witness?.isTaken === true;
  return isLeaving(s) && (s.peers.some(isTaken) || awaitsRelease(s));
}

/**
 * A departing leader waits up to one election timeout for the witness store, even without a quorum.
 * It then retries as a follower.
 */
export function awaitsRelease(s: CoreState): boolean {
  const isAwaited = ({ witness }: Peer): boolean =>
    witness?.aim === WitnessAim.release &&
    s.nowMs - witness.releasedMs < s.options.electionTimeoutMinMs;
  return isLeaving(s) && s.peers.some(isAwaited);
}
