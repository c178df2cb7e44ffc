import type { GroupRow, NodeRow } from "@dt/console/answers";
import { expect, test } from "vitest";
import { overviewOf } from "./overview.ts";

function node(nodeId: number, reason: string): NodeRow {
  const row = { host: "a", port: 1, role: "voter", isDrained: false, groups: 0, leads: 0 } as const;
  return { ...row, nodeId, reason, own: null };
}

function group(groupId: number, spare: number, lag = 0): GroupRow {
  const row = {
    kind: "partition",
    voters: [1, 2, 3],
    replicas: 3,
    wantedReplicas: 3,
    leaderId: 1,
    problems: [],
  };
  return { ...row, groupId, spare, outlook: { lag, advice: "" } };
}

const names = { clusterId: "c", nodeId: 1 };

test("the overview names a few of many groups, and lists those that need attention", () => {
  const groups = Array.from({ length: 1000 }, (_, at) => group(at + 1, 0));
  const away = overviewOf(names, [node(1, ""), node(2, ""), node(3, "gone")], groups);
  expect(away).toMatchObject({
    groupCount: 1000,
    stopped: { count: 0, first: [] },
    fragile: { count: 1000, first: [1, 2, 3, 4, 5] },
    needy: [],
  });
  const back = overviewOf(
    names,
    [node(1, ""), node(2, ""), node(3, "")],
    [group(1, 1), group(2, 1, 50_000), group(3, -1)],
  );
  expect(back.needy.map(({ groupId }) => groupId)).toEqual([3, 2]);
  expect([away.lag, back.lag]).toEqual([0, 50_000]);
});
