import { expect, test } from "vitest";
import { drainTime } from "./drain-time.ts";

test("caps the drain time at the timer limit, and rejects NaN", () => {
  expect([-1, 0, 1.5, 2 ** 31, Infinity].map(drainTime)).toEqual([
    -1,
    0,
    1.5,
    2 ** 31 - 1,
    2 ** 31 - 1,
  ]);
  expect(() => drainTime(NaN)).toThrow(RangeError);
});
