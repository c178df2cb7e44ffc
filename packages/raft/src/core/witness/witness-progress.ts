import type { CoreState } from "../core-state.ts";
import { ProgressState } from "../replication/progress.ts";

/**
 * Leader: sets a witness's progress for quorum calculations. A witness that follows this leader counts as having
 * the leader's durable entries and as having just responded. Otherwise it counts as having nothing.
 */
export function updateWitnessProgress(s: CoreState): void {
  const { durableIndex } = s.writes;
  for (const peer of s.peers) {
    if (peer.witness === null) {
      continue;
    }
    const { isFollowing } = peer.witness;
    peer.state = ProgressState.witness;
    peer.matchIndex = isFollowing ? durableIndex : 0;
    peer.nextIndex = durableIndex + 1;
    peer.heardMs = isFollowing ? Infinity : -Infinity;
    peer.ackedSentAtMs = isFollowing ? Infinity : -1;
    peer.ackedReadToken = isFollowing ? Infinity : 0;
    // Read rounds skip the witness.
    peer.askedReadToken = Infinity;
  }
}
