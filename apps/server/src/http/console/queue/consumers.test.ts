import { expect, test } from "vitest";
import { furthestBehind } from "./consumers.ts";

test("selects the consumer groups with the highest lag, sorted by name", () => {
  const groups = [3, 900, 0, 70].map((lag, at) => ({
    group: `g${at}`,
    members: 1,
    topics: [],
    behind: [],
    lag,
  }));
  expect(furthestBehind(groups, 2).map(({ group }) => group)).toEqual(["g1", "g3"]);
});
