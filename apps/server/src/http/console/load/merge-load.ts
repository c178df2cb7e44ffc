import type { KindLoad, Load, LoadPoint } from "@dt/console/answers";
import { BUCKET_SECONDS } from "@dt/rpc/internal";
import { LOAD_KINDS, SLOT_SECONDS, type LoadSlot } from "./load-history.ts";

/** Sums the nodes' counts for each slot. `now` is the current, incomplete slot. */
export function mergeLoad(slots: readonly LoadSlot[], now: number): Load {
  const bySlot = [...Map.groupBy(slots, ({ slot }) => slot)].toSorted(([a], [b]) => a - b);
  const points = bySlot.map(([slot, parts]): LoadPoint => {
    const [reads = null, writes = null, produced = null] = LOAD_KINDS.map((kind) =>
      kindLoad(parts.map((part) => part[kind])),
    );
    const messages = parts.reduce((sum, part) => sum + part.messages, 0) / SLOT_SECONDS;
    return { at: slot * SLOT_SECONDS, reads, writes, produced, messages };
  });
  const last = bySlot.at(-1)?.[0] ?? 0;
  return { slotSeconds: SLOT_SECONDS, now: now * SLOT_SECONDS, last, points };
}

function kindLoad(parts: readonly (readonly number[])[]): KindLoad | null {
  const counts = Array.from({ length: BUCKET_SECONDS.length + 1 }, (_, bucket) =>
    parts.reduce((sum, part) => sum + (part[bucket] ?? 0), 0),
  );
  const count = counts.reduce((sum, each) => sum + each, 0);
  return count === 0
    ? null
    : {
        perSecond: count / SLOT_SECONDS,
        p50Ms: quantileMs(counts, count / 2),
        p99Ms: quantileMs(counts, count * 0.99),
      };
}

/** Returns the latency at rank `wanted`, interpolated linearly within its bucket. */
function quantileMs(counts: readonly number[], wanted: number): number {
  let below = 0;
  for (const [bucket, count] of counts.entries()) {
    const lower = BUCKET_SECONDS[bucket - 1] ?? 0;
    if (count > 0 && below + count >= wanted) {
      // The last bucket has no upper bound to interpolate to.
      const upper = BUCKET_SECONDS[bucket] ?? lower;
      return Math.round((lower + ((upper - lower) * (wanted - below)) / count) * 1e6) / 1000;
    }
    below += count;
  }
  return 0;
}
