import { expect, test } from "vitest";
import { InputKind } from "../../src/core/input.ts";
import { Role } from "../../src/core/output.ts";
import { MessageKind } from "../../src/core/message.ts";
import { SimCluster } from "../../testing/index.ts";
import { ask, changeTo, hasMembers, prepare, rejection, threeOf } from "./members.test.kit.ts";

test("M7 a node that missed its removal causes no disruption and stops when it is notified", () => {
  const cluster = threeOf(3);
  cluster.network.cut([3], [1, 2]);
  changeTo(cluster, [1, 2]);
  cluster.run(20 * cluster.electionMs);
  const { term } = cluster.node(1).core;
  const removed = cluster.node(3);
  expect(removed.core).toMatchObject({ role: Role.preCandidate, isRemoved: false });
  cluster.network.heal();
  cluster.runUntil(() => removed.core.isRemoved, 5 * cluster.electionMs, "the removal notice");
  expect(removed.core.role).toBe(Role.follower);
  cluster.network.hold(({ from }) => from === 3);
  cluster.run(100 * cluster.electionMs);
  expect(cluster.network.take()).toEqual([]);
  expect(cluster.leader?.core).toMatchObject({ id: 1, term });
  expect(cluster.invariants.elections).toBe(1);
});

test("M7 a removed node without pre-vote is notified before it disrupts a term", () => {
  const cluster = new SimCluster({ seed: 1, nodeCount: 3, core: { preVote: false } });
  cluster.electLeader(1);
  cluster.settle();
  cluster.network.cut([3], [1, 2]);
  changeTo(cluster, [1, 2]);
  cluster.run(5 * cluster.electionMs);
  cluster.network.heal();
  cluster.runUntil(
    () => cluster.node(3).core.isRemoved,
    5 * cluster.electionMs,
    "the removal notice",
  );
  expect(cluster.invariants.elections).toBe(1);
  expect(cluster.leader?.id).toBe(1);
});

test("M8 a removed id cannot return: the address needs a new id, and the old id is ignored", () => {
  const cluster = threeOf(4);
  changeTo(cluster, [1, 2]);
  const again = prepare(cluster, 1, [1, 2], [3]);
  expect(ask(cluster, 1, again).answer?.refusal).toEqual({
    reason: "invalid",
    problems: [
      "node 3: was a member before and was removed; it must rejoin with a new id and an empty log",
    ],
  });
  const address = { nodeId: 4, host: "sim", port: 7003 };
  const renamed = prepare(cluster, 1, [1, 2], [4], { members: [address] });
  expect(rejection(cluster, 1, renamed)).toBe("");
  cluster.runUntil(() => hasMembers(cluster, [1, 2], [4]), 1000, "the new member");
  cluster.settle();
  const { term } = cluster.node(1).core;
  const reply = { from: 3, to: 1, term: 99, sentAtMs: 0, readToken: 0 };
  cluster
    .node(1)
    .step({ kind: InputKind.message, message: { kind: MessageKind.heartbeatReply, ...reply } });
  expect(cluster.node(1).core).toMatchObject({ term, role: Role.leader });
});

test("M8 a node that deleted its log can return with its old id if the change allows it", () => {
  const cluster = threeOf(3);
  changeTo(cluster, [1, 2]);
  cluster.node(3).removeLog();
  cluster.write(1);
  cluster.settle();
  cluster.node(3).start();
  const back = prepare(cluster, 1, [1, 2], [3], { mayReturn: true });
  expect(rejection(cluster, 1, back)).toBe("");
  cluster.runUntil(() => hasMembers(cluster, [1, 2], [3]), 1000, "the former member");
  cluster.settle();
  expect(cluster.leader?.core.configuration.removed).toEqual([]);
  changeTo(cluster, [1, 2, 3]);
  cluster.node(1).crash();
  cluster.write(cluster.runUntilLeader().id);
  cluster.settle();
  cluster.checkHistory();
});

test("M9 a former voter with a higher term deposes the leader at most once when it reconnects", () => {
  const cluster = new SimCluster({ seed: 3, nodeCount: 3, core: { preVote: false } });
  cluster.electLeader(1);
  cluster.settle();
  cluster.network.cut([3], [1, 2]);
  cluster.run(10 * cluster.electionMs);
  changeTo(cluster, [1, 2], [3]);
  const { term } = cluster.leader!.core;
  expect(cluster.node(3).core.term).toBeGreaterThan(term);
  cluster.network.heal();
  cluster.run(3 * cluster.electionMs);
  const { elections } = cluster.invariants;
  expect(elections).toBeLessThanOrEqual(2);
  cluster.run(20 * cluster.electionMs);
  expect(cluster.invariants.elections).toBe(elections);
  cluster.settle();
  expect(cluster.node(3).core.role).toBe(Role.follower);
});
