import type { CoreState } from "../core-state.ts";
import type { Peer } from "../replication/progress.ts";
import { WitnessAim } from "../witness/witness.ts";

/** Leader: whether it is no longer a voter and leads only until a successor takes over. */
export function isLeaving(s: CoreState): boolean {
  return !s.isVoter && s.isConfigurationSettled;
}

/** Leader: whether its whole log is committed, applied and durable on the transfer target. */
export function isSuccessorReady(s: CoreState): boolean {
  const peer = s.peer(s.transferTo);
  const { lastIndex } = s.log;
  return peer !== null && Math.min(peer.matchIndex, s.commitIndex, s.appliedIndex) >= lastIndex;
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
