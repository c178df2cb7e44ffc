// Hot path: per turn with reads. Bench: apps/bench kv --op get. No closures.
import type { CoreState } from "../core-state.ts";
import type { HeartbeatReply } from "../message.ts";
import type { Peer } from "../replication/progress.ts";
import { sendHeartbeat } from "./remote-reads.ts";

/** A round that is not confirmed for this long is no reason to wait with the next one, which asks every member. */
const PATIENCE_MS = 2;
/** One part in so many of an answer's time goes into what is remembered of its sender. */
const SMOOTHING = 8;

/**
 * Leader: a round of heartbeats has to leave, because reads wait that none asks about. All reads that come while a round
 * is in flight share the next one, which leaves when that is confirmed: few messages, however many reads.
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

/** When a round has to leave although nothing happens until then; Infinity when none has to. */
export function roundDueMs(s: CoreState): number {
  const { reads } = s;
  const { askedToken, confirmedToken, count } = reads;
  if (count === 0 || askedToken <= confirmedToken) {
    return Infinity;
  }
  const hasNew = (reads.tokens[count - 1] as number) > askedToken;
  return hasNew || !reads.isAllAsked ? reads.askedMs + PATIENCE_MS : Infinity;
}

/**
 * Asks as many voters as a quorum needs, those that answer fastest: each message costs a wake-up at both ends. When an
 * answer is late, everybody is asked.
 */
export function startRound(s: CoreState): void {
  const { reads, peers } = s;
  const isLate = reads.askedToken > reads.confirmedToken;
  if (isLate) {
    blameSilent(s);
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

/** Heartbeats leave that carry the newest token, to every member or to some. */
export function noteRound(s: CoreState, isAllAsked: boolean): void {
  const { reads } = s;
  reads.askedToken = reads.newestToken;
  reads.askedMs = s.nowMs;
  reads.isAllAsked = isAllAsked;
}

/** A heartbeat was answered: how long that takes decides who is asked first. */
export function noteResponseTime(s: CoreState, peer: Peer, { sentAtMs }: HeartbeatReply): void {
  if (sentAtMs >= 0 && sentAtMs <= s.nowMs) {
    peer.answerMs += (s.nowMs - sentAtMs - peer.answerMs) / SMOOTHING;
  }
}

/** The same sum as in `roundDueMs`: a rounding apart, and the host would be told of a time that is never reached. */
function isRoundLate(s: CoreState): boolean {
  return s.nowMs >= s.reads.askedMs + PATIENCE_MS;
}

/** The time without an answer counts as that of an answer. */
function blameSilent(s: CoreState): void {
  const { askedToken, askedMs } = s.reads;
  for (const peer of s.peers) {
    if (peer.askedReadToken === askedToken && peer.ackedReadToken < askedToken) {
      peer.answerMs += s.nowMs - askedMs;
    }
  }
}

function fastestUnasked(s: CoreState): Peer | null {
  const { peers, voterPeers, reads } = s;
  let fastest: Peer | null = null;
  for (let i = 0; i < voterPeers; i++) {
    const peer = peers[i] as Peer;
    const isFaster = fastest === null || peer.answerMs < fastest.answerMs;
    if (isFaster && peer.askedReadToken < reads.askedToken) {
      fastest = peer;
    }
  }
  return fastest;
}
