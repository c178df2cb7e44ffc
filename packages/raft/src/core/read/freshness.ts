// Hot path: per message. No closures, no promises.
import type { CoreState } from "../core-state.ts";
import { quorumAckedSentMs } from "./lease.ts";
import type { Append, AppendReply, Heartbeat, HeartbeatReply } from "../message.ts";
import { Role } from "../output.ts";
import type { Peer } from "../replication/progress.ts";
import { isReadable } from "./readable.ts";

/**
 * Updates the staleness bound of a member, measured on its own clock. A message can be delayed indefinitely, so its
 * arrival time proves nothing. Instead, each follower reply carries a clock reading, and the leader echoes it once it
 * has confirmed that it was leader at that time. Its commit index then covers everything committed by that reading.
 */
export function noteFreshness(s: CoreState): void {
  const hasAll = s.leaderId !== 0 && s.leaderCommitIndex <= s.appliedIndex;
  // A leader's commit index is reliable only once it has committed an entry of its own term.
  if (hasAll && s.log.termAt(s.leaderCommitIndex) === s.term) {
    s.freshMs = Math.max(s.freshMs, s.coveredMs);
  }
}

/** Follower: records that the leader's commit index covers everything committed by local time `clockMs`. */
export function noteCovered(s: CoreState, clockMs: number): void {
  // The age of a reading from before a machine suspension is unknown.
  if (clockMs <= s.nowMs && clockMs >= s.suspendedMs) {
    s.coveredMs = Math.max(s.coveredMs, clockMs);
  }
}

/** Follower: handles a clock reading that the leader echoed. Readings from an earlier run are ignored. */
export function hearClock(s: CoreState, { clockMs = 0, clockRun = 0 }: Append | Heartbeat): void {
  s.isClockHeard = clockMs > 0 && clockRun === s.run;
  if (s.isClockHeard) {
    noteCovered(s, clockMs);
  }
}

/** Leader: records the clock reading in a follower's reply. */
export function noteClock(s: CoreState, peer: Peer, reply: AppendReply | HeartbeatReply): void {
  const { clockMs = 0, clockRun = 0 } = reply;
  if (clockMs > 0) {
    peer.clocks.note(clockMs, clockRun, s.nowMs);
  }
}

/** Leader: selects the clock reading to echo in the next message to `peer`. */
export function coverClock(s: CoreState, peer: Peer): void {
  // A peer that accepts the message follows this leader at that time, so it counts toward the quorum.
  const { ackedSentAtMs } = peer;
  peer.ackedSentAtMs = Infinity;
  peer.clocks.cover(quorumAckedSentMs(s));
  peer.ackedSentAtMs = ackedSentAtMs;
}

/**
 * Returns the last time at which the state machine had everything committed; -1 = unknown. On a
 * leader, quorum acknowledgements count only if its commit index is reliable and applied.
 */
export function freshSinceMs(s: CoreState, nowMs: number): number {
  if (s.role === Role.leader && isReadable(s) && s.appliedIndex === s.commitIndex) {
    const ledMs = Math.min(quorumAckedSentMs(s), nowMs);
    return ledMs >= s.suspendedMs ? Math.max(s.freshMs, ledMs) : s.freshMs;
  }
  return s.freshMs;
}
