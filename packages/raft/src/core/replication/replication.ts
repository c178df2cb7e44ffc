// Hot path: per message. No closures, no promises.
import { advanceCommit } from "./commit.ts";
import { nextAfterRejection } from "./conflict-hint.ts";
import type { CoreState } from "../core-state.ts";
import { coverClock } from "../read/freshness.ts";
import { commitTermOf } from "./heard-commit.ts";
import { mayReplaceLog } from "./low-space.ts";
import { type AppendReply, MessageKind } from "../message.ts";
import { type Peer, ProgressState } from "./progress.ts";
import { sendHeartbeat } from "../read/remote-reads.ts";
import { advanceTransfer } from "../election/transfer.ts";
import { byteLength, type EntryBatch } from "../../entry/entry-batch.ts";
import { NONE } from "../../entry/short-lists.ts";

/** Limits how often a group changes connections, because each change may send entries twice. */
const BULK_HOLD_MS = 100;

/** Leader: sends each follower what it can after the steps since the last `take`, batched into few messages. */
export function flushAppends(s: CoreState): void {
  s.isAppendWanted = false;
  for (const peer of s.peers) {
    if (peer.state === ProgressState.probe) {
      probe(s, peer);
    } else if (peer.state === ProgressState.replicate) {
      replicate(s, peer);
    }
  }
}

export function onAppendReply(s: CoreState, peer: Peer, reply: AppendReply): void {
  peer.isCommitAwaited = reply.isCommitAwaited === true;
  if (reply.accepted) {
    onAccepted(s, peer, reply.index);
  } else {
    onRejected(s, peer, reply);
  }
}

/** Leader: notifies the followers that wait for commits, unless a message of this turn already did. */
export function notifyCommit(s: CoreState): void {
  for (const peer of s.peers) {
    if (peer.isCommitAwaited && peer.sentCommitIndex < Math.min(peer.matchIndex, s.commitIndex)) {
      sendHeartbeat(s, peer);
    }
  }
}

function onAccepted(s: CoreState, peer: Peer, index: number): void {
  if (index > s.log.lastIndex || index < peer.matchIndex) {
    return;
  }
  const hasAdvanced = index > peer.matchIndex;
  peer.matchIndex = index;
  peer.inflight.freeTo(index);
  const canContinue = peer.state === ProgressState.snapshot && s.log.termAt(index) >= 0;
  if (peer.state === ProgressState.probe || canContinue) {
    peer.becomeReplicate(index + 1);
  } else if (peer.nextIndex <= index) {
    peer.nextIndex = index + 1;
  }
  s.isAppendWanted ||= maySend(s, peer);
  if (hasAdvanced) {
    advanceCommit(s);
    if (s.transferTo === peer.id) {
      advanceTransfer(s);
    }
  }
}

/**
 * Ignores stale rejections, because backing up needlessly sends entries twice. A rejection is stale if
 * its entry has matched since, or if it is not for the probe in flight. It is also stale if it echoes
 * no send time: the append had an earlier term, and the logs were not compared.
 */
function onRejected(s: CoreState, peer: Peer, reply: AppendReply): void {
  if (
    reply.sentAtMs < 0 ||
    reply.index <= peer.matchIndex ||
    peer.state === ProgressState.snapshot
  ) {
    return;
  }
  if (peer.state === ProgressState.probe && reply.index !== peer.nextIndex - 1) {
    return;
  }
  const { hintIndex, hintTerm } = reply;
  const next = nextAfterRejection(s.log.runs, reply.index, hintIndex, hintTerm, peer.matchIndex);
  const wasProbe = peer.state === ProgressState.probe;
  peer.becomeProbe(next);
  if (wasProbe && next === hintIndex + 1 && s.log.termAt(hintIndex) === hintTerm) {
    // A matching entry proves that the logs match up to it, so probing is done. A follower that was in replicate
    // state stays in probe state, which ignores the rejections of the remaining pipelined appends.
    peer.becomeReplicate(next);
  }
  s.isAppendWanted = true;
}

/** The follower is alive but may have missed messages, so retry. */
export function onPeerAlive(s: CoreState, peer: Peer): void {
  peer.isLogReadHeld = false;
  if (peer.state === ProgressState.probe) {
    peer.isProbeBare = peer.isProbeSent;
    peer.isProbeSent = false;
  } else if (peer.state === ProgressState.replicate) {
    // Heartbeats overtake appends and do not wait for the disk, so a recent append is probably still in flight.
    const isOverdue = s.nowMs - peer.entriesSentMs >= s.options.heartbeatMs;
    peer.isProbeWanted = isOverdue && peer.matchIndex < peer.nextIndex - 1;
  }
  s.isAppendWanted ||= maySend(s, peer);
}

/** Whether the next `take` may have a message for this follower. */
function maySend(s: CoreState, peer: Peer): boolean {
  const isCaughtUp = peer.state === ProgressState.replicate && peer.nextIndex > s.log.lastIndex;
  return !isCaughtUp || peer.isProbeWanted || peer.isCommitAwaited;
}

/** Messages to the follower were lost, so pipelined appends cannot be relied on. */
export function onUnreachable(peer: Peer): void {
  if (peer.state === ProgressState.snapshot) {
    // The snapshot transfer is notified separately, and either fails or continues.
    return;
  }
  if (peer.state === ProgressState.replicate) {
    peer.becomeProbe(peer.matchIndex + 1);
  }
  // An immediate retry could fail in a tight loop, so wait for the next heartbeat reply.
  peer.isProbeSent = true;
}

/** Handles entries read from the log for a lagging follower. They are sent only if it still needs them. */
export function onLogRead(
  s: CoreState,
  peer: Peer,
  firstIndex: number,
  batches: readonly EntryBatch[],
): void {
  if (peer.logReadIndex !== firstIndex) {
    return;
  }
  peer.logReadIndex = 0;
  s.isAppendWanted = true;
  if (peer.state !== ProgressState.replicate || peer.nextIndex !== firstIndex) {
    return;
  }
  // The preceding entry, whose term the append needs, may have been compacted in the meantime.
  const isHeadGone = s.log.termAt(firstIndex - 1) < 0;
  if (batches.length === 0 || isHeadGone || !isOfThisLog(s, firstIndex, batches)) {
    peer.isLogReadHeld = true;
    return;
  }
  sendEntries(s, peer, joinTail(s, batches));
}

/** Adds the entries that follow in memory, if any, so that both go in one message. */
function joinTail(s: CoreState, batches: readonly EntryBatch[]): readonly EntryBatch[] {
  const left = s.options.maxAppendBytes - byteLength(batches);
  const next = (batches[batches.length - 1] as EntryBatch).lastIndex + 1;
  const tail = left > 0 ? s.log.slice(next, s.log.lastIndex, left) : null;
  return tail === null || byteLength(tail) > left ? batches : batches.concat(tail);
}

/** A log read may return entries that have been truncated since. */
function isOfThisLog(s: CoreState, firstIndex: number, batches: readonly EntryBatch[]): boolean {
  let next = firstIndex;
  for (const batch of batches) {
    if (
      batch.firstIndex !== next ||
      s.log.termAt(next) !== batch.term ||
      s.log.termAt(batch.lastIndex) !== batch.term
    ) {
      return false;
    }
    next = batch.lastIndex + 1;
  }
  return true;
}

function probe(s: CoreState, peer: Peer): void {
  if (peer.isProbeSent) {
    return;
  }
  const isBare = peer.isProbeBare || peer.isPaused;
  const batches = isBare
    ? null
    : s.log.slice(peer.nextIndex, s.log.lastIndex, s.options.maxAppendBytes);
  if (!isBare) {
    chooseConnection(s, peer, batches ?? NONE);
  }
  if (peer.nextIndex >= s.firstReplayableIndex && sendAppend(s, peer, batches ?? NONE)) {
    peer.isProbeSent = true;
  } else {
    needsSnapshot(s, peer);
  }
}

function needsSnapshot(s: CoreState, peer: Peer): void {
  if (!mayReplaceLog(s, peer)) {
    // The next heartbeat reply repeats the decision.
    peer.becomeProbe(peer.nextIndex);
    peer.isProbeSent = true;
    return;
  }
  peer.becomeSnapshot();
  s.out.snapshots().sends.push(peer.id);
}

function replicate(s: CoreState, peer: Peer): void {
  // A snapshot replaces the log of a paused follower once all its entries are deleted, and so frees its disk.
  if (peer.nextIndex < (peer.isPaused ? s.log.firstIndex : s.firstReplayableIndex)) {
    needsSnapshot(s, peer);
    return;
  }
  const { windowAppends, maxAppendBytes } = s.options;
  const sharedBytes = s.config.sendQueues?.bulkBytes(peer.id) ?? Infinity;
  const windowBytes = Math.min(s.options.windowBytes, sharedBytes);
  const lastIndex = peer.isPaused ? 0 : s.log.lastIndex;
  const firstSent = peer.nextIndex;
  while (peer.nextIndex <= lastIndex && peer.inflight.count < windowAppends) {
    const room = windowBytes - peer.inflight.bytes;
    if (room <= 0) {
      break;
    }
    const maxBytes = Math.min(room, maxAppendBytes);
    const batches = s.log.slice(peer.nextIndex, lastIndex, maxBytes);
    if (batches === null) {
      if (peer.nextIndex < s.log.firstIndex) {
        needsSnapshot(s, peer);
        return;
      }
      requestLogRead(s, peer, maxBytes);
      break;
    }
    sendEntries(s, peer, batches);
  }
  const isProbeLost =
    peer.isProbeWanted && peer.nextIndex === firstSent && !sendAppend(s, peer, NONE);
  peer.isProbeWanted = false;
  if (isProbeLost) {
    needsSnapshot(s, peer);
  }
}

function requestLogRead(s: CoreState, peer: Peer, maxBytes: number): void {
  if (peer.logReadIndex !== 0 || peer.isLogReadHeld) {
    return;
  }
  peer.logReadIndex = peer.nextIndex;
  (s.out.logReads ??= []).push({
    to: peer.id,
    firstIndex: peer.nextIndex,
    lastIndex: s.log.tailFirstIndex - 1,
    maxBytes,
  });
}

/**
 * A follower that lacks only a few bytes gets them over the heartbeat connection, ahead of other groups' bulk data. Either
 * connection may overtake the other, so the entries in flight are sent again after a change. The follower would reject a gap.
 */
function chooseConnection(s: CoreState, peer: Peer, batches: readonly EntryBatch[]): void {
  const { sendQueues } = s.config;
  if (sendQueues === undefined) {
    return;
  }
  const { inflight, matchIndex, nextIndex } = peer;
  const hasMore = (batches.at(-1)?.lastIndex ?? nextIndex - 1) < s.log.lastIndex;
  if (hasMore || inflight.bytes + byteLength(batches) > sendQueues.urgentBytes(peer.id)) {
    peer.bulkUntilMs = s.nowMs + BULK_HOLD_MS;
  }
  const isUrgent = s.nowMs >= peer.bulkUntilMs;
  if (isUrgent === peer.isUrgent || inflight.count === 0) {
    peer.isUrgent = isUrgent;
    return;
  }
  const maxBytes = Math.min(inflight.bytes, s.options.maxAppendBytes);
  const sent = s.log.slice(matchIndex + 1, nextIndex - 1, maxBytes) ?? NONE;
  const isResent =
    sent.at(-1)?.lastIndex === nextIndex - 1 && sendAppend(s, peer, sent, matchIndex);
  peer.isUrgent = isUrgent && isResent;
}

function sendEntries(s: CoreState, peer: Peer, batches: readonly EntryBatch[]): void {
  chooseConnection(s, peer, batches);
  sendAppend(s, peer, batches);
  const lastIndex = (batches[batches.length - 1] as EntryBatch).lastIndex;
  peer.inflight.add(lastIndex, byteLength(batches));
  peer.nextIndex = lastIndex + 1;
  peer.entriesSentMs = s.nowMs;
}

/** Returns false if the entry at `prevIndex` was compacted. */
function sendAppend(
  s: CoreState,
  peer: Peer,
  batches: readonly EntryBatch[],
  prevIndex: number = peer.nextIndex - 1,
): boolean {
  const prevTerm = s.log.termAt(prevIndex);
  if (prevTerm < 0) {
    return false;
  }
  coverClock(s, peer);
  peer.sentCommitIndex = s.commitIndex;
  s.out.send({
    kind: MessageKind.append,
    from: s.id,
    to: peer.id,
    term: s.term,
    prevIndex,
    prevTerm,
    batches,
    commitIndex: s.commitIndex,
    sentAtMs: s.nowMs,
    readToken: s.reads.newestToken,
    clockMs: peer.clocks.coveredMs,
    clockRun: peer.clocks.run,
    commitTerm: commitTermOf(s),
  });
  return true;
}
