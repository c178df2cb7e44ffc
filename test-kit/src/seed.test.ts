import * as fc from "fast-check";
import { expect, test } from "vitest";
import { SEED, seededIntegers } from "./seed.ts";

test("a property test without a seed of its own uses the shared one", async () => {
  await expect(fc.assert(fc.property(fc.nat(), () => false))).rejects.toThrow(`seed: ${SEED},`);
});

test("seeded integers repeat for a seed, differ between seeds, and cover their range", () => {
  const draw = (seed: number): number[] => {
    const below = seededIntegers(seed);
    return Array.from({ length: 100 }, () => below(5));
  };
  expect(draw(1)).toEqual(draw(1));
  expect(draw(1)).not.toEqual(draw(2));
  expect(new Set(draw(1))).toEqual(new Set([0, 1, 2, 3, 4]));
});
