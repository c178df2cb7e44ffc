// Hot path: per turn of a leader with writes. No closures, no allocation.
import type { CoreState } from "../core-state.ts";
import type { Peer } from "../replication/progress.ts";

/** If the leader's clock is further than this from the median of the members' clocks, it uses the median. */
const MAX_OFF_MS = 60_000;

/** Returns the timestamp for the entries that the leader appends now. */
export function nextTimestamp(s: CoreState): number {
  return s.logClock.next(timeOfMembers(s), s.nowMs);
}

/** Records a peer's wall clock from a message; 0 = not reported. */
export function noteWallClock(s: CoreState, peer: Peer, wallMs = 0): void {
  if (wallMs > 0) {
    peer.wallOffsetMs = wallMs - s.nowMs;
  }
}

/** With an even number of clocks, uses the lower median, because a timestamp that is too high slows down later ones. */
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

/** Inserts `value` into the first `count` elements, keeping them sorted. */
function insert(sorted: number[], count: number, value: number): void {
  let at = count;
  while (at > 0 && (sorted[at - 1] as number) > value) {
    sorted[at] = sorted[at - 1] as number;
    at--;
  }
  sorted[at] = value;
}
