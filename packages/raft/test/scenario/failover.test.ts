import { expect, test } from "vitest";
import { InputKind } from "../../src/core/input.ts";
import type { SimCluster, SimClusterOptions } from "../../testing/index.ts";
import { forSeeds, ledByFirst, writeEach } from "./cluster.test.kit.ts";

function start({ core, ...options }: Partial<SimClusterOptions> = {}): SimCluster {
  const cluster = ledByFirst({ ...options, core: { leaseReads: false, ...core } });
  cluster.run(cluster.electionMs / 2);
  return cluster;
}

/** Tells the nodes in turn that node 1 is down, and waits for a tenth of the election timeout. They prefer higher ids. */
function hint(cluster: SimCluster, ids: readonly number[], gapMs = 0): void {
  for (const id of ids) {
    const preferred = [2, 3, 4, 5].filter((other) => other > id);
    cluster.node(id).enqueue({ kind: InputKind.peerDown, peer: 1, preferred });
    cluster.run(gapMs);
  }
  cluster.run(cluster.electionMs / 10);
}

const ORDERS = [0, 1, 30].flatMap((gapMs) => [
  { ids: [2, 3], gapMs },
  { ids: [3, 2], gapMs },
]);

test.each(ORDERS)(
  "the preferred follower wins one election after hints at $ids, $gapMs ms apart",
  ({ ids, gapMs }) => {
    forSeeds(20, (seed) => {
      const cluster = start({ seed });
      const { term } = cluster.node(1).core;
      cluster.node(1).crash();
      cluster.run(20);
      hint(cluster, ids, gapMs);
      expect([cluster.leader?.id, cluster.leader?.core.term]).toEqual([3, term + 1]);
    });
  },
);

test.each(ORDERS)("a longer log wins after hints at $ids, $gapMs ms apart", ({ ids, gapMs }) => {
  const cluster = start();
  cluster.network.cut([1], [3]);
  writeEach(cluster, 1, 3);
  cluster.run(50);
  cluster.node(1).crash();
  cluster.run(20);
  hint(cluster, ids, gapMs);
  expect(cluster.leader?.id).toBe(2);
});

test("a follower with a slow state machine lets the other one win", () => {
  const cluster = start();
  cluster.node(1).crash();
  cluster.node(3).enqueue({ kind: InputKind.applyLatency, ms: 500 });
  cluster.run(20);
  hint(cluster, [2, 3], 30);
  expect(cluster.leader?.id).toBe(2);
});

test.each([0, 1, 10])("four followers elect a leader after hints that are %i ms apart", (gapMs) => {
  forSeeds(40, (seed) => {
    const cluster = start({ seed, nodeCount: 5 });
    cluster.node(1).crash();
    cluster.run(20);
    hint(
      cluster,
      [0, 1, 2, 3].map((at) => 2 + ((at + seed) % 4)),
      gapMs,
    );
    expect(cluster.leader, `seed ${seed}`).not.toBeNull();
  });
});

test("the other replica of a pair asks the witness at once", () => {
  const cluster = start({ nodeCount: 2, hasWitness: true });
  cluster.witness!.faults = { delayMaxMs: 5, lossRate: 0, lateRate: 0 };
  cluster.node(1).crash();
  cluster.run(20);
  hint(cluster, [2]);
  expect(cluster.leader?.id).toBe(2);
});

test("a false hint at a minority deposes nobody", () => {
  const cluster = start();
  const { term } = cluster.node(1).core;
  for (const id of [2, 3, 2]) {
    hint(cluster, [id]);
    cluster.run(cluster.electionMs / 2);
  }
  expect(cluster.nodes.map(({ core }) => [core.leaderId, core.term])).toEqual(
    [1, 2, 3].map(() => [1, term]),
  );
});

test.each([
  ["a lease", { core: { leaseReads: true } }],
  ["no pre-vote", { core: { preVote: false } }],
  ["a follower that ignores hints", { coreOf: (id: number) => ({ fastFailover: id !== 2 }) }],
])("a group with %s waits for the election timeout", (_, options) => {
  const cluster = start(options);
  cluster.node(1).crash();
  cluster.run(20);
  hint(cluster, [2, 3]);
  cluster.run(cluster.electionMs / 2);
  expect(cluster.leader).toBeNull();
  expect(cluster.runUntilLeader().id).not.toBe(1);
});
