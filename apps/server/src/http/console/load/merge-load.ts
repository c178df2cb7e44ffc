import type { KindLoad, Load, LoadPoint } from "@dt/console/answers";
import { BUCKET_SECONDS } from "@dt/rpc";
import { LOAD_KINDS, SLOT_SECONDS, type LoadSlot } from "./load-history.ts";

/** Adds up what the nodes have counted in the same seconds. `now` is the slot that is not over yet. */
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

/** So many took at most as long: in the middle of a bucket as if its requests were spread evenly. */
function quantileMs(counts: readonly number[], wanted: number): number {
  let below = 0;
  for (const [bucket, count] of counts.entries()) {
    const lower = BUCKET_SECONDS[bucket - 1] ?? 0;
    if (count > 0 && below + count >= wanted) {
      // Of what lies above the last bound nobody knows more.
      const upper = BUCKET_SECONDS[bucket] ?? lower;
      return Math.round((lower + ((upper - lower) * (wanted - below)) / count) * 1e6) / 1000;
    }
    below += count;
  }
  return 0;
}
