import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { applyTurn } from "./apply-turn.ts";

test("stores share the work of a turn, and only a small total carries over", async () => {
  const [busy, other] = [{}, {}];
  applyTurn.spend(busy, 100_000);
  expect([applyTurn.grant(busy), applyTurn.grant(other)]).toEqual([0, 4096]);
  await setImmediate();
  expect(applyTurn.grant(busy)).toBe(100_000);

  applyTurn.spend(busy, 4000);
  await setImmediate();
  expect(applyTurn.grant(other)).toBe(96_000);
  applyTurn.spend(busy, 4000);
  await setImmediate();
  expect(applyTurn.grant(other)).toBe(100_000);
});
