import { describe, expect, test } from "vitest";
import { MessageKind } from "../../src/core/message.ts";
import { type AdminRequest, SimCluster, type SimClusterOptions } from "../../testing/index.ts";
import { ledByFirst, messages, VOTES } from "./cluster.test.kit.ts";

/** A quiescent group led by node 1. */
function quiescentCluster(options: Partial<SimClusterOptions> = {}): SimCluster {
  const cluster = ledByFirst({ ...options, host: { sleeps: true, ...options.host } });
  untilQuiescent(cluster);
  return cluster;
}

function untilQuiescent(cluster: SimCluster): void {
  const { nodes, electionMs } = cluster;
  const areQuiescent = (): boolean => nodes.every((node) => !node.isUp || node.isAsleep);
  cluster.runUntil(areQuiescent, 10 * electionMs, "quiescence");
}

describe("G9 an idle group becomes quiescent", () => {
  test("G9 it sends nothing, and no node campaigns", () => {
    const cluster = quiescentCluster();
    const sent = cluster.network.record();
    cluster.run(100 * cluster.electionMs);
    expect(sent).toEqual([]);
    expect(cluster.nodes.every((node) => node.isAsleep)).toBe(true);
    expect(cluster.invariants.elections).toBe(1);
  });

  const wakers: readonly (readonly [string, (cluster: SimCluster) => void])[] = [
    ["a write", (cluster) => cluster.write(1)],
    ["a read", (cluster) => cluster.read(1)],
    ["a read at a follower", (cluster) => cluster.read(2)],
    ["a campaign", (cluster) => cluster.ask(3, { action: "campaign" })],
    ["a transfer", (cluster) => cluster.ask(1, { action: "transfer", to: 2 } as AdminRequest)],
    ["a member restart", (cluster) => restart(cluster, 3)],
  ];
  test.each(wakers)("G9 %s wakes it", (_, disturb) => {
    const cluster = quiescentCluster({ host: { askLeader: true } });
    disturb(cluster);
    const areAwake = (): boolean => cluster.nodes.every((node) => !node.isAsleep);
    cluster.runUntil(areAwake, cluster.electionMs, "that all are awake");
    cluster.settle();
    cluster.checkHistory();
  });

  test("G9 it becomes quiescent again, and reads see every write", () => {
    const cluster = quiescentCluster();
    for (let i = 0; i < 5; i++) {
      const write = cluster.write(1);
      cluster.settle();
      untilQuiescent(cluster);
      const read = cluster.read(1);
      cluster.settle();
      expect([write.outcome, read.outcome, read.value]).toEqual(["ok", "ok", write.id]);
      untilQuiescent(cluster);
    }
    expect(cluster.invariants.elections).toBe(1);
    cluster.checkHistory();
  });

  test("G9 it stays quiescent when a follower crashes, and the follower catches up after a restart", () => {
    const cluster = quiescentCluster();
    const sent = cluster.network.record();
    cluster.node(3).crash();
    cluster.run(20 * cluster.electionMs);
    expect(sent).toEqual([]);
    expect([cluster.node(1).isAsleep, cluster.node(2).isAsleep]).toEqual([true, true]);
    const write = cluster.write(1);
    cluster.runUntil(() => write.outcome === "ok", cluster.electionMs, "the write");
    untilQuiescent(cluster);
    cluster.node(3).start();
    const hasAll = (): boolean => cluster.node(3).machine.appliedIndex === write.index;
    cluster.runUntil(hasAll, 3 * cluster.electionMs, "the write at the third member");
    expect(cluster.invariants.elections).toBe(1);
    cluster.checkHistory();
  });

  test("G9 a follower that can receive but not send does not stay quiescent with the others", () => {
    const cluster = quiescentCluster();
    cluster.network.cutOneWay(3, 1);
    cluster.runUntil(() => !cluster.node(3).isAsleep, 2 * cluster.electionMs, "a wake-up");
    const write = cluster.write(1);
    cluster.runUntil(() => write.outcome === "ok", cluster.electionMs, "the write");
    cluster.network.heal();
    cluster.settle();
    expect(cluster.node(3).machine.appliedIndex).toBe(write.index);
    cluster.checkHistory();
  });

  test("G9 it stays active while a member lags", () => {
    const cluster = ledByFirst({ host: { sleeps: true } });
    cluster.network.hold(messages([MessageKind.append], 1, 3));
    cluster.write(1);
    cluster.run(20 * cluster.electionMs);
    expect(cluster.nodes.map((node) => node.isAsleep)).toEqual([false, false, false]);
    expect(cluster.invariants.elections).toBe(1);
  });
});

test("G10 a crash of the leader's node is detected within an election timeout, and another node leads", () => {
  const cluster = quiescentCluster();
  const { electionMs, nodes } = cluster;
  cluster.run(10 * electionMs);
  cluster.node(1).crash();
  const others = nodes.slice(1);
  cluster.runUntil(() => others.some((node) => !node.isAsleep), electionMs, "a wake-up");
  cluster.runUntil(() => others.some((node) => node.leads), 3 * electionMs, "another leader");
  cluster.node(1).start();
  cluster.settle();
  cluster.checkHistory();
});

test("G11 a follower that the waking leader cannot reach still takes part in the next election", () => {
  const cluster = quiescentCluster();
  const { electionMs } = cluster;
  cluster.network.cut([1], [2]);
  const write = cluster.write(1);
  cluster.runUntil(() => write.outcome === "ok", electionMs, "the write, with the other follower");
  cluster.network.cut([1], [3]);
  const isLed = (): boolean => cluster.node(3).leads;
  cluster.runUntil(isLed, 6 * electionMs, "the election of the one that has the write");
  const read = cluster.read(3);
  cluster.run(electionMs);
  expect([read.outcome, read.value]).toEqual(["ok", write.id]);
  cluster.network.heal();
  cluster.settle();
  cluster.checkHistory();
});

test("G12 a restarted member learns the commit index before it becomes quiescent", () => {
  const cluster = quiescentCluster();
  const write = cluster.write(1);
  cluster.runUntil(() => write.outcome === "ok", cluster.electionMs, "the write");
  const sent = cluster.network.record();
  restart(cluster, 3);
  untilQuiescent(cluster);
  const { core } = cluster.node(3);
  expect([core.commitIndex, core.appliedIndex]).toEqual([write.index, write.index]);
  expect(sent.filter(messages(VOTES))).toEqual([]);
  expect(cluster.invariants.elections).toBe(1);
});

describe("a group becomes quiescent without an unreachable member", () => {
  /** A group that became quiescent while node 3 was partitioned. */
  function withoutThird(seed: number): SimCluster {
    const cluster = new SimCluster({ seed, nodeCount: 3, host: { sleeps: true } });
    cluster.electLeader(1);
    cluster.network.cut([1, 2], [3]);
    cluster.runUntil(() => cluster.node(1).isAsleep, 20 * cluster.electionMs, "quiescence");
    return cluster;
  }

  test("G9 it wakes when the member returns and catches it up", () => {
    const cluster = withoutThird(1);
    const write = cluster.write(1);
    cluster.runUntil(() => write.outcome === "ok", cluster.electionMs, "the write");
    cluster.runUntil(() => cluster.node(1).isAsleep, 20 * cluster.electionMs, "quiescence");
    cluster.network.heal();
    const hasAll = (): boolean => cluster.node(3).machine.appliedIndex === write.index;
    cluster.runUntil(hasAll, cluster.electionMs, "the write at the third member");
  });

  test("G9 a restarted follower does not confirm a quiescence that predates its restart", () => {
    for (let seed = 1; seed <= 20; seed++) {
      const cluster = withoutThird(seed);
      const rival = cluster.node(3);
      cluster.run(3 * cluster.electionMs);
      cluster.network.heal();
      cluster.network.cut([1], [3]);
      cluster.node(2).crash();
      cluster.node(2).start();
      for (let i = 0; i < 80 && !rival.leads; i++) {
        cluster.run(cluster.electionMs / 10);
      }
      cluster.write(3);
      cluster.run(30);
      cluster.read(1);
      cluster.run(30);
      cluster.network.heal();
      cluster.settle();
      cluster.checkHistory();
    }
  });
});

function restart(cluster: SimCluster, id: number): void {
  cluster.node(id).stop();
  cluster.node(id).start();
}
