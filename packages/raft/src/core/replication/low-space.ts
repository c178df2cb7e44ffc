// Hot path: per heartbeat reply. No closures.
import type { CoreState } from "../core-state.ts";
import { reachedByQuorum } from "../membership/quorum.ts";
import { DiskSpace, type HeartbeatReply } from "../message.ts";
import type { Peer } from "./progress.ts";

/*
 * A group with `CoreConfig.lacksSpace` continues without a follower that is low on disk space, as it does without one that is down.
 * The leader pauses that follower: it sends heartbeats and snapshots, but no entries.
 */

/** Leader: records a follower's report, and pauses or resumes followers. */
export function noteSpace(s: CoreState, peer: Peer, reply: HeartbeatReply): void {
  const { diskSpace, spareBytes = 0 } = reply;
  const wasLow = peer.isLow;
  peer.isLow = diskSpace === DiskSpace.low || diskSpace === DiskSpace.fullAndLow;
  // A report of 1 means none, and 0 means unknown.
  const assumed = spareBytes > 0 || peer.isLow ? 0 : Infinity;
  peer.spareBytes = spareBytes > 1 ? spareBytes : assumed;
  if (wasLow || peer.isLow) {
    pauseFollowers(s);
  }
}

/**
 * Without a quorum that has space, the group takes only entries that free space, and the low followers must vote for them.
 * A paused follower resumes then only if no quorum is left without it, because its backlog could fill its disk.
 */
function pauseFollowers(s: CoreState): void {
  const { peers, scratch } = s;
  const mayPause = hasSpaceQuorum(s);
  for (let i = 0; i < peers.length; i++) {
    scratch[i] = Number(isAvailable(s, peers[i] as Peer));
  }
  const mayStayPaused = reachedByQuorum(s, 1) === 1;
  for (const peer of peers) {
    peer.isPaused = peer.isLow && (mayPause || (peer.isPaused && mayStayPaused));
  }
}

/** Leader: whether the responsive members with space are a quorum. */
export function hasSpaceQuorum(s: CoreState): boolean {
  const { peers, scratch } = s;
  const own = Number(s.config.lacksSpace?.() !== true);
  for (let i = 0; i < peers.length; i++) {
    const peer = peers[i] as Peer;
    scratch[i] = Number(isAvailable(s, peer) && !peer.isLow);
  }
  return reachedByQuorum(s, own) === 1;
}

/** Leader: the spare space that enough followers have to form a quorum with it. */
export function quorumSpareBytes(s: CoreState): number {
  const { peers, scratch } = s;
  for (let i = 0; i < peers.length; i++) {
    const peer = peers[i] as Peer;
    scratch[i] = isAvailable(s, peer) ? peer.spareBytes : 0;
  }
  return reachedByQuorum(s, Infinity);
}

/** The leader can acquire a witness when it needs one. */
function isAvailable({ nowMs, options }: CoreState, peer: Peer): boolean {
  const isHeard = nowMs - peer.heardMs < options.electionTimeoutMaxMs;
  return peer.witness !== null || (isHeard && !peer.isPaused);
}
