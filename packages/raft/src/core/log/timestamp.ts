// Hot path: per turn of a leader with writes. No closures, no allocation.
import type { CoreState } from "../core-state.ts";
import { Role } from "../output.ts";
import type { Peer } from "../replication/progress.ts";

/** If a node's clock is further than this from the median of the clocks, it uses the median. */
export const MAX_CLOCK_OFFSET_MS = 60_000;

/** Returns the timestamp for the entries that the leader appends now. */
export function nextTimestamp(s: CoreState): number {
  return s.logClock.next(groupTimeMs(s, s.nowMs, s.wallMs), s.nowMs);
}

/** Records a peer's wall clock from a message; 0 = not reported. */
export function noteWallClock(s: CoreState, peer: Peer, wallMs = 0): void {
  if (wallMs > 0) {
    peer.wallOffsetMs = wallMs - s.nowMs;
  }
}

/** See `RaftGroup.timeMs`. */
export function groupTimeMs(s: CoreState, nowMs: number, wallMs: number): number {
  const own = wallMs - nowMs;
  let agreed = s.config.clusterClock?.offsetMs ?? NaN;
  if (Number.isNaN(agreed)) {
    // Only a leader receives the members' clocks.
    agreed = s.role === Role.leader ? medianOffsetMs(s, own, nowMs) : own;
  }
  return Math.abs(own - agreed) > MAX_CLOCK_OFFSET_MS
    ? Math.max(0, Math.round(nowMs + agreed))
    : wallMs;
}

/**
 * With an even number of clocks, uses the lower median, because what expires early cannot be brought back. The exception is a
 * lower median that is before the log's last timestamp: that clock has been set back.
 */
function medianOffsetMs(s: CoreState, own: number, nowMs: number): number {
  const offsets = s.scratch;
  let count = 0;
  offsets[count++] = own;
  for (let i = 0; i < s.peers.length; i++) {
    const offset = (s.peers[i] as Peer).wallOffsetMs;
    if (!Number.isNaN(offset)) {
      insert(offsets, count++, offset);
    }
  }
  const lower = offsets[(count - 1) >> 1] as number;
  const upper = offsets[count >> 1] as number;
  const isSetBack =
    upper - lower > MAX_CLOCK_OFFSET_MS && nowMs + lower < s.log.lastStampMs - MAX_CLOCK_OFFSET_MS;
  return isSetBack ? upper : lower;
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
