import type { CoreState } from "../core-state.ts";
import type { Peer } from "../replication/progress.ts";
import { WitnessAim } from "../witness/witness.ts";

/** Leader: it is no voter any more, and leads only until somebody else does. */
export function isLeaving(s: CoreState): boolean {
  return !s.isVoter && s.isConfigurationSettled;
}

/** Leader: it hands over, and everything that it took is committed, applied and on the disk of the target. */
export function isSuccessorReady(s: CoreState): boolean {
  const peer = s.peer(s.transferTo);
  const { lastIndex } = s.log;
  return peer !== null && Math.min(peer.matchIndex, s.commitIndex, s.appliedIndex) >= lastIndex;
}

/**
 * A leader that is no voter any more has no vote for its successor, and cannot be elected again: a record that follows it may
 * keep the group without a leader. Its host may end it as soon as it leads no more, so it hands over when the witness is let go.
 */
export function isHeldByWitness(s: CoreState): boolean {
  const isTaken = ({ witness }: Peer): boolean => witness?.isTaken === true;
  return isLeaving(s) && (s.peers.some(isTaken) || awaitsRelease(s));
}

/** Such a leader waits an election timeout for the store, also without a quorum. After that it tries on as a follower. */
export function awaitsRelease(s: CoreState): boolean {
  const isAwaited = ({ witness }: Peer): boolean =>
    witness?.aim === WitnessAim.release &&
    s.nowMs - witness.releasedMs < s.options.electionTimeoutMinMs;
  return isLeaving(s) && s.peers.some(isAwaited);
}
