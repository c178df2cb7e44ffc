import { BUCKET_SECONDS } from "@dt/rpc/internal";
import { expect, test } from "vitest";
import { mergeLoad } from "./merge-load.ts";

function counts(byBucket: Readonly<Record<number, number>>): number[] {
  return Array.from({ length: BUCKET_SECONDS.length + 1 }, (_, bucket) => byBucket[bucket] ?? 0);
}

test("the cluster's load is the sum of its nodes' loads per time slot", () => {
  const none = { reads: [], writes: [], produced: [], messages: 0 };
  const slots = [
    { ...none, slot: 101, reads: counts({ 0: 10 }) },
    { ...none, slot: 100, reads: counts({ 4: 50 }) },
    { ...none, slot: 100, reads: counts({ 4: 49, 17: 1 }), messages: 150 },
    { ...none, slot: 100, produced: counts({ 9: 5 }), messages: 250 },
  ];
  expect(mergeLoad(slots, 103)).toEqual({
    slotSeconds: 5,
    now: 515,
    last: 101,
    points: [
      {
        at: 500,
        reads: { perSecond: 20, p50Ms: 0.753, p99Ms: 1 },
        writes: null,
        produced: { perSecond: 1, p50Ms: 37.5, p99Ms: 49.75 },
        messages: 80,
      },
      {
        at: 505,
        reads: { perSecond: 2, p50Ms: 0.025, p99Ms: 0.05 },
        writes: null,
        produced: null,
        messages: 0,
      },
    ],
  });
  expect(mergeLoad([], 1)).toEqual({ slotSeconds: 5, now: 5, last: 0, points: [] });
});
