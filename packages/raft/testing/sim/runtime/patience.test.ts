import { expect, test } from "vitest";
import { Patience } from "./patience.ts";

test("a wait ends when nothing was applied within the limit", () => {
  let applied = 5;
  const patience = new Patience(100, 10, () => applied);
  expect(patience.isOver(110)).toBe(false);
  applied = 6;
  expect(patience.isOver(111)).toBe(false);
  expect(patience.isOver(121)).toBe(false);
  expect(patience.isOver(122)).toBe(true);
});

test("a wait also ends if entries are applied forever", () => {
  let applied = 0;
  const patience = new Patience(0, 10, () => applied++);
  const isOver = (nowMs: number): boolean => patience.isOver(nowMs);
  expect(Array.from({ length: 20 }, (_, i) => isOver(11 * i)).indexOf(true)).toBe(10);
});
