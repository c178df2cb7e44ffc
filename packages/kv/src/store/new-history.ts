import type { Tree } from "./tree.ts";

/** More writes than a store can execute in a millisecond. A restore uses the same scale. */
const REVISIONS_PER_MS = 1000;
/** A wrong clock must leave room for exact integers. */
const MAX_CLOCK_REVISION = 2 ** 52;
/** Revisions that are less than a second behind the clock show that the clock is wrong, or has been. */
const MIN_CLOCK_DISTANCE = 1000 * REVISIONS_PER_MS;
/** The jump without a usable clock: more writes than are likely to be lost. */
const FIXED_DISTANCE = 1_000_000_000;

/**
 * Invalidates what clients hold from discarded writes. The next revision exceeds those of all earlier histories, every
 * earlier revision counts as compacted, and no lease can be renewed. Keys keep their revisions.
 */
export function startNewHistory(trees: readonly Tree[], timestampMs: number): void {
  const last = Math.max(...trees.map(({ revision }) => revision));
  const fromClock = Math.min(timestampMs * REVISIONS_PER_MS, MAX_CLOCK_REVISION);
  for (const { history, leases } of trees) {
    history.jumpTo(fromClock >= last + MIN_CLOCK_DISTANCE ? fromClock : last + FIXED_DISTANCE);
    for (const lease of leases.all()) {
      lease.isRenewable = false;
    }
  }
}
