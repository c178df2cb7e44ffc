// Hot path: per heartbeat reply. No closures.
import type { CoreState } from "../core-state.ts";
import { reachedByQuorum } from "../membership/quorum.ts";
import { DiskSpace, type HeartbeatReply } from "../message.ts";
import type { Peer } from "./progress.ts";

/*
 * A group with `CoreConfig.space` continues without a follower that is low on disk space, as it does without one that is down.
 * The leader pauses that follower: it sends heartbeats, but no entries.
 */

/** Leader: records a follower's report, and pauses or resumes followers. */
export function noteSpace(s: CoreState, peer: Peer, reply: HeartbeatReply): void {
  const { diskSpace } = reply;
  const wasLow = peer.isLow;
  peer.isLow = diskSpace === DiskSpace.low || diskSpace === DiskSpace.fullAndLow;
  peer.spaceReports = Math.min(2, peer.spaceReports + 1);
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
  const own = Number(s.config.space?.isLow() !== true);
  for (let i = 0; i < peers.length; i++) {
    const peer = peers[i] as Peer;
    scratch[i] = Number(isAvailable(s, peer) && !peer.isLow);
  }
  return reachedByQuorum(s, own) === 1;
}

/**
 * Leader: whether a snapshot may replace this follower's log now. A paused follower could not refill its log, so it keeps every entry
 * that is not deleted. The first report of a follower may predate the check of its disk.
 */
export function mayReplaceLog({ config: { space } }: CoreState, peer: Peer): boolean {
  return (
    space === undefined ||
    (peer.spaceReports > 1 && (!peer.isPaused || peer.nextIndex <= space.deletedBeforeIndex()))
  );
}

/** The leader can acquire a witness when it needs one. */
function isAvailable({ nowMs, options }: CoreState, peer: Peer): boolean {
  const isHeard = nowMs - peer.heardMs < options.electionTimeoutMaxMs;
  return peer.witness !== null || (isHeard && !peer.isPaused);
}
