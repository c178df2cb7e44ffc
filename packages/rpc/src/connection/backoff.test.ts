import { expect, test } from "vitest";
import { Backoff } from "./backoff.ts";

function pauses(backoff: Backoff, count: number): number[] {
  return Array.from({ length: count }, () => backoff.next());
}

test("delays double up to the maximum", () => {
  const longest = new Backoff(50, 1000, () => 1 - Number.EPSILON);
  expect(pauses(longest, 7).map(Math.round)).toEqual([50, 100, 200, 400, 800, 1000, 1000]);
});

test("jitter removes at most half of the delay", () => {
  const shortest = new Backoff(50, 1000, () => 0);
  expect(pauses(shortest, 7)).toEqual([25, 50, 100, 200, 400, 500, 500]);
});

test("a long-lived connection resets the delay, and a short-lived one does not", () => {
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

test("a failing random source only disables the jitter", () => {
  const fail = (): number => {
    throw new Error("no entropy");
  };
  expect(pauses(new Backoff(50, 1000, fail), 2)).toEqual([50, 100]);
  expect(pauses(new Backoff(50, 1000, () => NaN), 2)).toEqual([50, 100]);
});
