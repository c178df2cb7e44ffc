import type { CoreState } from "../core-state.ts";
import { coverClock, noteCovered, noteFreshness } from "./freshness.ts";
import { commitTermOf } from "../replication/heard-commit.ts";
import { endLease } from "./lease.ts";
import { MessageKind, type NodeId, type ReadIndexReply } from "../message.ts";
import { DropReason } from "../output.ts";
import type { Peer } from "../replication/progress.ts";

/** The index in a `ReadIndexReply` that rejects the request. */
export const NOT_CONFIRMED = -1;

/**
 * Linearizable reads on a non-leader (Raft thesis, section 6.4). The node asks the leader for the index that it must
 * apply before it responds. The leader assigns the request a token and confirms it like a local read.
 */
export function askLeader(s: CoreState, token: number): void {
  s.askedReads.add(token, s.nowMs);
  sendReadIndex(s);
}

/** A reply also covers every earlier request, because the leader confirmed its leadership after all of them. */
export function onReadIndexReply(s: CoreState, reply: ReadIndexReply): void {
  if (reply.term !== s.term || reply.from !== s.leaderId || reply.run !== s.run) {
    return;
  }
  const { askedReads, out } = s;
  let count = 0;
  while (count < askedReads.count && (askedReads.numbers[count] as number) <= reply.token) {
    count++;
  }
  if (count === 0) {
    return;
  }
  if (reply.index === NOT_CONFIRMED) {
    drop(s, count);
    return;
  }
  const sinceMs = askedReads.sinceMs[count - 1] as number;
  for (const token of askedReads.take(count)) {
    if (token !== 0) {
      (out.readGrants ??= []).push({ token, index: reply.index });
    }
  }
  s.leaderCommitIndex = Math.max(s.leaderCommitIndex, reply.index);
  noteCovered(s, sinceMs);
  noteFreshness(s);
}

/** Follower, on every tick: resends a request that may have been lost, and drops reads that timed out. */
export function tickAskedReads(s: CoreState): void {
  const { askedReads, nowMs, options } = s;
  let count = 0;
  while (
    count < askedReads.count &&
    nowMs - (askedReads.sinceMs[count] as number) >= options.electionTimeoutMinMs
  ) {
    count++;
  }
  if (count > 0) {
    drop(s, count);
  }
  if (askedReads.count > 0 && nowMs - askedReads.sentMs >= options.heartbeatMs) {
    askedReads.sentMs = nowMs;
    sendReadIndex(s);
  }
  const hasClockEcho = s.isClockHeard || s.leaderId === 0;
  if (!hasClockEcho && askedReads.count === 0 && nowMs - askedReads.sentMs >= options.heartbeatMs) {
    // Until the leader echoes a clock reading, only a read index shows how fresh this replica is.
    askLeader(s, 0);
  }
}

/** Drops all forwarded reads after a leader change. */
export function dropAskedReads(s: CoreState): void {
  drop(s, s.askedReads.count);
}

/** Leader: responds to a forwarded read with its read `index`, or with `NOT_CONFIRMED`. */
export function replyToReadIndex(
  s: CoreState,
  to: NodeId,
  run: number,
  token: number,
  index: number,
): void {
  const peer = s.peer(to);
  if (index !== NOT_CONFIRMED && peer !== null) {
    // Otherwise the requester would learn the commit index only with the next regular heartbeat.
    sendHeartbeat(s, peer);
  }
  s.out.send({
    kind: MessageKind.readIndexReply,
    from: s.id,
    to,
    term: s.term,
    run,
    token,
    index,
  });
}

export function sendHeartbeat(s: CoreState, peer: Peer): void {
  if (peer.witness !== null) {
    return;
  }
  coverClock(s, peer);
  const isLeaseless = !s.options.leaseReads;
  if (isLeaseless) {
    peer.freedMs = s.nowMs;
    endLease(s);
  }
  peer.sentCommitIndex = Math.min(peer.matchIndex, s.commitIndex);
  s.out.send({
    kind: MessageKind.heartbeat,
    from: s.id,
    to: peer.id,
    term: s.term,
    commitIndex: peer.sentCommitIndex,
    leaderCommitIndex: s.commitIndex,
    sentAtMs: s.nowMs,
    readToken: s.reads.newestToken,
    clockMs: peer.clocks.coveredMs,
    clockRun: peer.clocks.run,
    isLeaseless,
    commitTerm: commitTermOf(s),
  });
}

function drop(s: CoreState, count: number): void {
  for (const token of s.askedReads.take(count)) {
    if (token !== 0) {
      (s.out.readDrops ??= []).push({ token, reason: DropReason.leadershipLost });
    }
  }
}

/** Sends only the newest request, because its reply covers all earlier ones. */
function sendReadIndex(s: CoreState): void {
  s.out.send({
    kind: MessageKind.readIndex,
    from: s.id,
    to: s.leaderId,
    term: s.term,
    run: s.run,
    token: s.askedReads.newestNumber,
  });
}
