// Hot path: per proposal and answer. No closures, no promises.
import type { CoreState } from "./core-state.ts";
import { type Peer, ProgressState } from "./progress.ts";
import { reachedByQuorum } from "./quorum.ts";

/** More is not kept back: a message of this size is mostly its bytes. */
export const MAX_DEFERRED_BYTES: number = 64 << 10;

/**
 * A message with one entry costs both sides nearly as much as one with many. So a leader whose host is short of time defers
 * the voters that commits do not need: they get what has gathered in place of heartbeats. One that overtakes the
 * others with that, and so is needed for a commit, is fed at once again.
 *
 * This is called when `peer` has acknowledged more. It is deferred when the leader and the others that are fed at once have
 * committed that without it, in a race: it did not get the entry as a committed one.
 */
export function deferIfSpare(s: CoreState, peer: Peer): void {
  const isPlain = s.isConfigurationSettled && s.transferTo === 0 && !s.hasWitness;
  const hasRaced = peer.nextIndex > s.log.lastIndex && peer.toldIndex < peer.matchIndex;
  if (!isPlain || !hasRaced || !peer.isOldVoter || peer.isCommitAwaited) {
    return;
  }
  const { peers, scratch } = s;
  for (let i = 0; i < peers.length; i++) {
    const other = peers[i] as Peer;
    const isFed = other !== peer && !other.isDeferred && other.state === ProgressState.replicate;
    scratch[i] = isFed ? other.matchIndex : 0;
  }
  if (reachedByQuorum(s, s.writes.durableIndex) >= peer.matchIndex) {
    peer.isDeferred = true;
  }
}

/** So many bytes of entries were added to the log. */
export function countDeferred(s: CoreState, bytes: number): void {
  for (const peer of s.peers) {
    if (peer.isDeferred && (peer.deferredBytes += bytes) > MAX_DEFERRED_BYTES) {
      resume(s, peer);
    }
  }
}

/** A heartbeat interval has passed. */
export function catchUpDeferred(s: CoreState): void {
  for (const peer of s.peers) {
    if (peer.isDeferred && peer.matchIndex < s.log.lastIndex) {
      peer.deferredBytes = 0;
      peer.isCatchUpDue = true;
      s.isAppendWanted = true;
    }
  }
}

/** The follower gets what was kept back with the next `take`, and new entries as they come. */
export function resume(s: CoreState, peer: Peer): void {
  if (peer.isDeferred) {
    peer.isDeferred = false;
    peer.deferredBytes = 0;
    s.isAppendWanted = true;
  }
}

export function resumeAll(s: CoreState): void {
  for (const peer of s.peers) {
    resume(s, peer);
  }
}
