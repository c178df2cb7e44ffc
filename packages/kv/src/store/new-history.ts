import type { Tree } from "./tree.ts";

/** More writes than a store can execute in a millisecond. */
const REVISIONS_PER_MS = 1000;
/** A wrong clock must leave room for exact integers. */
const MAX_CLOCK_REVISION = 2 ** 52;
/** Revisions that are less than a second behind the clock show that the clock is wrong, or has been. */
const MIN_CLOCK_DISTANCE = 1000 * REVISIONS_PER_MS;
/** The jump without a usable clock: more writes than are likely to be lost. */
const FIXED_DISTANCE = 1_000_000_000;

/** The first revision of a history that follows revision `last`. It stays with the clock, so it also exceeds those of unknown histories. */
export function historyRevision(last: number, timestampMs: number): number {
  const fromClock = Math.min(timestampMs * REVISIONS_PER_MS, MAX_CLOCK_REVISION);
  return fromClock >= last + MIN_CLOCK_DISTANCE ? fromClock : last + FIXED_DISTANCE;
}

/**
 * Invalidates what clients hold from discarded writes. The next revision exceeds those of all earlier histories, every
 * earlier revision counts as compacted, and no lease can be renewed. Keys keep their revisions.
 */
export function startNewHistory(trees: readonly Tree[], timestampMs: number): void {
  const last = Math.max(...trees.map(({ revision }) => revision));
  for (const { history, leases } of trees) {
    history.jumpTo(historyRevision(last, timestampMs));
    for (const lease of leases.all()) {
      lease.isRenewable = false;
    }
  }
}
