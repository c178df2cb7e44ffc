import { expect, test } from "vitest";
import { endOfHistory, offsetsFrom, withoutUncommitted, withUncommitted } from "./history.ts";

const HISTORIES = [
  { term: 100, offset: 2, timestampMs: 0 },
  { term: 300, offset: 4, timestampMs: 0 },
];

test.each([
  ["the first history", "7.0", [0, 1]],
  ["the previous history", "7.100", [0, 1, 2, 3]],
  ["the current history", "7.300", [0, 1, 2, 3, 4]],
  ["an abandoned restore", "7.200", []],
  ["a lost topic", "8.300", []],
])("keeps only the surviving offsets of %s", (_, name, kept) => {
  const current = offsetsFrom(name, 7, HISTORIES);
  expect([0, 1, 2, 3, 4].filter((offset) => current(offset) === offset)).toEqual(kept);
});

test.each([
  ["7.0", [0]],
  ["7.100", [0, 1, 2]],
  ["7.300", [0, 1, 2, 3, 4]],
])("loses the uncommitted offsets of %s", (name, kept) => {
  const histories = withUncommitted(
    withUncommitted(HISTORIES.slice(0, 1), 1).concat(HISTORIES.slice(1)),
    3,
  );
  const current = offsetsFrom(name, 7, histories);
  expect([0, 1, 2, 3, 4].filter((offset) => current(offset) === offset)).toEqual(kept);
});

test("a commit index before the previous recovery shortens both earlier histories", () => {
  const histories = withUncommitted(HISTORIES, 1);
  expect([0, 100, 300].map((term) => endOfHistory(histories, term))).toEqual([1, 2, Infinity]);
  expect(withUncommitted(histories, 1)).toBe(histories);
  expect(withoutUncommitted(histories)).toEqual(HISTORIES);
});
