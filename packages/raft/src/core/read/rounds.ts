// Hot path: per turn with reads. Bench: apps/bench kv --op get. No closures.
import type { CoreState } from "../core-state.ts";
import type { HeartbeatReply } from "../message.ts";
import type { Peer } from "../replication/progress.ts";
import { sendHeartbeat } from "./remote-reads.ts";

/** If a round is unconfirmed for this long, the next one starts anyway and goes to every member. */
const ROUND_TIMEOUT_MS = 2;
/** Each sample contributes 1/SMOOTHING to the moving average of a peer's response time. */
const SMOOTHING = 8;

/**
 * Leader: whether pending reads need a new heartbeat round. Reads that arrive while a round is in flight share the next
 * one, which starts when the current one is confirmed. The message count is thus independent of the read rate.
 */
export function isRoundDue(s: CoreState): boolean {
  const { reads } = s;
  const { count } = reads;
  if (count === 0) {
    return false;
  }
  const hasNew = (reads.tokens[count - 1] as number) > reads.askedToken;
  if (reads.askedToken <= reads.confirmedToken) {
    return hasNew;
  }
  return isRoundLate(s) && (hasNew || !reads.isAllAsked);
}

/** Returns when the next round is due if no input arrives; Infinity = never. */
export function roundDueMs(s: CoreState): number {
  const { reads } = s;
  const { askedToken, confirmedToken, count } = reads;
  if (count === 0 || askedToken <= confirmedToken) {
    return Infinity;
  }
  const hasNew = (reads.tokens[count - 1] as number) > askedToken;
  return hasNew || !reads.isAllAsked ? reads.askedMs + ROUND_TIMEOUT_MS : Infinity;
}

/**
 * Sends heartbeats to just enough of the fastest voters to form a quorum, because each message
 * costs a wake-up on both sides. If a reply is late, sends them to all members.
 */
export function startRound(s: CoreState): void {
  const { reads, peers } = s;
  const isLate = reads.askedToken > reads.confirmedToken;
  if (isLate) {
    penalizeSilent(s);
  }
  noteRound(s, isLate || s.nextQuorum !== 0);
  if (reads.isAllAsked) {
    for (const peer of peers) {
      sendHeartbeat(s, peer);
    }
    return;
  }
  for (let left = s.quorum - (s.isOldVoter ? 1 : 0); left > 0; left--) {
    const peer = fastestUnasked(s);
    if (peer !== null) {
      peer.askedReadToken = reads.askedToken;
      sendHeartbeat(s, peer);
    }
  }
}

/** Records that heartbeats with the newest token are being sent to some or all members. */
export function noteRound(s: CoreState, isAllAsked: boolean): void {
  const { reads } = s;
  reads.askedToken = reads.newestToken;
  reads.askedMs = s.nowMs;
  reads.isAllAsked = isAllAsked;
}

/** Updates the peer's heartbeat response time, which determines the voters that a round uses. */
export function noteResponseTime(s: CoreState, peer: Peer, { sentAtMs }: HeartbeatReply): void {
  if (sentAtMs >= 0 && sentAtMs <= s.nowMs) {
    peer.responseMs += (s.nowMs - sentAtMs - peer.responseMs) / SMOOTHING;
  }
}

/**
 * Must use the same expression as `roundDueMs`. With different rounding, the round might not be due
 * at the reported time.
 */
function isRoundLate(s: CoreState): boolean {
  return s.nowMs >= s.reads.askedMs + ROUND_TIMEOUT_MS;
}

/** Adds the time waited so far to the response time of the peers that have not replied. */
function penalizeSilent(s: CoreState): void {
  const { askedToken, askedMs } = s.reads;
  for (const peer of s.peers) {
    if (peer.askedReadToken === askedToken && peer.ackedReadToken < askedToken) {
      peer.responseMs += s.nowMs - askedMs;
    }
  }
}

function fastestUnasked(s: CoreState): Peer | null {
  const { peers, voterPeers, reads } = s;
  let fastest: Peer | null = null;
  for (let i = 0; i < voterPeers; i++) {
    const peer = peers[i] as Peer;
    const isFaster = fastest === null || peer.responseMs < fastest.responseMs;
    if (isFaster && peer.askedReadToken < reads.askedToken) {
      fastest = peer;
    }
  }
  return fastest;
}
