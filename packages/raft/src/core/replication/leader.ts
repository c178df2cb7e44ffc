import { singleEntry } from "../../entry/batch-builder.ts";
import type { EntryBatch } from "../../entry/entry-batch.ts";
import { EntryType } from "../../entry/record.ts";
import { appendOwn } from "../log/append-own.ts";
import type { CoreState } from "../core-state.ts";
import { freshSinceMs, noteClock } from "../read/freshness.ts";
import { type AppendReply, type HeartbeatReply, MessageKind, type ReadIndex } from "../message.ts";
import { DropReason, Role } from "../output.ts";
import type { Peer } from "./progress.ts";
import { renewLease } from "../read/lease.ts";
import { isQuorumWith, reachedByQuorum } from "../membership/quorum.ts";
import { isReadable } from "../read/readable.ts";
import { confirm, grantReads } from "../read/reads.ts";
import { replyToReadIndex, NOT_CONFIRMED, sendHeartbeat } from "../read/remote-reads.ts";
import { onAppendReply, onPeerAlive } from "./replication.ts";
import { becomeFollower } from "../election/role.ts";
import { noteResponseTime } from "../read/rounds.ts";
import { nextTimestamp, noteWallClock } from "../log/timestamp.ts";
import { awaitsRelease } from "../election/succession.ts";
import { excuseStall } from "../election/timing.ts";
import { advanceTransfer, handOverIfDue, tickTransfer } from "../election/transfer.ts";
import { beginWitnessing, isTakingWitness, tickWitnesses } from "../witness/witnessing.ts";
import { encodeLevel, WITNESS_LEVEL } from "../../entry/level-payload.ts";

const NO_PAYLOAD = Buffer.alloc(0);
/** Heartbeats are no further apart, in intervals, however much else is sent. */
export const MOST_INTERVALS = 4;

/** Won the election: appends an empty entry, which also commits what came before. A new group may begin with its level instead. */
export function becomeLeader(s: CoreState): void {
  s.role = Role.leader;
  s.leaderId = s.id;
  s.out.hasRoleChange = true;
  s.termStartIndex = s.log.lastIndex + 1;
  s.heartbeatDueMs = s.nowMs + s.options.heartbeatMs;
  s.heartbeatSentMs = -Infinity;
  s.transferTo = 0;
  s.isLeaseGivenUp = false;
  s.isSuccessor = false;
  s.isConfigurationSettled = false;
  for (const peer of s.peers) {
    peer.reset(s.termStartIndex, s.nowMs);
  }
  if (s.hasWitness) {
    beginWitnessing(s);
  }
  renewLease(s);
  s.logClock.startAfter(s.log.lastStampMs, s.nowMs);
  const level = initialLevel(s);
  if (level > 0) {
    appendLevel(s, level);
    return;
  }
  const stampMs = nextTimestamp(s);
  const { lastChain } = s.log;
  appendOwn(
    s,
    singleEntry(EntryType.noop, NO_PAYLOAD, s.termStartIndex, s.term, stampMs, lastChain),
  );
}

export function onPropose(s: CoreState, batch: EntryBatch): void {
  if (s.role !== Role.leader) {
    (s.out.proposeDrops ??= []).push({ batch, reason: DropReason.notLeader });
    return;
  }
  if (s.transferTo !== 0) {
    (s.out.proposeDrops ??= []).push({ batch, reason: DropReason.transferring });
    return;
  }
  if (
    batch.firstIndex !== s.log.lastIndex + 1 ||
    batch.prevChain !== s.log.lastChain ||
    batch.term !== s.term
  ) {
    (s.out.proposeDrops ??= []).push({ batch, reason: DropReason.outOfOrder });
    return;
  }
  appendOwn(s, batch);
}

export function tickLeader(s: CoreState, sinceLastTickMs: number): void {
  s.freshMs = freshSinceMs(s, s.nowMs);
  if (s.transferTo !== 0) {
    tickTransfer(s);
  } else {
    handOverIfDue(s);
  }
  if (s.hasWitness) {
    tickWitnesses(s);
    if (s.role !== Role.leader) {
      return;
    }
    advanceTransfer(s);
  }
  if (s.options.checkQuorum && !hasHeardQuorum(s) && !awaitsRelease(s)) {
    if (!excuseStall(s, sinceLastTickMs)) {
      becomeFollower(s, s.term, 0);
      return;
    }
  }
  if (s.nowMs >= s.heartbeatDueMs) {
    s.heartbeatDueMs = s.nowMs + s.options.heartbeatMs;
    for (const peer of s.peers) {
      peer.isReplyDue = true;
    }
    raiseLevel(s);
    if (!isHeardAnyway(s)) {
      s.heartbeatSentMs = s.nowMs;
      s.isHeartbeatWanted = true;
    }
  }
}

/**
 * Appends say what heartbeats say, and are answered as well: none is due before every member's latest answer is as old as the
 * interval. Now and then one leaves all the same, for what only its answer tells.
 */
function isHeardAnyway(s: CoreState): boolean {
  const { heartbeatMs } = s.options;
  if (s.nowMs - s.heartbeatSentMs >= (MOST_INTERVALS - 1) * heartbeatMs || s.reads.count > 0) {
    return false;
  }
  let answeredMs = s.nowMs;
  for (const { ackedSentAtMs, witness } of s.peers) {
    answeredMs = witness === null ? Math.min(answeredMs, ackedSentAtMs) : answeredMs;
  }
  if (answeredMs < 0 || s.nowMs - answeredMs >= heartbeatMs) {
    return false;
  }
  s.heartbeatDueMs = answeredMs + heartbeatMs;
  return true;
}

export function flushHeartbeats(s: CoreState): void {
  s.isHeartbeatWanted = false;
  for (const peer of s.peers) {
    sendHeartbeat(s, peer);
  }
}

/** An answer of the own term: the follower is alive and took this node for its leader. */
export function onFollowerReply(
  s: CoreState,
  peer: Peer,
  reply: AppendReply | HeartbeatReply,
): void {
  if (peer.isOfThePast(reply)) {
    return;
  }
  peer.heardMs = s.nowMs;
  const { clockRun = 0 } = reply;
  if (clockRun !== peer.clocks.run && clockRun !== 0 && peer.clocks.run !== 0) {
    peer.restarted();
    s.isAppendWanted = true;
  }
  noteClock(s, peer, reply);
  const sentAtMs = Math.min(reply.sentAtMs, s.nowMs);
  if (sentAtMs > peer.ackedSentAtMs) {
    peer.ackedSentAtMs = sentAtMs;
    peer.promiseMs = reply.promiseMs ?? 0;
    renewLease(s);
  }
  if (reply.readToken > peer.ackedReadToken) {
    peer.ackedReadToken = Math.min(reply.readToken, s.reads.newestToken);
    grantReads(s);
  }
  if (reply.kind === MessageKind.heartbeatReply) {
    noteWallClock(s, peer, reply.wallMs);
    peer.maxLevel = reply.level ?? 0;
  }
  if (reply.kind === MessageKind.appendReply) {
    onAppendReply(s, peer, reply);
    return;
  }
  noteResponseTime(s, peer, reply);
  if (peer.isReplyDue) {
    // Once an interval, however many rounds reads ask for in between.
    peer.isReplyDue = false;
    onPeerAlive(s, peer);
  }
}

/**
 * Another member serves reads too. That it asks says that it followed this leader after its read began: where the two are a
 * quorum, that is all there is to know. Else its read gets a token of its own, or the word of the lease.
 */
export function onReadIndex(s: CoreState, { from, term, run, token }: ReadIndex): void {
  if (s.role !== Role.leader || term !== s.term || s.peer(from) === null) {
    replyToReadIndex(s, from, run, token, NOT_CONFIRMED);
  } else if (isReadable(s) && (s.nowMs < s.leaseUntilMs || isQuorumWith(s, from))) {
    replyToReadIndex(s, from, run, token, s.commitIndex);
  } else {
    confirm(s, token, from, run, s.reads.nextToken(0));
  }
}

/** When a quorum was heard last. */
export function quorumHeardMs(s: CoreState): number {
  const { peers, scratch } = s;
  for (let i = 0; i < peers.length; i++) {
    scratch[i] = (peers[i] as Peer).heardMs;
  }
  return reachedByQuorum(s, s.nowMs);
}

function hasHeardQuorum(s: CoreState): boolean {
  const patience = s.hasWitness && isTakingWitness(s) ? 2 : 1;
  if (s.nowMs - quorumHeardMs(s) < patience * s.options.electionTimeoutMinMs) {
    s.isStallExcused = false;
    return true;
  }
  return false;
}

/**
 * Leader, once a heartbeat: raises the level to the highest one that every member goes along with, observers and those
 * to come included. All have said so in this term, and lately: one that is down may come back as an older version. Only
 * beside a witness it may not be older than witnesses are, so the first replica that is lost can always be replaced.
 */
function raiseLevel(s: CoreState): void {
  const { maxLevel = 0 } = s.options;
  const leastLevel = s.peers.some((peer) => peer.witness !== null) ? WITNESS_LEVEL : 0;
  let level = maxLevel;
  for (const peer of s.peers) {
    if (peer.witness !== null) {
      continue;
    }
    const isHeard = s.nowMs - peer.heardMs < s.options.electionTimeoutMinMs;
    level = Math.min(level, isHeard ? peer.maxLevel : leastLevel);
  }
  if (level <= s.levels.level || !isReadable(s) || s.transferTo !== 0) {
    return;
  }
  appendLevel(s, level);
}

/**
 * The level that the first leader of a group writes as its first entry; 0 for none. A member that responded to the election
 * counts with the level that it reported, which is 0 for a version that reports none. The others count with `assumedLevel`.
 */
function initialLevel(s: CoreState): number {
  const { assumedLevel } = s.config;
  if (assumedLevel === undefined || s.log.lastIndex > 0) {
    return 0;
  }
  let level = s.options.maxLevel ?? 0;
  for (const peer of s.peers) {
    if (peer.witness === null) {
      level = Math.min(level, peer.voteLevel < 0 ? assumedLevel : peer.voteLevel);
    }
  }
  return level;
}

function appendLevel(s: CoreState, level: number): void {
  const { version = "" } = s.config;
  const index = s.log.lastIndex + 1;
  const payload = encodeLevel({ level, version });
  const { lastChain } = s.log;
  appendOwn(s, singleEntry(EntryType.level, payload, index, s.term, nextTimestamp(s), lastChain));
  s.levels.append({ index, level });
  s.out.hasLevelChange = true;
}
