// Hot path: per turn of a leader with writes. No closures, no allocation.
import type { CoreState } from "../core-state.ts";
import type { Peer } from "../replication/progress.ts";

/** A leader whose clock is further off the median of the members' clocks timestamps by the median. */
const MAX_OFF_MS = 60_000;

/** The timestamp of what this leader appends now. */
export function nextTimestamp(s: CoreState): number {
  return s.logClock.next(timeOfMembers(s), s.nowMs);
}

/** A message says what its sender's wall clock shows; 0 = nothing. */
export function noteWallClock(s: CoreState, peer: Peer, wallMs = 0): void {
  if (wallMs > 0) {
    peer.wallOffsetMs = wallMs - s.nowMs;
  }
}

/** Of an even number of clocks the lower middle one counts: a timestamp too high holds up the later ones. */
function timeOfMembers(s: CoreState): number {
  const own = s.wallMs - s.nowMs;
  const offsets = s.scratch;
  let count = 0;
  offsets[count++] = own;
  for (let i = 0; i < s.peers.length; i++) {
    const offset = (s.peers[i] as Peer).wallOffsetMs;
    if (!Number.isNaN(offset)) {
      insert(offsets, count++, offset);
    }
  }
  const median = offsets[(count - 1) >> 1] as number;
  return Math.abs(own - median) > MAX_OFF_MS ? Math.max(0, Math.round(s.nowMs + median)) : s.wallMs;
}

/** Keeps the first `count` ascending, with one more among them. */
function insert(sorted: number[], count: number, value: number): void {
  let at = count;
  while (at > 0 && (sorted[at - 1] as number) > value) {
    sorted[at] = sorted[at - 1] as number;
    at--;
  }
  sorted[at] = value;
}
