import type { Load, LoadPoint } from "../api/responses.ts";
import { ask } from "../api/client.ts";

const HOUR_SECONDS = 3600;
/** The nodes may report the latest slot late. */
const LATE_SLOTS = 1;

/** Appends new points to the known ones. Reloads the last slots, because a node may have reported them late. */
export async function loadMore(known: Load | null): Promise<Load> {
  const after = Math.max(0, (known?.last ?? 0) - 2);
  const found = await ask<Load>(`/console/load?after=${after}`);
  const { last, now, slotSeconds } = found;
  // If the nodes' clocks were set back, the response replaces all points.
  const isSetBack = last > 0 && last < after;
  const kept = (isSetBack ? [] : (known?.points ?? [])).filter(
    ({ at }) => at > now - HOUR_SECONDS && at <= after * slotSeconds,
  );
  return { ...found, last: last || (known?.last ?? 0), points: [...kept, ...found.points] };
}

/** Returns a line's value at a point, or null if it has none. */
export type ValueOf = (point: LoadPoint) => number | null;

const NOTHING: LoadPoint = { at: 0, reads: null, writes: null, produced: null, messages: 0 };

/** Returns each line's value for every slot of the last hour. */
export function columnsOf(
  { now, points, slotSeconds }: Load,
  values: readonly ValueOf[],
): (number | null)[][] {
  const byTime = new Map(points.map((point) => [point.at, point]));
  const end = now - LATE_SLOTS * slotSeconds;
  const times = Array.from(
    { length: HOUR_SECONDS / slotSeconds },
    (_, at) => end - HOUR_SECONDS + at * slotSeconds,
  );
  const column = (valueOf: ValueOf): (number | null)[] =>
    times.map((at) => valueOf(byTime.get(at) ?? NOTHING));
  return [times, ...values.map(column)];
}
