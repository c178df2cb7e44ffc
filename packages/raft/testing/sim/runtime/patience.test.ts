import { expect, test } from "vitest";
import { Patience } from "./patience.ts";

test("a wait is over after a limit in which nothing was applied", () => {
  let applied = 5;
  const patience = new Patience(100, 10, () => applied);
  expect(patience.isOver(110)).toBe(false);
  applied = 6;
  expect(patience.isOver(111)).toBe(false);
  expect(patience.isOver(121)).toBe(false);
  expect(patience.isOver(122)).toBe(true);
});

test("a wait in which entries are applied for ever is over, too", () => {
  let applied = 0;
  const patience = new Patience(0, 10, () => applied++);
  const isOver = (nowMs: number): boolean => patience.isOver(nowMs);
  expect(Array.from({ length: 20 }, (_, i) => isOver(11 * i)).indexOf(true)).toBe(10);
});
