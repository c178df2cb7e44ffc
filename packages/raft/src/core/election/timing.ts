import type { CoreState } from "../core-state.ts";
import { Role } from "../output.ts";
import { nextRandom, randomBetween } from "../random.ts";

/**
 * The first leader of a new group retries after this fraction of a timeout, because the other
 * members may not have started yet.
 */
const FIRST_ROUND_PART = 1 / 16;
/** A campaign is delayed by this multiple of the state machine's latency. */
const DELAY_FACTOR = 4;

/** Starts an election round with a new random timeout, which breaks ties between candidates. */
export function startElectionTimer(s: CoreState): void {
  const isFirst = s.term === 0 && s.config.firstLeader === s.id;
  s.randomState = nextRandom(s.randomState);
  s.electionTimeoutMs =
    randomBetween(s.randomState, s.options.electionTimeoutMinMs, s.options.electionTimeoutMaxMs) *
    (isFirst ? FIRST_ROUND_PART : 1);
  s.electionDeadlineMs = s.nowMs + s.electionTimeoutMs;
}

/** Restarts the timer with the same timeout, unless the options have changed and it is out of range. */
export function restartElectionTimer(s: CoreState): void {
  const { electionTimeoutMinMs, electionTimeoutMaxMs } = s.options;
  if (s.electionTimeoutMs < electionTimeoutMinMs || s.electionTimeoutMs > electionTimeoutMaxMs) {
    startElectionTimer(s);
  } else {
    s.electionDeadlineMs = s.nowMs + s.electionTimeoutMs;
  }
}

/**
 * Delays the next round of a candidate that the witness rejected. Otherwise it could keep getting the vote
 * of the replica that the witness would elect, and each vote resets that replica's timer.
 */
export function yieldElection(s: CoreState): void {
  s.electionDeadlineMs = s.nowMs + s.electionTimeoutMs + s.options.electionTimeoutMaxMs;
}

/**
 * A node with a slow state machine campaigns late, so that a healthy one wins. The delay is bounded, because this node may be the
 * only one whose log can win, and because all state machines may be slow.
 */
export function campaignDelayMs(s: CoreState): number {
  return Math.min(DELAY_FACTOR * s.applyMs, s.options.electionTimeoutMaxMs);
}

export function leaderHeard(s: CoreState): void {
  s.heardLeaderMs = s.nowMs;
  s.isLeaderDown = false;
  s.logEnds = null;
  s.recoveryWaitUntilMs = 0;
  s.isStallExcused = false;
  restartElectionTimer(s);
}

/**
 * Whether other candidates must be rejected. This depends only on time, not on the current term, because the
 * leader's lease relies on every voter that responded until it expires on the leader's clock.
 */
export function isLeaderAlive(s: CoreState): boolean {
  return (
    s.role === Role.leader ||
    (!s.isLeaderDown && s.nowMs - s.heardLeaderMs < s.options.electionTimeoutMinMs) ||
    s.nowMs < s.postponedUntilMs
  );
}

/** How long a follower promises not to vote or campaign after a message from the leader; -1 = no promise. */
export function promiseMs(s: CoreState): number {
  return s.isLeaderLeaseless || s.isLeaderDown ? -1 : s.options.electionTimeoutMinMs;
}

/**
 * Returns true once after the process stalled for over half an election timeout. Messages from that
 * period may still be in the sockets, and must be processed before a timeout fires.
 */
export function excuseStall(s: CoreState, sinceLastTickMs: number): boolean {
  if (s.isStallExcused || sinceLastTickMs * 2 <= s.options.electionTimeoutMinMs) {
    return false;
  }
  s.isStallExcused = true;
  return true;
}
