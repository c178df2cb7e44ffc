import { expect, test } from "vitest";
import { offsetsFrom } from "./history.ts";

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
