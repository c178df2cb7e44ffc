import type { Load, LoadPoint } from "../api/responses.ts";
import { ask } from "../api/client.ts";

const HOUR_SECONDS = 3600;
/** The nodes may be late with the last one. */
const LATE_SLOTS = 1;

/** What is new, behind what is known. The last slots come again: a node may have been late with its own. */
export async function loadMore(known: Load | null): Promise<Load> {
  const after = Math.max(0, (known?.last ?? 0) - 2);
  const found = await ask<Load>(`/console/load?after=${after}`);
  const { last, now, slotSeconds } = found;
  // When the clocks of the nodes were set back, all comes again.
  const isSetBack = last > 0 && last < after;
  const kept = (isSetBack ? [] : (known?.points ?? [])).filter(
    ({ at }) => at > now - HOUR_SECONDS && at <= after * slotSeconds,
  );
  return { ...found, last: last || (known?.last ?? 0), points: [...kept, ...found.points] };
}

/** What a line has at a point; null for nothing. */
export type ValueOf = (point: LoadPoint) => number | null;

const NOTHING: LoadPoint = { at: 0, reads: null, writes: null, produced: null, messages: 0 };

/** Of each line what it had in every slot of the last hour. */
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
