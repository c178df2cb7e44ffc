import type { RaftGroup } from "@dt/raft";
import { describe, expect, test } from "vitest";
import { CrowdCluster, type CrowdNode, GROUP_IDS, PATIENCE, write } from "./crowd-cluster.ts";

function leading(cluster: CrowdCluster, groupId: number): RaftGroup<number> {
  return cluster.leaderOf(groupId)?.groups.get(groupId) as RaftGroup<number>;
}

function followerOf(cluster: CrowdCluster, groupId: number): CrowdNode {
  return cluster.nodes.find((node) => node !== cluster.leaderOf(groupId)) as CrowdNode;
}

describe("groups that cruise", { timeout: 180_000 }, () => {
  test("lose no acknowledged write when the power of all nodes is cut, or that of one", async () => {
    const cluster = await CrowdCluster.start();
    const { nodes } = cluster;
    await Promise.all([cluster.stopLoad(), ...nodes.map((node) => node.losePower())]);
    expect(nodes.every(({ disk }) => disk.paths().includes("/data/bundles-life"))).toBe(true);
    await Promise.all(nodes.map((node) => node.start()));
    cluster.startLoad();
    await cluster.untilCruising();
    const victim = cluster.leaderOf(1) as CrowdNode;
    await victim.losePower();
    await cluster.untilWritten();
    await victim.start();
    await cluster.untilWritten();
    await cluster.expectWhole();
  });

  test("tell the truth in reads, entries and their status, and keep their limits", async () => {
    const cluster = await CrowdCluster.start();
    const placesOf = (groupId: number): number => cluster.acknowledged.get(groupId)?.size ?? 0;
    for (const groupId of GROUP_IDS) {
      const { lastIndex, commitIndex, appliedIndex, progress } = leading(cluster, groupId).status();
      const matched = Math.max(...progress.map(({ matchIndex }) => matchIndex));
      expect(appliedIndex).toBeGreaterThan(placesOf(groupId));
      expect(Math.min(lastIndex, commitIndex, matched)).toBeGreaterThanOrEqual(appliedIndex);
    }
    for (const groupId of GROUP_IDS.slice(0, 10)) {
      const known = placesOf(groupId);
      const { entries } = await leading(cluster, groupId).entries(1, 1 << 20);
      const { nextIndex } = await leading(cluster, groupId).entries(known, 1 << 20);
      expect(entries.length).toBeGreaterThan(0);
      expect(nextIndex).toBeGreaterThan(known);
    }
    for (const groupId of GROUP_IDS.slice(10, 20)) {
      const follower = followerOf(cluster, groupId);
      const known = placesOf(groupId);
      await new Promise<void>((ready, fail) =>
        follower.groups.get(groupId)?.read({ ready, fail }, true),
      );
      expect(follower.machine(groupId).values.length).toBeGreaterThanOrEqual(known);
    }
    const limited = leading(cluster, 21);
    limited.updateOptions({ maxEntryBytes: 10 });
    expect(await write(limited, 0)).toMatchObject({ code: "DT_RAFT_ENTRY_TOO_LARGE" });
    await cluster.expectWhole();
  });

  test("go on beside one whose follower refuses, one that fails and one that is removed", async () => {
    const cluster = await CrowdCluster.start();
    const watched = followerOf(cluster, 1).machine(1);
    watched.isAwaited = true;
    const failing = cluster.leaderOf(2) as CrowdNode;
    failing.machine(2).isBroken = true;
    await expect
      .poll(() => failing.groups.get(2)?.stopped?.code, PATIENCE)
      .toBe("DT_RAFT_APPLY_FAILED");
    await failing.running?.server.removeGroup(2, { keepData: true });
    await failing.add(2);
    const leaving = followerOf(cluster, 3);
    await leaving.running?.server.removeGroup(3);
    await leaving.add(3);
    await cluster.untilCruising();
    await cluster.expectWhole();
    expect(
      cluster.nodes.map(({ running }) => running?.server.transport.counters.malformed),
    ).toEqual([0, 0, 0]);
  });

  test("write by themselves when a node cannot store bundles, and leave none behind when they stop", async () => {
    const cluster = await CrowdCluster.start();
    const [first, ...others] = cluster.nodes as [CrowdNode, ...CrowdNode[]];
    first.disk.fault = ({ kind, path }) =>
      kind === "write" && path.includes("/bundles/") ? { error: "ENOSPC" } : null;
    await expect.poll(() => first.cruising, PATIENCE).toBe(0);
    first.disk.fault = () => null;
    await cluster.untilWritten();
    await first.stop();
    await first.start();
    await cluster.untilCruising();
    await Promise.all([cluster.stopLoad(), ...cluster.nodes.map((node) => node.stop())]);
    for (const { disk } of [first, ...others]) {
      expect(disk.paths().filter((path) => path.includes("bundle"))).toEqual([]);
    }
    await Promise.all(cluster.nodes.map((node) => node.start()));
    await cluster.expectWhole();
  });
});
