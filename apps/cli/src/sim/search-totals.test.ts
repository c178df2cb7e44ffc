import { expect, test } from "vitest";
import { SearchTotals } from "./search-totals.ts";

const CLEAN = { done: 100, byFocus: { loss: 100 }, steps: 700, failures: [], rejected: [] };
const FAILED = [{ seed: 7, problem: "I3: two leaders" }];

function rejected(count: number): { seed: number; problem: string }[] {
  return Array.from({ length: count }, (_, i) => ({ seed: i, problem: "rejected: without it" }));
}

test("fails a search if one seed violates an invariant, and prints the replay command", () => {
  const totals = new SearchTotals();
  totals.add(CLEAN);
  expect(totals.hasFailed).toBe(false);
  totals.add({ ...CLEAN, failures: FAILED });
  expect(totals.hasFailed).toBe(true);
  const text = totals.text(1, "loss", 2000);
  expect(text).toMatch(/^loss +200$/mu);
  expect(text).toContain(
    "200 seeds from 1, 1400 checked steps, 2.0 s, 100.0 seeds/s, 1 failed, 0 rejected\n",
  );
  expect(text).toContain("seed 7: I3: two leaders\n  dt sim --seed 7 --focus loss --trace 7.trace");
});

test("counts and lists runs whose fault did not occur, and fails the search only if there are many", () => {
  const totals = new SearchTotals();
  totals.add({ ...CLEAN, rejected: rejected(2) });
  expect(totals.hasFailed).toBe(false);
  expect(totals.text(1, null, 1000)).toContain(
    "0 failed, 2 rejected\nseed 0: rejected: without it",
  );
  totals.add({ ...CLEAN, done: 0, rejected: rejected(1) });
  expect(totals.hasFailed).toBe(true);
});
