import { describe, expect, test } from "vitest";
import { configurationOf } from "../../src/core/membership/membership.ts";
import { SimCluster } from "../../testing/index.ts";
import { APPENDS, forSeeds, messages } from "./cluster.test.kit.ts";
import { ask, changeTo, hasMembers, prepare, rejection, threeOf } from "./members.test.kit.ts";

test("M6 a change waits for the previous one and for the leader's first commit, and only one competing change wins", () => {
  const cluster = threeOf(5);
  expect(
    rejection(cluster, 1, prepare(cluster, 1, [1, 2, 3], [4], { leavesByItself: false })),
  ).toBe("");
  expect(rejection(cluster, 1, prepare(cluster, 1, [1, 2], [], {}))).toBe("pending");
  cluster.run(50);
  const joint = cluster.node(1).core.configuration;
  expect(rejection(cluster, 1, { action: "abort", prepareIndex: joint.index })).toBe("");
  cluster.settle();
  // Leader 1 proposes {+4}, which reaches no one. Leader 2 proposes {-3} from the same members.
  cluster.network.cut([1], [2, 3, 4, 5]);
  ask(cluster, 1, prepare(cluster, 1, [1, 2, 3], [4]));
  cluster.runUntil(() => cluster.leader !== null && cluster.leader.id !== 1, 10_000, "a rival");
  const rival = cluster.leader!;
  expect(rival.core.configuration.voters).toEqual([1, 2, 3]);
  const early = rival.core.isReadable ? "" : "notReady";
  expect(rejection(cluster, rival.id, prepare(cluster, rival.id, [1, 2], [3]))).toBe(early);
  cluster.runUntil(() => rival.core.isReadable, 1000, "a leader that may change members");
  cluster.network.heal();
  changeTo(cluster, [1, 2], [3]);
  cluster.settle();
  expect(cluster.node(1).core.configuration).toMatchObject({ voters: [1, 2], observers: [3] });
});

describe("M15 invalid changes are rejected before anything is appended", () => {
  const cases: [string, (cluster: SimCluster) => Parameters<typeof rejection>[2], string][] = [
    ["no voters", (c) => prepare(c, 1, []), "invalid"],
    ["a voter twice", (c) => prepare(c, 1, [1, 2, 2]), "invalid"],
    ["a voter that is also an observer", (c) => prepare(c, 1, [1, 2, 3], [3]), "invalid"],
    ["an id of 0", (c) => prepare(c, 1, [1, 2, 3], [0]), "invalid"],
    ["a node without an address", (c) => prepare(c, 1, [1, 2, 3], [4], { members: [] }), "invalid"],
    [
      "an address for a non-member",
      (c) => prepare(c, 1, [1, 2], [], { members: [{ nodeId: 9, host: "x", port: 1 }] }),
      "invalid",
    ],
    [
      "a duplicate address",
      (c) =>
        prepare(c, 1, [1, 2, 3], [4, 5], {
          members: [
            { nodeId: 4, host: "x", port: 1 },
            { nodeId: 5, host: "x", port: 1 },
          ],
        }),
      "invalid",
    ],
    [
      "an address without a host",
      (c) => prepare(c, 1, [1, 2, 3], [4], { members: [{ nodeId: 4, host: "", port: 7001 }] }),
      "invalid",
    ],
    [
      "an address with port 0",
      (c) => prepare(c, 1, [1, 2, 3], [4], { members: [{ nodeId: 4, host: "x", port: 0 }] }),
      "invalid",
    ],
    [
      "an address with an invalid port",
      (c) => prepare(c, 1, [1, 2, 3], [4], { members: [{ nodeId: 4, host: "x", port: 70_000 }] }),
      "invalid",
    ],
    [
      "wrong old members",
      (c) => prepare(c, 1, [1, 2], [], { old: { voters: [1, 2], observers: [3] } }),
      "oldMembers",
    ],
    ["a commit without a prepare", () => ({ action: "commit", prepareIndex: 7 }), "prepareIndex"],
    ["an abort without a prepare", () => ({ action: "abort", prepareIndex: 7 }), "prepareIndex"],
  ];
  for (const [name, request, reason] of cases) {
    test(`M15 ${name}`, () => {
      const cluster = threeOf(5);
      const { lastIndex } = cluster.node(1).core;
      expect(rejection(cluster, 1, request(cluster))).toBe(reason);
      expect(cluster.node(1).core.lastIndex).toBe(lastIndex);
    });
  }

  test("M15 any change at a non-leader", () => {
    const cluster = threeOf(4);
    expect(rejection(cluster, 2, prepare(cluster, 2, [1, 2]))).toBe("notLeader");
    expect(rejection(cluster, 4, prepare(cluster, 4, [4]))).toBe("notLeader");
    expect(rejection(cluster, 2, { action: "abort", prepareIndex: 1 })).toBe("notLeader");
  });
});

describe("M16 every step is idempotent", () => {
  test("M16 a joint configuration is ended once, whenever the leader crashes", () => {
    forSeeds(5, (seed) => {
      const cluster = threeOf(4, seed);
      changeTo(cluster, [1, 2, 3], [4]);
      cluster.settle();
      ask(cluster, 1, prepare(cluster, 1, [2, 3, 4]));
      cluster.run(seed * 2);
      cluster.node(1).crash();
      cluster.node(1).start();
      changeTo(cluster, [2, 3, 4]);
      cluster.settle();
      const kinds = countConfigs(cluster, 2);
      expect(kinds.filter((kind) => kind === "joint [1,2,3]>[2,3,4]").length).toBe(1);
      expect(kinds.filter((kind) => kind === "[2,3,4]").length).toBe(1);
    });
  });

  test("M16 retries of prepare, commit and abort get the original response", () => {
    const cluster = threeOf(4);
    const request = prepare(cluster, 1, [1, 2, 3], [4], { leavesByItself: false });
    const first = ask(cluster, 1, request).answer!;
    expect(ask(cluster, 1, request).answer).toMatchObject({ index: first.index, refusal: null });
    const commit = { action: "commit", prepareIndex: first.index } as const;
    cluster.run(20);
    const done = ask(cluster, 1, commit).answer!;
    expect(done).toMatchObject({ index: first.index + 1, refusal: null });
    cluster.run(20);
    expect(ask(cluster, 1, commit).answer).toMatchObject({ index: done.index, refusal: null });
    expect(ask(cluster, 1, request).answer).toMatchObject({ index: done.index, refusal: null });
    expect(rejection(cluster, 1, { action: "abort", prepareIndex: first.index })).toBe(
      "prepareIndex",
    );
    const { lastIndex } = cluster.node(1).core;
    expect(lastIndex).toBe(done.index);
  });

  test("M16 a commit is rejected until the joint configuration is committed", () => {
    const cluster = threeOf(4);
    cluster.network.hold(messages(APPENDS));
    const { index } = ask(cluster, 1, prepare(cluster, 1, [1, 2, 3], [4])).answer!;
    const commit = { action: "commit", prepareIndex: index } as const;
    expect(rejection(cluster, 1, commit)).toBe("notCommitted");
    expect(rejection(cluster, 1, { action: "abort", prepareIndex: index })).toBe("");
    expect(rejection(cluster, 1, { action: "abort", prepareIndex: index })).toBe("");
    expect(rejection(cluster, 1, commit)).toBe("prepareIndex");
    cluster.network.unhold();
    cluster.settle();
    expect(hasMembers(cluster, [1, 2, 3])).toBe(true);
  });
});

/** The configurations in the log of node `id`, in order. */
function countConfigs(cluster: SimCluster, id: number): string[] {
  const { configs } = cluster.node(id).disk.durable.state();
  return configs.map((entry) => {
    const { voters, nextVoters } = configurationOf(entry);
    return nextVoters.length === 0
      ? `[${String(voters)}]`
      : `joint [${String(voters)}]>[${String(nextVoters)}]`;
  });
}

test("replicas and the witness cannot change in the same step", () => {
  const cluster = new SimCluster({ seed: 1, nodeCount: 2, hasWitness: true });
  const { id } = cluster.settle();
  const rejectionOf = (voters: number[], witness: number) => {
    const { voters: before } = cluster.node(id).core.configuration;
    const old = { voters: before, observers: [] };
    const next = { voters: [...voters, witness], observers: [] };
    const how = { members: [], leavesByItself: true, isForced: false, isTrial: true };
    const call = cluster.ask(id, { action: "prepare", old, next, witnesses: [witness], ...how });
    cluster.run(cluster.electionMs);
    return call.answer?.refusal ?? null;
  };
  expect(rejectionOf([id], 4)).toMatchObject({ reason: "invalid" });
  expect(rejectionOf([1, 2], 4)).toBeNull();
});
