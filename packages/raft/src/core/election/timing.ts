import type { CoreState } from "../core-state.ts";
import { Role } from "../output.ts";
import { nextRandom, randomBetween } from "../random.ts";

/** The first leader of a group asks again after such a part of a timeout, while the others may have to begin yet. */
const FIRST_ROUND_PART = 1 / 16;

/** Starts a round: another random timeout, so that equals do not tie forever. */
export function startElectionTimer(s: CoreState): void {
  const isFirst = s.term === 0 && s.config.firstLeader === s.id;
  s.randomState = nextRandom(s.randomState);
  s.electionTimeoutMs =
    randomBetween(s.randomState, s.options.electionTimeoutMinMs, s.options.electionTimeoutMaxMs) *
    (isFirst ? FIRST_ROUND_PART : 1);
  s.electionDeadlineMs = s.nowMs + s.electionTimeoutMs;
}

/** The same round starts over; with another timeout when the options have changed since it was drawn. */
export function restartElectionTimer(s: CoreState): void {
  const { electionTimeoutMinMs, electionTimeoutMaxMs } = s.options;
  if (s.electionTimeoutMs < electionTimeoutMinMs || s.electionTimeoutMs > electionTimeoutMaxMs) {
    startElectionTimer(s);
  } else {
    s.electionDeadlineMs = s.nowMs + s.electionTimeoutMs;
  }
}

/**
 * A candidate that a witness refuses may still get the vote of the one that the witness would elect, whose timer starts over
 * with each vote. So it waits with the next round until that one has had its turn.
 */
export function yieldElection(s: CoreState): void {
  s.electionDeadlineMs = s.nowMs + s.electionTimeoutMs + s.options.electionTimeoutMaxMs;
}

export function leaderHeard(s: CoreState): void {
  s.heardLeaderMs = s.nowMs;
  s.isStallExcused = false;
  restartElectionTimer(s);
}

/**
 * Whether a rival of the leader is refused. Depends on time alone, not on whether the leader's term
 * is still ours: its lease counts on every voter that answered it, until its own clock says otherwise.
 */
export function isLeaderAlive(s: CoreState): boolean {
  return s.role === Role.leader || s.nowMs - s.heardLeaderMs < s.options.electionTimeoutMinMs;
}

/** For how long a follower gives no vote to a rival of the leader that it hears now, and stands for none; -1 = not at all. */
export function promiseMs(s: CoreState): number {
  return s.isLeaderLeaseless ? -1 : s.options.electionTimeoutMinMs;
}

/**
 * True once after the process did not run for a good part of an election timeout: what others sent
 * meanwhile still waits in the sockets, and is heard before time is held against them.
 */
export function excuseStall(s: CoreState, sinceLastTickMs: number): boolean {
  if (s.isStallExcused || sinceLastTickMs * 2 <= s.options.electionTimeoutMinMs) {
    return false;
  }
  s.isStallExcused = true;
  return true;
}
