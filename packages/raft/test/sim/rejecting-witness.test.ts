import { describe, expect, test } from "vitest";
import { MessageKind } from "../../src/core/message.ts";
import { SimCluster } from "../../testing/index.ts";

const GROUP = { seed: 1, hasWitness: true, firstLeader: 1 };
const WITH_OBSERVER = { nodeCount: 3, voters: [1, 2], observers: [3] };

/** Node 1 leads in degraded mode, and node 2 is down. */
function degrade(cluster: SimCluster): void {
  expect(cluster.settle().id).toBe(1);
  cluster.node(2).crash();
  cluster.run(5 * cluster.electionMs);
  expectServed(cluster, 1);
}

/** Node 1 starts a change to these replicas that stays joint. Returns its index. */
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
  test("a replica that the witness once rejected takes over after the witness is released", () => {
    const cluster = new SimCluster({ ...GROUP, nodeCount: 2, core: { preVote } });
    const [one, two] = [cluster.node(1), cluster.node(2)];
    degrade(cluster);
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

  test("a candidate that the witness rejects leaves time for a slower one that can win", () => {
    const cluster = new SimCluster({
      ...GROUP,
      ...WITH_OBSERVER,
      core: { preVote },
      coreOf: (id) => (id === 1 ? { electionTimeoutMinMs: 1900 } : { electionTimeoutMaxMs: 1700 }),
    });
    const [one, three] = [cluster.node(1), cluster.node(3)];
    degrade(cluster);
    // Node 3 replaces node 2. Until then, no election succeeds without the witness.
    prepare(cluster, [1, 3]);
    one.disk.timing = { ...one.disk.timing, syncMinMs: 500, syncMaxMs: 500 };
    cluster.write(1);
    cluster.run(100);
    one.crash();
    one.start();
    // Node 1 therefore votes for node 3, but the witness does not.
    expect(three.core.lastIndex).toBeGreaterThan(one.core.lastIndex);

    expectServed(cluster, 1);
    cluster.checkHistory();
  });
});

/** Node 1 leads a joint configuration that changes the replicas to nodes 2 and 3. `commit` demotes node 1. */
function replaceLeader(): { cluster: SimCluster; commit: () => void } {
  const cluster = new SimCluster({ ...GROUP, ...WITH_OBSERVER });
  expect(cluster.settle().id).toBe(1);
  const prepareIndex = prepare(cluster, [2, 3]);
  return { cluster, commit: () => void cluster.ask(1, { action: "commit", prepareIndex }) };
}

function expectDegraded(cluster: SimCluster): void {
  const one = cluster.node(1);
  cluster.run(3 * cluster.electionMs);
  expect(cluster.witness?.followersOf(one, one.core.term)).toEqual([4]);
}

function expectSuccessor(cluster: SimCluster): void {
  const successor = (): number => cluster.leader?.id ?? 1;
  cluster.runUntil(() => successor() !== 1, 8 * cluster.electionMs, "a successor");
  expectServed(cluster, successor());
  cluster.checkHistory();
}

describe("M19 a demoted leader gets a successor", () => {
  test("when the new replica is dead, even if it crashes right after stepping down", () => {
    const { cluster, commit } = replaceLeader();
    cluster.node(3).crash();
    expectDegraded(cluster);
    commit();
    cluster.runUntil(() => !cluster.node(1).leads, cluster.electionMs);
    cluster.node(1).crash();
    expectSuccessor(cluster);
  });

  test.each([false, true])(
    "when the store returns only after it has stepped down; other replica down meanwhile: %s",
    (isDown) => {
      const { cluster, commit } = replaceLeader();
      cluster.node(3).crash();
      expectDegraded(cluster);
      cluster.witness?.cut([1, 2, 3]);
      commit();
      cluster.run(cluster.electionMs / 2);
      if (isDown) {
        cluster.node(2).crash();
        cluster.run(3 * cluster.electionMs);
        cluster.node(2).start();
      }
      cluster.run(10 * cluster.electionMs);
      expect(cluster.leader).toBeNull();
      cluster.witness?.heal();
      expectSuccessor(cluster);
    },
  );

  test("when it reaches neither the store nor the new replica, and the two replicas reach each other", () => {
    const { cluster, commit } = replaceLeader();
    cluster.network.cut([1], [3]);
    expectDegraded(cluster);
    cluster.witness?.cut([1, 2, 3]);
    commit();
    expectSuccessor(cluster);
  });

  test("when it steps down with an entry that the only living replica lacks", () => {
    const { cluster, commit } = replaceLeader();
    const [one, two] = [cluster.node(1), cluster.node(2)];
    cluster.node(3).crash();
    expectDegraded(cluster);
    two.disk.timing = { ...two.disk.timing, syncMinMs: 50, syncMaxMs: 50 };
    commit();
    cluster.run(25);
    cluster.network.hold(({ from }) => from === 1);
    cluster.write(1);
    cluster.runUntil(() => !one.leads, 3 * cluster.electionMs);
    expect([one.core.commitIndex, one.core.lastIndex - 1]).toEqual([
      two.core.lastIndex,
      two.core.lastIndex,
    ]);
    expectSuccessor(cluster);
  });

  test("when its last entry needs the witness because the new replica stops acknowledging", () => {
    const { cluster, commit } = replaceLeader();
    const { disk } = cluster.node(3);
    disk.timing = { ...disk.timing, syncMinMs: 50, syncMaxMs: 50 };
    commit();
    cluster.run(25);
    const last = cluster.write(1);
    cluster.runUntil(() => cluster.node(1).core.transferTo !== 0, cluster.electionMs);
    cluster.network.hold(({ from, to, kind }) => {
      return from === 3 && to === 1 && kind === MessageKind.appendReply;
    });
    expectSuccessor(cluster);
    expect(last.outcome).toBe("ok");
  });
});
