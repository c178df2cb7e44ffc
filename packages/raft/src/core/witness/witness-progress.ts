import type { CoreState } from "../core-state.ts";
import { ProgressState } from "../replication/progress.ts";

/**
 * Leader: what the quorum questions read of a witness. While it follows it has what is durable here and has just answered;
 * otherwise it has nothing.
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
    // Rounds of reads pass it over.
    peer.askedReadToken = Infinity;
  }
}
