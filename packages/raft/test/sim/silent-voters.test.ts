import { expect, test } from "vitest";
import type { ConfigRequest } from "../../src/index.ts";
import { SimCluster } from "../../testing/index.ts";

type Prepare = Extract<ConfigRequest, { action: "prepare" }>;

/** The leader changes the voters of a healthy group in which some voters are long dead. */
function change(
  all: readonly number[],
  dead: readonly number[],
  next: readonly number[],
  how: Partial<Prepare> = {},
) {
  const cluster = new SimCluster({ seed: 1, nodeCount: all.length, voters: all.slice(0, 5) });
  cluster.runUntilLeader();
  cluster.settle();
  for (const id of dead) {
    cluster.node(id).crash();
  }
  cluster.run(10 * cluster.electionMs);
  const leader = cluster.runUntilLeader();
  cluster.write(leader.id);
  cluster.run(cluster.electionMs);
  const { voters, observers } = leader.core.configuration;
  const { lastIndex } = leader.core;
  const call = cluster.ask(leader.id, {
    action: "prepare",
    old: { voters, observers },
    next: { voters: next, observers: [] },
    members: next.map((nodeId) => ({ nodeId, host: "sim", port: 7000 + nodeId })),
    leavesByItself: true,
    isForced: false,
    ...how,
  });
  cluster.run(10 * cluster.electionMs);
  const write = cluster.leader === null ? null : cluster.write(cluster.leader.id);
  cluster.run(cluster.electionMs);
  return {
    refusal: call.answer?.refusal,
    isAppended: leader.core.lastIndex > lastIndex + 1,
    isServed: write?.outcome === "ok",
  };
}

test.each([
  ["3 of three is dead; 2 is removed", [1, 2, 3], [3], [1, 3], [3]],
  ["4 and 5 of five are dead; 1 is removed", [1, 2, 3, 4, 5], [4, 5], [2, 3, 4, 5], [4, 5]],
])("a change that loses the quorum is rejected: %s", (_, all, dead, next, ids) => {
  const rejected = { refusal: { reason: "silent", ids }, isAppended: false, isServed: true };
  expect(change(all, dead, next)).toEqual(rejected);
});

test("a forced change is applied, and the group then waits for the dead voters", () => {
  expect(change([1, 2, 3], [3], [1, 3], { isForced: true })).toMatchObject({
    refusal: null,
    isServed: false,
  });
});

test("dead voters can be removed while the others are a majority", () => {
  expect(change([1, 2, 3], [3], [1, 2])).toMatchObject({ refusal: null, isServed: true });
  const five = change([1, 2, 3, 4, 5], [4, 5], [1, 2, 3]);
  expect(five).toMatchObject({ refusal: null, isServed: true });
});

test("a dry run appends nothing", () => {
  const asked = change([1, 2, 3], [3], [1, 2], { isTrial: true });
  expect(asked).toEqual({ refusal: null, isAppended: false, isServed: true });
});
