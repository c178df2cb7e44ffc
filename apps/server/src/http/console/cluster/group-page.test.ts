import type { GroupRow } from "@dt/console/answers";
import { expect, test } from "vitest";
import { pageOf } from "./group-page.ts";

const groups = Array.from({ length: 1000 }, (_, at): GroupRow => {
  const groupId = at + 1;
  return {
    groupId,
    kind: groupId === 1 ? "config" : "partition",
    voters: groupId === 500 ? [2, 3, 4] : [1, 2, 3],
    replicas: 3,
    wantedReplicas: 3,
    leaderId: 2,
    spare: groupId === 700 ? 0 : 1,
    outlook: { lag: 0, advice: "" },
    problems: groupId === 900 ? [{ nodeId: 3, reason: "Its disk is full" }] : [],
  };
});

test("a page holds a limited number of groups, with those at risk first", () => {
  const page = pageOf(groups, { find: "", limit: 100 });
  expect(page.groups.map(({ groupId }) => groupId).slice(0, 3)).toEqual([700, 1, 2]);
  expect([page.groups.length, page.groupCount]).toEqual([100, 1000]);
});

test.each([
  ["12", [12]],
  ["node 4", [500]],
  [" CONFIG", [1]],
  ["disk", [900]],
  ["nothing like it", []],
])("groups are found by %s", (find, ids) => {
  const page = pageOf(groups, { find, limit: 100 });
  expect(page.groups.map(({ groupId }) => groupId)).toEqual(ids);
});
