import { SHORT_REVISIONS_LEVEL } from "../command/numbers.ts";
import type { Tree } from "./tree.ts";

/** `perMs` is more writes than a store sustains. `max` leaves room for further writes after a wrong clock. */
const LONG_REVISIONS = { epochMs: 0, perMs: 1000, max: 2 ** 52 };
/** For the etcd store, whose Lua clients print only 14 digits. */
const SHORT_REVISIONS = { epochMs: Date.UTC(2026, 0), perMs: 100, max: 9e13 };
/** Revisions that are less than this behind the clock show that the clock is wrong, or has been. */
const MIN_CLOCK_DISTANCE_MS = 1000;
/** The jump without a usable clock: more writes than are likely to be lost. */
const FIXED_DISTANCE_MS = 1_000_000;

/** Whether a new history of a store at revision `last` stays below 10^14. */
export function hasShortRevisions(isFlat: boolean, level: number, last: number): boolean {
  return isFlat && level >= SHORT_REVISIONS_LEVEL && last < 1e14;
}

/** The first revision of a history that follows revision `last`. It stays with the clock, so it also exceeds those of unknown histories. */
export function historyRevision(last: number, timestampMs: number, isShort: boolean): number {
  const { epochMs, perMs, max } = isShort ? SHORT_REVISIONS : LONG_REVISIONS;
  const fromClock = Math.min((timestampMs - epochMs) * perMs, max);
  const isUsable = fromClock >= last + MIN_CLOCK_DISTANCE_MS * perMs;
  return isUsable ? fromClock : last + FIXED_DISTANCE_MS * perMs;
}

/**
 * Invalidates what clients hold from discarded writes. The next revision exceeds those of all earlier histories, every
 * earlier revision counts as compacted, and no lease can be renewed. Keys keep their revisions.
 */
export function startNewHistory(trees: readonly Tree[], timestampMs: number, level: number): void {
  const last = Math.max(...trees.map(({ revision }) => revision));
  const isFlat = trees.some(({ rules }) => !rules.hasDirectories);
  for (const { history, leases } of trees) {
    history.jumpTo(historyRevision(last, timestampMs, hasShortRevisions(isFlat, level, last)));
    for (const lease of leases.all()) {
      lease.isRenewable = false;
    }
  }
}
