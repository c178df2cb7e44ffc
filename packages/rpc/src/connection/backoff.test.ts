import { expect, test } from "vitest";
import { Backoff } from "./backoff.ts";

function pauses(backoff: Backoff, count: number): number[] {
  return Array.from({ length: count }, () => backoff.next());
}

test("pauses double up to the maximum", () => {
  const longest = new Backoff(50, 1000, () => 1 - Number.EPSILON);
  expect(pauses(longest, 7).map(Math.round)).toEqual([50, 100, 200, 400, 800, 1000, 1000]);
});

test("the random part is half of the pause", () => {
  const shortest = new Backoff(50, 1000, () => 0);
  expect(pauses(shortest, 7)).toEqual([25, 50, 100, 200, 400, 500, 500]);
});

test("a connection that lasts starts over, and one that does not last goes on", () => {
  const backoff = new Backoff(50, 1000, () => 0);
  pauses(backoff, 5);
  const lasted = [60_000, 0, 0, 0, 0, 0, 0, 900, 60_000, 60_000];
  const after = lasted.map((lastedMs) => {
    backoff.onConnected();
    backoff.onLost(lastedMs);
    return backoff.next();
  });
  expect(after).toEqual([25, 50, 100, 200, 400, 500, 500, 500, 25, 25]);
});

test("a source of randomness that fails costs the random part", () => {
  const fail = (): number => {
    throw new Error("no entropy");
  };
  expect(pauses(new Backoff(50, 1000, fail), 2)).toEqual([50, 100]);
  expect(pauses(new Backoff(50, 1000, () => NaN), 2)).toEqual([50, 100]);
});
