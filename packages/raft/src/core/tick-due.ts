import type { CoreState } from "./core-state.ts";
import { quorumHeardMs } from "./replication/leader.ts";
import { Role } from "./output.ts";

/**
 * Returns the time before which ticks have no effect, provided that the group only appends, commits
 * and sends heartbeats. 0 = other work is in progress, and every tick may matter.
 */
export function tickDueMs(s: CoreState): number {
  if (s.role === Role.leader) {
    const isPlain = s.isVoter && s.transferTo === 0 && !s.hasWitness && s.reads.count === 0;
    const patienceMs = s.options.electionTimeoutMinMs;
    return isPlain ? Math.min(s.heartbeatDueMs, quorumHeardMs(s) + patienceMs) : 0;
  }
  const isLed = s.role === Role.follower && s.leaderId !== 0 && s.isClockHeard;
  return isLed && s.askedReads.count === 0 ? s.electionDeadlineMs : 0;
}
