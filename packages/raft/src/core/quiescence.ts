import type { CoreState } from "./core-state.ts";
import { freshSinceMs, noteCovered, noteFreshness } from "./read/freshness.ts";
import { renewLease } from "./read/lease.ts";
import type { NodeId } from "./message.ts";
import { Role } from "./output.ts";
import { acceptedLevel } from "./replication/leader.ts";
import { type Peer, ProgressState } from "./replication/progress.ts";
import { reachedByQuorum } from "./membership/quorum.ts";
import { isReadable } from "./read/readable.ts";
import { WitnessAim } from "./witness/witness.ts";
import type { NodeLiveness } from "./input.ts";

/**
 * Leader: whether the group is idle. The whole log is committed, and every member has it or has
 * been silent for a long time. No rise of the feature level is due.
 */
export function isQuiet(s: CoreState): boolean {
  return (
    isReadable(s) &&
    s.transferTo === 0 &&
    s.isConfigurationSettled &&
    s.reads.count === 0 &&
    isDone(s) &&
    s.peers.every((peer) => hasAll(s, peer) || isAbsent(s, peer)) &&
    hasCaughtUpQuorum(s) &&
    acceptedLevel(s) <= s.levels.level
  );
}

/** Leader: returns the members that have the whole log. The others are unreachable. */
export function companions(s: CoreState): NodeId[] {
  return s.peers.filter((peer) => hasAll(s, peer)).map(({ id }) => id);
}

/** Leader: whether every member has responded to the last heartbeat. A late response would wake the group again. */
export function isAnswered(s: CoreState): boolean {
  return s.peers.every((peer) => !peer.isReplyDue || isAbsent(s, peer));
}

/** Follower: whether it has the same log as the leader of `term`, ending with the committed entry at `index`. */
export function hasAllOf(s: CoreState, leaderId: NodeId, term: number, index: number): boolean {
  return (
    s.role === Role.follower &&
    s.leaderId === leaderId &&
    s.term === term &&
    s.log.lastIndex === index &&
    s.grantTo === 0 &&
    s.askedReads.count === 0 &&
    isDone(s)
  );
}

/**
 * Accounts for the node heartbeats that replaced the group's heartbeats during quiescence. They
 * renew a leader's lease and a follower's promise in the same way.
 */
export function noteLiveness(s: CoreState, signs: readonly NodeLiveness[]): void {
  for (const sign of signs) {
    if (s.role === Role.leader) {
      hearFollower(s, sign);
    } else if (s.leaderId === sign.id) {
      hearLeader(s, sign);
    }
  }
  if (s.role === Role.leader) {
    renewLease(s);
    s.freshMs = freshSinceMs(s, s.nowMs);
  }
}

function hearFollower(s: CoreState, { id, heardMs, ackedSentAtMs }: NodeLiveness): void {
  const peer = s.peer(id);
  if (peer !== null) {
    peer.heardMs = Math.max(peer.heardMs, heardMs);
    peer.ackedSentAtMs = Math.max(peer.ackedSentAtMs, ackedSentAtMs);
  }
}

function hearLeader(s: CoreState, { heardMs, coveredMs }: NodeLiveness): void {
  if (heardMs > s.heardLeaderMs) {
    s.heardLeaderMs = heardMs;
    s.isStallExcused = false;
    s.electionDeadlineMs = heardMs + s.electionTimeoutMs;
  }
  if (coveredMs > 0) {
    noteCovered(s, coveredMs);
    noteFreshness(s);
  }
}

/** Whether the whole log is committed, applied and durable. */
function isDone({ appliedIndex, commitIndex, log, writes }: CoreState): boolean {
  const { lastIndex } = log;
  return (
    commitIndex === lastIndex &&
    appliedIndex === lastIndex &&
    writes.durableIndex === lastIndex &&
    writes.isHardStateDurable
  );
}

/** Whether this node and the members that have the whole log form a quorum. */
function hasCaughtUpQuorum(s: CoreState): boolean {
  const { peers, scratch } = s;
  for (let i = 0; i < peers.length; i++) {
    scratch[i] = hasAll(s, peers[i] as Peer) ? 1 : 0;
  }
  return reachedByQuorum(s, 1) === 1;
}

/** A released witness never responds, so it counts as absent unless a request to it is in progress. */
function isAbsent({ nowMs, options }: CoreState, { heardMs, witness }: Peer): boolean {
  const isBusy = witness !== null && witness.aim !== WitnessAim.nothing;
  return nowMs - heardMs >= options.electionTimeoutMaxMs && !isBusy;
}

/** Whether the peer is responsive and has the whole log. */
function hasAll({ log, nowMs, options }: CoreState, peer: Peer): boolean {
  return (
    peer.state === ProgressState.replicate &&
    peer.matchIndex === log.lastIndex &&
    nowMs - peer.heardMs < options.electionTimeoutMinMs
  );
}
