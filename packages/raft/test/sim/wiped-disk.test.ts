import { describe, expect, test } from "vitest";
import { SimCluster, type SimNode } from "../../testing/index.ts";
import { runRandom } from "../../testing/random/random-run.ts";

/** A group of three in which one follower has restarted with a wiped disk. */
function wipeOne(): { cluster: SimCluster; leader: SimNode; wiped: SimNode; other: SimNode } {
  const cluster = new SimCluster({ seed: 1, nodeCount: 3 });
  const leader = cluster.runUntilLeader();
  cluster.write(leader.id);
  cluster.settle();
  const [wiped, other] = cluster.nodes.filter((node) => node !== leader);
  wiped!.wipe();
  wiped!.start();
  return { cluster, leader, wiped: wiped!, other: other! };
}

describe("B2 a node that lost its disk and comes back with its old id", () => {
  test("is rejected by all, receives nothing and is not counted", () => {
    const { cluster, leader, wiped, other } = wipeOne();
    cluster.network.cut([other.id], [leader.id, wiped.id]);
    const unreplicated = cluster.write(leader.id);
    cluster.run(10 * cluster.electionMs);
    expect(unreplicated.outcome).not.toBe("ok");
    expect([wiped.core.term, wiped.disk.durable.lastIndex]).toEqual([0, 0]);
    expect(cluster.handshakes.refused).toBeGreaterThanOrEqual(4);
    cluster.network.heal();
    const again = cluster.settle();
    const served = cluster.write(again.id);
    cluster.settle();
    expect([served.outcome, wiped.machine.appliedIndex]).toEqual(["ok", 0]);
  });

  test("is also rejected by nodes that have restarted, because store ids are persistent", () => {
    const { cluster, wiped } = wipeOne();
    for (const node of cluster.nodes) {
      node.crash();
      node.start();
    }
    cluster.run(20 * cluster.electionMs);
    expect(cluster.settle().id).not.toBe(wiped.id);
    expect(wiped.disk.durable.lastIndex).toBe(0);
  });

  test("receives no messages that were in flight before the wipe", () => {
    const cluster = new SimCluster({ seed: 1, nodeCount: 3, link: { delayMinMs: 50 } });
    cluster.network.record();
    const leader = cluster.runUntilLeader();
    cluster.write(leader.id);
    cluster.run(30);
    const wiped = cluster.nodes.find((node) => node !== leader) as SimNode;
    wiped.wipe();
    wiped.start();
    cluster.run(200);
    expect([wiped.core.term, wiped.core.leaderId]).toEqual([0, 0]);
    expect(cluster.network.recorded?.some(({ to }) => to === wiped.id)).toBe(false);
  });
});

test("a node with an old copy of its disk is rejected on every start", () => {
  const cluster = new SimCluster({ seed: 1, nodeCount: 3 });
  cluster.runUntilLeader();
  cluster.settle();
  const [first, second, third] = cluster.nodes as [SimNode, SimNode, SimNode];
  first.crash();
  first.start();
  cluster.write(cluster.settle().id);
  cluster.settle();
  first.wipe();
  first.disk.putBack();
  first.stores.putBack();
  third.crash();
  for (let i = 0; i < 5; i++) {
    first.start();
    cluster.run(5 * cluster.electionMs);
    expect([first.core.leaderId, second.leads]).toEqual([0, false]);
    first.crash();
  }
  third.start();
  expect(cluster.settle().id).not.toBe(first.id);
});

test("a degraded leader with an old copy of its disk never leads again", () => {
  for (let seed = 1; seed <= 50; seed++) {
    const cluster = new SimCluster({ seed, nodeCount: 2, hasWitness: true });
    const first = cluster.settle();
    first.crash();
    first.start();
    cluster.settle();
    cluster.nodes.find((node) => node !== first)?.crash();
    // It wins a later term without the other replica.
    first.crash();
    first.start();
    expect(cluster.runUntilLeader()).toBe(first);
    const write = cluster.write(first.id);
    cluster.run(5 * cluster.electionMs);
    expect(write.outcome).toBe("ok");
    first.wipe();
    first.disk.putBack();
    first.stores.putBack();
    for (let i = 0; i < 5; i++) {
      first.start();
      cluster.run(10 * cluster.electionMs);
      expect(first.leads).toBe(false);
      first.crash();
    }
  }
});

test("a run with wiped disks replays, and replaces the wiped nodes with new ids", () => {
  const lines: string[] = [];
  const first = runRandom(5, { focus: "wipe", onLine: (line) => lines.push(line) });
  expect(runRandom(5, { focus: "wipe" })).toEqual(first);
  expect(first.wipes).toBeGreaterThan(0);
  expect(first.refusedConnections).toBeGreaterThan(0);
  expect(lines.some((line) => line.includes("loses its disk"))).toBe(true);
});
