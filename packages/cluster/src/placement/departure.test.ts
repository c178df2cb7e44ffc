import { expect, it } from "vitest";
import type { ClusterStatus, GroupRow, NodeRow } from "../status/cluster-status.ts";
import { riskOfAbsence, riskOfDeparture } from "../status/fault-tolerance.ts";
import { nextDeparture } from "./departure.ts";
import { placeEvenly } from "./placement.ts";
import { planReplicas } from "./resize-plan.ts";

function node(nodeId: number, more: Partial<NodeRow> = {}): NodeRow {
  const nodeAddress = { nodeId, host: "10.0.0.1", port: 7000 + nodeId };
  return {
    ...nodeAddress,
    role: "voter",
    reason: "",
    isDrained: false,
    groups: 0,
    leads: 0,
    ...more,
  };
}

function group(groupId: number, members: readonly number[], voters = members): GroupRow {
  const kind = groupId === 1 ? "config" : "tree";
  const rest = { kind, state: "wanted", leaderId: 0, nodes: [], problems: [] } as const;
  const outlook = { term: 1, lag: 0, spare: 1, aloneMs: 0, leaderlessMs: 0, advice: "" };
  return {
    groupId,
    members,
    voters,
    hasWitness: false,
    lacksRecord: false,
    replicas: members.length,
    wantedReplicas: members.length,
    outlook,
    ...rest,
  };
}

const four = { nodeId: 4, host: "10.0.0.1", port: 7004 };

function next(clusterStatus: ClusterStatus, successor: typeof four | null) {
  return nextDeparture(clusterStatus, 2, successor, placeEvenly);
}

function idsOf(step: ReturnType<typeof next>): unknown {
  const ids = (members: readonly { readonly nodeId: number }[]) => members.map((one) => one.nodeId);
  return step?.kind === "members" ? [ids(step.target.voters), ids(step.target.observers)] : step;
}

it("replaces a node, and removes it once it is in no group", () => {
  const groups = [group(1, [1, 2, 3]), group(7, [1, 2, 3]), group(8, [1, 3])];
  const before = { nodes: [node(1), node(2), node(3)], groups };
  expect(idsOf(next(before, four))).toEqual([[1, 3, 4], [2]]);

  const following = [node(1), node(3), node(4), node(2, { role: "observer" })];
  const moves = [{ groupId: 7, members: [1, 3, 4] }];
  expect(next({ nodes: following, groups }, four)).toEqual({ kind: "groups", moves });
  const changing = [group(1, [1, 3, 4]), group(7, [1, 3, 4], [1, 2, 3])];
  const waiting = { kind: "wait", groupIds: [7] };
  expect(next({ nodes: following, groups: changing }, four)).toEqual(waiting);
  const moved = [group(1, [1, 3, 4]), group(7, [1, 3, 4])];
  expect(idsOf(next({ nodes: following, groups: moved }, four))).toEqual([[1, 3, 4], []]);
  expect(next({ nodes: [node(1), node(3), node(4)], groups: moved }, four)).toBeNull();
});

it("promotes a successor that is an observer, and resumes for a node that is already removed", () => {
  const nodes = [node(1), node(2), node(3), node(4, { role: "observer" })];
  expect(idsOf(next({ nodes, groups: [group(1, [1, 2, 3])] }, four))).toEqual([[1, 3, 4], []]);
  const without = { nodes: [node(1), node(3)], groups: [group(1, [1, 3]), group(7, [1, 2, 3])] };
  expect(idsOf(next(without, four))).toEqual([[1, 3, 4], []]);
  const moves = [{ groupId: 7, members: [1, 3] }];
  expect(next(without, null)).toEqual({ kind: "groups", moves });
});

it("spreads the groups of a node without a successor, and never removes a group's last member", () => {
  const nodes = [node(1), node(3), node(4), node(5), node(2, { role: "observer" })];
  const groups = [
    group(1, [1, 3, 4, 5]),
    group(7, [1, 2, 3]),
    group(8, [1, 2, 3]),
    group(9, [1, 3]),
  ];
  const moves = [
    { groupId: 7, members: [1, 3, 4] },
    { groupId: 8, members: [1, 3, 5] },
  ];
  expect(next({ nodes, groups }, null)).toEqual({ kind: "groups", moves });
  const lastMember = { nodes: [node(2, { role: "observer" })], groups: [group(7, [2])] };
  expect(() => next(lastMember, null)).toThrow("group 7: node 2 is the last member");
});

it("replaces the departing node, not one that is temporarily unreachable", () => {
  const silent = node(1, { reason: "DT_RPC_CONNECT" });
  const nodes = [silent, node(3), node(4), node(5), node(2, { role: "observer" })];
  const groups = [group(1, [1, 3, 4, 5]), group(7, [1, 2, 3])];
  const moves = [{ groupId: 7, members: [1, 3, 4] }];
  expect(next({ nodes, groups }, null)).toEqual({ kind: "groups", moves });
});

it("reports the groups whose fault tolerance a step reduces", () => {
  const nodes = [node(1), node(2), node(3), node(4, { reason: "DT_RPC_CONNECT" })];
  const pair = { ...group(6, [1, 2]), hasWitness: true };
  const groups = [group(1, [1, 2, 3]), pair, group(7, [2]), group(8, [2, 3, 4]), group(9, [1, 3])];
  const clusterStatus = { nodes, groups };
  expect(riskOfAbsence(clusterStatus, 2)).toEqual({ stopped: [7, 8], fragile: [1, 6] });
  // Node 1 takes over groups 7 and 8, but the config group has no replacement. One more failure
  // would then cost it its quorum, and group 6 its witness.
  expect(riskOfDeparture(clusterStatus, 2, null)).toEqual({ stopped: [], fragile: [1, 6] });
  expect(riskOfDeparture(clusterStatus, 2, 5)).toEqual({ stopped: [], fragile: [] });
});

it("counts the witness of a two-replica group only while the config group is available", () => {
  const nodes = [1, 2, 3, 4, 5].map((id) => node(id));
  const pairOf = (groupId: number, members: readonly number[]) => ({
    ...group(groupId, members),
    hasWitness: true,
  });
  const groups = [group(1, [1, 2, 3]), pairOf(6, [1, 2]), pairOf(7, [4, 5])];
  expect(riskOfAbsence({ nodes, groups }, 3)).toEqual({ stopped: [], fragile: [1, 6] });
  const without3 = nodes.with(2, node(3, { reason: "DT_RPC_CONNECT" }));
  expect(riskOfAbsence({ nodes: without3, groups }, 2)).toEqual({ stopped: [1, 6], fragile: [7] });
});

it("reports that a degraded group is unavailable without the node that has the only copy", () => {
  const nodes = [node(1), node(2), node(3)];
  const pair = { ...group(6, [1, 2]), hasWitness: true, leaderId: 1 };
  const groups = [group(1, [1, 2, 3]), { ...pair, outlook: { ...pair.outlook, aloneMs: 5 } }];
  expect(riskOfAbsence({ nodes, groups }, 1)).toEqual({ stopped: [6], fragile: [1] });
  expect(riskOfAbsence({ nodes, groups }, 2)).toEqual({ stopped: [], fragile: [1] });
});

it("keeps a group in different zones when a node is replaced or the group is resized", () => {
  const nodes = ["a", "b", "c", "a", "b"].map((zone, at) =>
    node(at + 1, { zone, role: at === 1 ? "observer" : "voter" }),
  );
  const groups = [group(7, [1, 2, 3]), group(8, [2, 3])];
  expect(next({ nodes, groups }, four)).toMatchObject({
    moves: [{ members: [1, 3, 5] }, { members: [3, 4] }],
  });
  const resized = (members: readonly number[], count: number) =>
    planReplicas({ nodes, groups }, [group(9, members)], count, placeEvenly)[0]?.members;
  expect(resized([1, 2], 3)).toEqual([1, 2, 3]);
  expect(resized([1, 3, 4], 2)).toEqual([3, 4]);
});
