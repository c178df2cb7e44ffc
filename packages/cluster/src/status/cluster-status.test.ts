import { expect, test } from "vitest";
import { buildClusterStatus } from "./cluster-status.ts";

const CONFIG_GROUP = { leaderId: 1, term: 1, lastIndex: 1, leaderlessMs: 0, progress: [] };
const REPORT = {
  revision: 1,
  kinds: [],
  isDrained: false,
  differences: [],
  lacksSpace: false,
  underReplicated: [],
};

test("reports the unreachable nodes of a group, but not of a group that has not started yet", () => {
  const entry = { kind: "tree", options: {}, state: "wanted", incarnation: 1 } as const;
  const groups = [
    { groupId: 7, entry: { ...entry, members: [2, 3], witness: 9 }, revision: 1 },
    { groupId: 8, entry: { ...entry, members: [1, 2], witness: 9 }, revision: 1 },
  ];
  const responses = [
    { nodeId: 1, report: { ...REPORT, nodeId: 1, groups: [] }, reason: "" },
    { nodeId: 2, report: null, reason: "DT_RPC_CONNECT" },
    { nodeId: 3, report: null, reason: "DT_RPC_CONNECT" },
  ];
  const [, silent, begins] = buildClusterStatus(
    CONFIG_GROUP,
    { groups, withoutWitness: new Set(), wantedReplicas: new Map() },
    responses,
  ).groups;
  expect(silent?.outlook).toMatchObject({
    spare: -1,
    advice: "no node of the group responds: start node 2, 3",
  });
  expect(begins?.outlook.advice).toBe("");
});
