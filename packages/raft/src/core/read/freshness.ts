// Hot path: per message. No closures, no promises.
import type { CoreState } from "../core-state.ts";
import { quorumAckedSentMs } from "./lease.ts";
import type { Append, AppendReply, Heartbeat, HeartbeatReply } from "../message.ts";
import { Role } from "../output.ts";
import type { Peer } from "../replication/progress.ts";
import { isReadable } from "./readable.ts";

/**
 * How old the state of a member is, as a bound by its own clock. A message may wait for long before it is read, so when it
 * arrives says nothing. Each answer of a follower therefore names what its clock shows, and the leader gives that back as
 * soon as it knows that it led at that time: then its commit index covers everything that was committed by then.
 */
export function noteFreshness(s: CoreState): void {
  const hasAll = s.leaderId !== 0 && s.leaderCommitIndex <= s.appliedIndex;
  // A leader knows what is committed only from an entry of its own term on.
  if (hasAll && s.log.termAt(s.leaderCommitIndex) === s.term) {
    s.freshMs = Math.max(s.freshMs, s.coveredMs);
  }
}

/** Follower: the leader's commit index covers all that was committed when this node's clock showed `clockMs`. */
export function noteCovered(s: CoreState, clockMs: number): void {
  // A machine that stood still since then does not know how long ago that was.
  if (clockMs <= s.nowMs && clockMs >= s.partedMs) {
    s.coveredMs = Math.max(s.coveredMs, clockMs);
  }
}

/** Follower: the leader gives a reading of this node's clock back. One of an earlier run means nothing to this one. */
export function hearClock(s: CoreState, { clockMs = 0, clockRun = 0 }: Append | Heartbeat): void {
  s.isClockHeard = clockMs > 0 && clockRun === s.run;
  if (s.isClockHeard) {
    noteCovered(s, clockMs);
  }
}

/** Leader: a follower says what its clock showed when it sent this. */
export function noteClock(s: CoreState, peer: Peer, reply: AppendReply | HeartbeatReply): void {
  const { clockMs = 0, clockRun = 0 } = reply;
  if (clockMs > 0) {
    peer.clocks.note(clockMs, clockRun, s.nowMs);
  }
}

/** Leader: before a message to `peer` is made, decides which reading of its clock goes back with it. */
export function coverClock(s: CoreState, peer: Peer): void {
  // Who takes the message follows this leader at that time: it counts as if it had answered.
  const { ackedSentAtMs } = peer;
  peer.ackedSentAtMs = Infinity;
  peer.clocks.cover(quorumAckedSentMs(s));
  peer.ackedSentAtMs = ackedSentAtMs;
}

/**
 * When the state machine last held everything that was committed; -1 = not known. That a quorum answered a leader says so
 * only when it knows what is committed and has applied it.
 */
export function freshSinceMs(s: CoreState, nowMs: number): number {
  if (s.role === Role.leader && isReadable(s) && s.appliedIndex === s.commitIndex) {
    const ledMs = Math.min(quorumAckedSentMs(s), nowMs);
    return ledMs >= s.partedMs ? Math.max(s.freshMs, ledMs) : s.freshMs;
  }
  return s.freshMs;
}
