import type { CoreState } from "./core-state.ts";
import type { Peer } from "./progress.ts";
import { WitnessAim } from "./witness.ts";
import { isNeedless } from "./witness-need.ts";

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
 * A leader that is no voter any more has no vote for its successor, and cannot be elected again. So it stays until the record
 * no longer says that the witness follows it, unless the store is silent and the replicas do without.
 */
export function isHeldByWitness(s: CoreState): boolean {
  const isHolding = ({ witness }: Peer): boolean => {
    if (witness?.aim === WitnessAim.release) {
      return s.nowMs - witness.releasedMs < s.options.electionTimeoutMinMs || !isNeedless(s);
    }
    return witness !== null && (witness.isFollowing || witness.aim === WitnessAim.follow);
  };
  return s.hasWitness && isLeaving(s) && s.peers.some(isHolding);
}
