import { expect, it } from "vitest";
import type { ReportedGroup } from "../gen/groups.ts";
import type { ListedGroup } from "../metadata/group-entry.ts";
import type { NodeResponse } from "../status/node-reports.ts";
import { isEnding, problemsOf } from "./new-group-check.ts";

const WANTED = { groupId: 2, kind: "tree", members: [1, 2] };

function response(nodeId: number, groupIds: readonly number[] = [], revision = 10): NodeResponse {
  const groups = groupIds.map((groupId) => ({ groupId }) as ReportedGroup);
  const report = {
    nodeId,
    revision,
    kinds: ["tree"],
    groups,
    isDrained: false,
    differences: [],
    lacksSpace: false,
    underReplicated: [],
  };
  return { nodeId, report, reason: "" };
}

const silent = (nodeId: number): NodeResponse => ({
  nodeId,
  report: null,
  reason: "DT_RPC_CONNECT",
});

function removed(members: readonly number[]): ListedGroup {
  const was = { kind: "tree", members: [...members], founders: [...members], options: {} };
  return { groupId: 2, entry: { ...was, state: "removed", incarnation: 1 }, revision: 10 };
}

it("accepts a group whose members respond and support its kind", () => {
  expect(problemsOf(WANTED, null, [response(1), response(2, [3]), silent(3)])).toEqual([]);
  expect(
    problemsOf({ ...WANTED, kind: "counter", members: [1, 2, 9] }, null, [response(1), silent(2)]),
  ).toEqual([
    "node 2 does not respond (DT_RPC_CONNECT)",
    "node 9 is not a member of the cluster",
    "node 1 does not support kind counter, only tree",
  ]);
  expect(problemsOf({ ...WANTED, kind: "counter" }, null, [response(1), response(2)])).toEqual([
    "nodes 1, 2 do not support kind counter, only tree",
  ]);
});

it("reuses an id only if the nodes that may have the earlier group cannot elect a leader", () => {
  const others = [response(1), response(2)];
  const three = removed([1, 2, 3]);
  const late = [silent(3), response(3, [], 9), response(3, [2])];
  for (const third of [response(3), ...late]) {
    expect(problemsOf(WANTED, three, [...others, third])).toEqual([]);
  }
  const mayHave = ["node 3 may still have the earlier group 2; use another id"];
  for (const third of late) {
    expect(problemsOf(WANTED, removed([1, 3]), [...others, third])).toEqual(mayHave);
    expect(problemsOf(WANTED, three, [...others, third, silent(4)])).toHaveLength(2);
  }
  // After a restore, the metadata may not list the earlier group.
  expect(problemsOf(WANTED, null, [...others, response(3, [2])])).toEqual(mayHave);
});

it("waits for nodes that are deleting the earlier group, but not for unreachable nodes", () => {
  const three = removed([1, 2, 3]);
  expect(isEnding(2, three, [response(1), response(2), response(3)])).toBe(false);
  expect(isEnding(2, three, [response(1), response(2), silent(3)])).toBe(false);
  expect(isEnding(2, three, [response(1), response(2), response(3, [2])])).toBe(true);
  expect(isEnding(2, three, [response(1), response(2, [], 9), response(3, [2])])).toBe(true);
  expect(isEnding(2, three, [response(1), response(2, [2]), silent(3)])).toBe(true);
  expect(isEnding(2, three, [response(1), silent(2), silent(3)])).toBe(false);
  expect(isEnding(2, null, [response(1, [2])])).toBe(false);
});
