import { configurationOf } from "../membership/membership.ts";
import type { CoreState } from "../core-state.ts";
import { acknowledgeCommitted, assertCommitted, follow } from "./follower.ts";
import {
  MessageKind,
  SnapshotStatus,
  type NodeId,
  type SnapshotChunk,
  type SnapshotReply,
} from "../message.ts";
import { Role, type SnapshotBase } from "../output.ts";
import { ProgressState } from "./progress.ts";
import { reconfigure } from "../membership/reconfigure.ts";
import { becomeFollower } from "../election/role.ts";
import { startsHistory } from "../history.ts";

/**
 * The core's part of snapshots: which follower needs one, whether a chunk comes from the current
 * leader, and how a complete snapshot affects the log. The host handles the bytes.
 */

/**
 * The id of an offer without content. It only moves the start of the follower's log. The follower then has no state: it stores the
 * entries, and asks for a later snapshot.
 */
export const LOG_START_ID = "log-start";

/** Passes a chunk or an offer to the host if it comes from the leader and this node needs the snapshot. */
export function onSnapshotChunk(s: CoreState, chunk: SnapshotChunk): void {
  if (chunk.term < s.term) {
    // The rejection tells the stale leader the current term.
    s.out.send(snapshotReply(s, chunk, SnapshotStatus.refused));
    return;
  }
  follow(s, chunk.from, chunk.term);
  s.leaderCommitIndex = Math.max(s.leaderCommitIndex, chunk.index);
  if (chunk.index <= s.commitIndex && !s.isStateMissing) {
    if (startsHistory(s.log.lastTerm, s.term)) {
      assertCommitted(s, chunk.index, chunk.indexTerm);
    }
    s.out.send(snapshotReply(s, chunk, SnapshotStatus.installed));
    acknowledgeCommitted(s, chunk.from, chunk.index);
    return;
  }
  if (chunk.id === LOG_START_ID) {
    const {
      index,
      indexTerm: term,
      chain,
      timestampMs,
      membership,
      membershipIndex,
      level = 0,
    } = chunk;
    onSnapshotReceived(s, { index, term, chain, timestampMs, membership, membershipIndex, level });
    return;
  }
  s.out.snapshots().chunks.push(chunk);
}

export function onSnapshotReply(s: CoreState, reply: SnapshotReply): void {
  const peer = s.peer(reply.from);
  if (peer === null) {
    return;
  }
  if (reply.term > s.term) {
    becomeFollower(s, reply.term, 0);
    return;
  }
  if (s.role !== Role.leader || reply.term !== s.term) {
    return;
  }
  peer.heardMs = s.nowMs;
  if (reply.status !== SnapshotStatus.wanted) {
    s.out.snapshots().replies.push(reply);
  } else if (peer.state !== ProgressState.snapshot) {
    // The follower lost its state and needs a snapshot regardless of its log.
    peer.becomeSnapshot();
    s.out.snapshots().sends.push(peer.id);
    s.out.snapshots().replies.push(reply);
  }
}

/** Handles the end of a transfer. The follower has everything up to `index`; 0 = the transfer failed. */
export function onSnapshotSent(s: CoreState, to: NodeId, index: number): void {
  const peer = s.peer(to);
  if (peer === null || s.role !== Role.leader || peer.state !== ProgressState.snapshot) {
    return;
  }
  peer.becomeProbe(Math.min(Math.max(peer.matchIndex, index), s.log.lastIndex) + 1);
  // An immediate retry could fail in a tight loop, so wait for the next heartbeat reply.
  peer.isProbeSent = index === 0;
  s.isAppendWanted = true;
}

/**
 * Handles a complete snapshot. It covers only committed entries, so it is valid regardless of the
 * current leader. A log that matches it is kept, and any other log is replaced.
 */
export function onSnapshotReceived(s: CoreState, base: SnapshotBase): void {
  const isOld = base.index <= s.commitIndex && !s.isStateMissing;
  if (s.role === Role.leader || isOld || base.index < s.leastSnapshotIndex) {
    acknowledgeCommitted(s, s.leaderId, base.index);
    return;
  }
  const isHeld = s.log.termAt(base.index) === base.term;
  const mustRestore = !isHeld || s.isStateMissing;
  if (!isHeld) {
    s.writes.reset(base, Math.min(s.commitIndex, s.writes.durableIndex));
    s.log.reset(base, base.timestampMs);
    takeLevel(s, base);
    s.acks.clear();
    takeMembership(s, base);
  } else if (s.isStateMissing) {
    recoverMembership(s, base);
  }
  s.commitIndex = Math.max(s.commitIndex, base.index);
  if (mustRestore) {
    s.out.snapshots().install = base;
  }
  acknowledgeCommitted(s, s.leaderId, base.index);
}

function takeLevel(s: CoreState, { index, level = 0 }: SnapshotBase): void {
  s.out.hasLevelChange ||= level > s.levels.level;
  s.levels.reset({ index, level });
}

/** The log was replaced, so the snapshot's configuration is the only one. */
function takeMembership(s: CoreState, { membership, membershipIndex, term }: SnapshotBase): void {
  const start = s.configs.list[0];
  if (membershipIndex > 0) {
    s.configs.reset(configurationOf({ index: membershipIndex, term, payload: membership }));
  } else if (start !== undefined) {
    s.configs.reset(start);
  }
  reconfigure(s);
}

/**
 * The log is kept, but its configuration entry may have been compacted. A node that restarted
 * without its last snapshot knows only the initial members.
 */
function recoverMembership(
  s: CoreState,
  { membership, membershipIndex, term }: SnapshotBase,
): void {
  if (membershipIndex > 0) {
    s.configs.rebase(configurationOf({ index: membershipIndex, term, payload: membership }));
    reconfigure(s);
  }
}

function snapshotReply(
  s: CoreState,
  chunk: SnapshotChunk,
  status: SnapshotReply["status"],
): SnapshotReply {
  return {
    kind: MessageKind.snapshotReply,
    from: s.id,
    to: chunk.from,
    term: s.term,
    status,
    id: chunk.id,
    offset: chunk.offset,
    index: s.commitIndex,
  };
}
