import { describe, expect, test } from "vitest";
import { SimCluster } from "../../testing/index.ts";

const GROUP = { seed: 1, hasWitness: true, firstLeader: 1 };
const WITH_OBSERVER = { nodeCount: 3, voters: [1, 2], observers: [3] };

/** Node 1 leads, node 2 is down, and the witness follows. */
function leaveAlone(cluster: SimCluster): void {
  expect(cluster.settle().id).toBe(1);
  cluster.node(2).crash();
  cluster.run(5 * cluster.electionMs);
  expectServed(cluster, 1);
}

/** Node 1 begins a change to these replicas, which stays joint; returns its index. */
function prepare(cluster: SimCluster, replicas: readonly number[]): number {
  const change = cluster.ask(1, {
    action: "prepare",
    old: { voters: [1, 2, 4], observers: [3] },
    next: { voters: [...replicas, 4], observers: [] },
    members: replicas.map((nodeId) => ({ nodeId, host: "sim", port: 7000 + nodeId })),
    leavesByItself: false,
    isForced: false,
  });
  cluster.run(cluster.electionMs);
  expect(change.answer?.refusal).toBeNull();
  return change.answer?.index ?? 0;
}

function expectServed(cluster: SimCluster, id: number): void {
  cluster.runUntil(() => cluster.node(id).leads, 20 * cluster.electionMs, `the election of ${id}`);
  const write = cluster.write(id);
  cluster.run(cluster.electionMs);
  expect(write.outcome).toBe("ok");
}

describe.each([true, false])("with preVote %s", (preVote) => {
  test("a replica that has once found the witness following the other one takes over when it does no more", () => {
    const cluster = new SimCluster({ ...GROUP, nodeCount: 2, core: { preVote } });
    const [one, two] = [cluster.node(1), cluster.node(2)];
    leaveAlone(cluster);
    for (let i = 0; i < 3; i++) {
      one.crash();
      one.start();
      expectServed(cluster, 1);
    }
    cluster.network.cut([1], [2]);
    two.start();
    const { term } = one.core;
    cluster.runUntil(
      () => two.core.term === term,
      5 * cluster.electionMs,
      "the term of the record",
    );
    cluster.network.heal();
    cluster.run(10 * cluster.electionMs);
    expect([one.core.term, cluster.witness?.followersOf(one, term)]).toEqual([term, []]);

    one.crash();
    expectServed(cluster, 2);
    cluster.checkHistory();
  });

  test("a candidate that the witness refuses leaves time to the one that can win, though that is slower", () => {
    const cluster = new SimCluster({
      ...GROUP,
      ...WITH_OBSERVER,
      core: { preVote },
      coreOf: (id) => (id === 1 ? { electionTimeoutMinMs: 1900 } : { electionTimeoutMaxMs: 1700 }),
    });
    const [one, three] = [cluster.node(1), cluster.node(3)];
    leaveAlone(cluster);
    // Node 3 takes the place of node 2. Until that is done, nobody wins without the witness.
    prepare(cluster, [1, 3]);
    one.disk.timing = { ...one.disk.timing, syncMinMs: 500, syncMaxMs: 500 };
    cluster.write(1);
    cluster.run(100);
    one.crash();
    one.start();
    // So node 1 votes for node 3, which the witness does not.
    expect(three.core.lastIndex).toBeGreaterThan(one.core.lastIndex);

    expectServed(cluster, 1);
    cluster.checkHistory();
  });

  test.each([
    ["is dead", false, false],
    ["is dead, and the store is away for a while", false, true],
    ["is back, and the store stays away", true, true],
  ])(
    "a leader that has lost its vote lets the witness go for its successor: the new replica %s",
    (_, isBack, isCut) => {
      const cluster = new SimCluster({ ...GROUP, ...WITH_OBSERVER, core: { preVote } });
      const one = cluster.node(1);
      expect(cluster.settle()).toBe(one);
      const prepareIndex = prepare(cluster, [2, 3]);
      cluster.node(3).crash();
      cluster.run(3 * cluster.electionMs);
      if (isBack) {
        cluster.node(3).start();
        cluster.run(cluster.electionMs / 2);
      }
      expect(cluster.witness?.followersOf(one, one.core.term)).toEqual([4]);
      cluster.witness?.cut(isCut ? [1, 2, 3] : []);
      cluster.ask(1, { action: "commit", prepareIndex });
      cluster.run(10 * cluster.electionMs);
      if (!isBack) {
        cluster.witness?.heal();
      }

      cluster.runUntil(() => !one.leads && cluster.leader !== null, 5 * cluster.electionMs);
      one.crash();
      expectServed(cluster, cluster.leader?.id ?? 0);
      cluster.checkHistory();
    },
  );
});
