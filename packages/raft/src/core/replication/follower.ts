// Hot path: per message. No closures, no promises.
import { type EntryBatch, sliceBatch } from "../../entry/entry-batch.ts";
import { conflictHint } from "./conflict-hint.ts";
import type { CoreState } from "../core-state.ts";
import { hearClock, noteFreshness } from "../read/freshness.ts";
import { hearCommit } from "./heard-commit.ts";
import { invariant } from "../invariant.ts";
import { reconfigure } from "../membership/reconfigure.ts";
import { type Append, type Heartbeat, MessageKind, type NodeId } from "../message.ts";
import { Role } from "../output.ts";
import { becomeFollower } from "../election/role.ts";
import { leaderHeard, promiseMs } from "../election/timing.ts";
import { DiscardedEntryError, startsHistory } from "../history.ts";

export function onAppend(s: CoreState, append: Append): void {
  if (append.term < s.term) {
    // The rejection tells the stale leader the current term.
    rejectAppend(s, append, 0, 0, -1, 0);
    return;
  }
  follow(s, append.from, append.term);
  s.leaderCommitIndex = Math.max(s.leaderCommitIndex, append.commitIndex);
  hearCommit(s, append.commitIndex, append.commitTerm);
  hearClock(s, append);
  if (!isPrevMatching(s, append)) {
    const { prevIndex, prevTerm } = append;
    const hintIndex = conflictHint(s.log.runs, prevIndex, prevTerm, s.commitIndex);
    const hintTerm = Math.max(s.log.termAt(hintIndex), 0);
    rejectAppend(s, append, hintIndex, hintTerm, append.sentAtMs, append.readToken);
    return;
  }
  const verifiedIndex = takeEntries(s, append);
  noteFreshness(s);
  commitTo(s, Math.min(append.commitIndex, verifiedIndex));
  acknowledge(s, append, verifiedIndex);
}

/**
 * The reply carries the current term, so it echoes nothing from a heartbeat of an earlier term. That sender
 * may be leader again and would attribute the echo to this term. It could then extend its lease without a
 * promise, or confirm reads incorrectly, because a restarted node reuses its tokens.
 */
export function onHeartbeat(s: CoreState, heartbeat: Heartbeat): void {
  const isCurrentTerm = heartbeat.term >= s.term;
  if (isCurrentTerm) {
    follow(s, heartbeat.from, heartbeat.term);
    s.leaderCommitIndex = Math.max(s.leaderCommitIndex, heartbeat.leaderCommitIndex);
    hearCommit(s, heartbeat.leaderCommitIndex, heartbeat.commitTerm);
    s.isLeaderLeaseless = heartbeat.isLeaseless === true;
    hearClock(s, heartbeat);
    // The leader sends only a commit index that this node has acknowledged. But an earlier run may
    // have had a different log.
    const { clockRun = 0 } = heartbeat;
    if (clockRun === s.run || clockRun === 0) {
      commitTo(s, Math.min(heartbeat.commitIndex, s.log.lastIndex));
    }
    noteFreshness(s);
  }
  s.out.send({
    kind: MessageKind.heartbeatReply,
    from: s.id,
    to: heartbeat.from,
    term: s.term,
    sentAtMs: isCurrentTerm ? heartbeat.sentAtMs : -1,
    readToken: isCurrentTerm ? heartbeat.readToken : 0,
    wallMs: s.wallMs,
    clockMs: s.nowMs,
    clockRun: s.run,
    promiseMs: promiseMs(s),
    level: s.options.maxLevel ?? 0,
  });
}

/** Sends the leader the acks whose writes have become durable. */
export function releaseAcks(s: CoreState): void {
  const to = s.acks.to;
  const ack = s.acks.release(s.writes.durableSequence);
  if (ack !== null) {
    pushAck(s, to, ack.index, ack.sentAtMs, ack.readToken);
  }
}

export function follow(s: CoreState, leaderId: NodeId, term: number): void {
  invariant(
    term > s.term || (s.role !== Role.leader && (s.leaderId === 0 || s.leaderId === leaderId)),
    "a term has one leader",
  );
  becomeFollower(s, term, leaderId);
  leaderHeard(s);
}

function isPrevMatching(s: CoreState, append: Append): boolean {
  const { prevIndex, prevTerm } = append;
  if (prevIndex > s.commitIndex) {
    return s.log.termAt(prevIndex) === prevTerm;
  }
  // Committed entries match the log of every future leader, including compacted ones.
  assertCommitted(s, prevIndex, prevTerm);
  return true;
}

/** Stops a replica that has committed another entry at `index`, which a new history has discarded. */
export function assertCommitted(s: CoreState, index: number, term: number): void {
  const ownTerm = s.log.termAt(index);
  if (ownTerm < 0 ? startsHistory(s.log.runs.prevTerm, term) : ownTerm !== term) {
    failConflict(s, index, "a leader has every committed entry");
  }
}

function failConflict(s: CoreState, index: number, claim: string): never {
  invariant(sharedCommitIndex(s) === 0, claim);
  throw new DiscardedEntryError(index);
}

/** The commit index, if the leader is certain to have those entries. The leader of a later history may lack them. */
function sharedCommitIndex(s: CoreState): number {
  return startsHistory(s.log.termAt(s.commitIndex), s.term) ? 0 : s.commitIndex;
}

/** Appends the new entries, truncating the log only at a conflict. Returns the last verified index. */
function takeEntries(s: CoreState, append: Append): number {
  let next = append.prevIndex + 1;
  for (const batch of append.batches) {
    invariant(
      batch.firstIndex === next && batch.term <= append.term,
      "appended entries are consecutive",
    );
    next = batch.lastIndex + 1;
    takeBatch(s, batch);
  }
  return next - 1;
}

function takeBatch(s: CoreState, batch: EntryBatch): void {
  const log = s.log;
  let from = batch.firstIndex;
  if (from < log.firstIndex) {
    assertCommitted(s, from, batch.term);
  }
  if (from <= log.lastIndex) {
    from = firstDifferent(s, batch);
    if (from > batch.lastIndex) {
      return;
    }
  }
  const part = sliceBatch(batch, from, batch.lastIndex);
  let isReconfigured = false;
  if (from <= log.lastIndex) {
    if (from <= s.commitIndex) {
      failConflict(s, from, "a committed entry is never truncated");
    }
    log.truncate(from, part.prevChain);
    s.writes.truncated(from);
    isReconfigured = s.configs.truncate(from);
    s.levels.truncate(from);
  }
  log.append(part);
  const { level } = s.levels;
  if (s.configs.append(part, s.levels) || isReconfigured) {
    reconfigure(s);
  }
  s.out.hasLevelChange ||= s.levels.level > level;
}

/**
 * Returns the first index of `batch` that the log lacks, or an index after `batch.lastIndex` if it
 * has them all. Entries with the same (index, term) are identical.
 */
function firstDifferent(s: CoreState, batch: EntryBatch): number {
  const from = Math.max(batch.firstIndex, s.log.firstIndex);
  if (from > batch.lastIndex || s.log.termAt(from) !== batch.term) {
    return from;
  }
  const runEnd = s.log.runs.runEnd(from);
  assertSame(s, batch, Math.min(runEnd, batch.lastIndex));
  return runEnd + 1;
}

/**
 * If votes were lost, two leaders of one term may have written different entries at one index. The chain checksum
 * detects this for entries in memory, and the group stops before it acknowledges an entry that it does not have.
 */
function assertSame(s: CoreState, batch: EntryBatch, index: number): void {
  const own = s.log.slice(index, index, 1)?.[0];
  invariant(
    own === undefined || own.chain === sliceBatch(batch, index, index).chain,
    "entries with the same index and term are identical",
  );
}

function commitTo(s: CoreState, index: number): void {
  if (index > s.commitIndex) {
    s.commitIndex = index;
  }
}

/** Sends the ack once the entries that it covers and the current term are durable. */
function acknowledge(s: CoreState, append: Append, verifiedIndex: number): void {
  const writes = s.writes;
  // Committed entries match the leader's, so even an outdated append can acknowledge all of them.
  const index =
    verifiedIndex >= s.commitIndex
      ? verifiedIndex
      : Math.max(verifiedIndex, Math.min(sharedCommitIndex(s), writes.durableIndex));
  const sequence = Math.max(writes.sequenceCovering(index), writes.hardStateSequence);
  if (sequence <= writes.durableSequence) {
    pushAck(s, append.from, index, append.sentAtMs, append.readToken);
  } else {
    s.acks.hold(append.from, sequence, index, append.sentAtMs, append.readToken);
  }
}

/** Acknowledges the committed entries to the leader once they are durable, after it has sent a snapshot. */
export function acknowledgeCommitted(s: CoreState, to: NodeId, snapshotIndex: number): void {
  if (to === 0 || to === s.id) {
    return;
  }
  const { writes } = s;
  const index = Math.min(sharedCommitIndex(s) || snapshotIndex, s.commitIndex, s.log.lastIndex);
  const sequence = Math.max(writes.sequenceCovering(index), writes.hardStateSequence);
  if (sequence <= writes.durableSequence) {
    pushAck(s, to, index, -1, 0);
  } else {
    s.acks.hold(to, sequence, index, -1, 0);
  }
}

function pushAck(
  s: CoreState,
  to: NodeId,
  index: number,
  sentAtMs: number,
  readToken: number,
): void {
  s.out.send({
    kind: MessageKind.appendReply,
    from: s.id,
    to,
    term: s.term,
    accepted: true,
    index,
    hintIndex: 0,
    hintTerm: 0,
    sentAtMs,
    readToken,
    clockMs: s.nowMs,
    clockRun: s.run,
    promiseMs: promiseMs(s),
  });
}

function rejectAppend(
  s: CoreState,
  append: Append,
  hintIndex: number,
  hintTerm: number,
  sentAtMs: number,
  readToken: number,
): void {
  s.out.send({
    kind: MessageKind.appendReply,
    from: s.id,
    to: append.from,
    term: s.term,
    accepted: false,
    index: append.prevIndex,
    hintIndex,
    hintTerm,
    sentAtMs,
    readToken,
    clockMs: s.nowMs,
    clockRun: s.run,
    promiseMs: promiseMs(s),
  });
}
