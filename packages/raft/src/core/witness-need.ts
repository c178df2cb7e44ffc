import type { CoreState } from "./core-state.ts";
import type { Peer } from "./progress.ts";
import { reachedByQuorum } from "./quorum.ts";
import type { Witness } from "./witness.ts";

/** The replicas that were heard lately and lack little would be a quorum by themselves. */
export function isNeedless(s: CoreState): boolean {
  const { peers, scratch, options, log } = s;
  for (let i = 0; i < peers.length; i++) {
    const { witness, heardMs, matchIndex } = peers[i] as Peer;
    const isWell = s.nowMs - heardMs < options.electionTimeoutMinMs || s.nowMs === heardMs;
    const isClose = matchIndex > 0 && matchIndex + options.catchUpEntries >= log.lastIndex;
    scratch[i] = witness === null && isWell && isClose ? 1 : 0;
  }
  return reachedByQuorum(s, 1) === 1;
}

/** For an election timeout no quorum was heard, or an entry has waited for one; and witnesses would make one. */
export function isNeeded(s: CoreState, witness: Witness): boolean {
  const { peers, scratch, options, writes } = s;
  const limitMs = options.electionTimeoutMinMs;
  if (s.commitIndex > witness.progressIndex || s.commitIndex >= writes.durableIndex) {
    witness.progressIndex = s.commitIndex;
    witness.progressMs = s.nowMs;
  }
  for (let i = 0; i < peers.length; i++) {
    const { witness: other, heardMs } = peers[i] as Peer;
    scratch[i] = other?.isFollowing === false ? -Infinity : heardMs;
  }
  const isSilent = s.nowMs - reachedByQuorum(s, s.nowMs) >= limitMs;
  if (!isSilent && s.nowMs - witness.progressMs < limitMs) {
    return false;
  }
  for (let i = 0; i < peers.length; i++) {
    const { witness: other, heardMs } = peers[i] as Peer;
    scratch[i] = other !== null || s.nowMs - heardMs < limitMs ? 1 : 0;
  }
  return reachedByQuorum(s, 1) === 1;
}
