import { describe, expect, test, vi } from "vitest";
import { SILENT_LOGGER } from "../../src/node/logger.ts";
import { GroupCluster, ListMachine } from "./group-cluster.ts";
import { compact, items, SNAPSHOTS, started, write } from "./snapshot-cluster.test.kit.ts";
import { StoredCluster } from "../store/stored-list.kit.ts";

/** Node 3 needs a snapshot as soon as it starts, and no member has one. */
async function withLaggard() {
  const cluster = new StoredCluster(3);
  await cluster.start(1, 2);
  await cluster.write("a", "b", "c");
  await cluster.write("d", "e");
  const fail = (id: number): void => {
    cluster.db(id).before = (call) => (call === "read" ? Promise.reject(new Error("bad")) : null);
  };
  const builds = (id: number): number =>
    cluster.db(id).calls.filter((call) => call === "snapshot end").length;
  return { cluster, leader: await cluster.leader(), fail, builds };
}

describe("S21 a snapshot that cannot be built", () => {
  test("is retried with backoff and few log lines, and succeeds without further writes", async () => {
    const cluster = new GroupCluster(1, { ...SNAPSHOTS, snapshotEveryEntries: 2 }).keepSnapshots();
    const error = vi.fn<() => void>();
    cluster.logger = { ...SILENT_LOGGER, error };
    const machine = new ListMachine();
    const take = vi.spyOn(machine, "takeSnapshot");
    cluster.makeMachine = () => machine;
    await cluster.start();
    const { group } = await cluster.leader();
    machine.failsSnapshot = true;
    for (let i = 0; i < 100; i++) {
      await write(cluster, group, 2);
      await cluster.run(1000);
    }
    expect(take).toHaveBeenCalledTimes(6);
    expect(error).toHaveBeenCalledTimes(3);
    await cluster.run(60_000);
    machine.failsSnapshot = false;
    await cluster.runUntil("the snapshot", () => cluster.node(1).log.firstIndex > 200, 62_000);
    await cluster.run(120_000);
    expect(machine.snapshotsTaken).toBe(1);
  });

  test("does not delay a requested snapshot", async () => {
    const cluster = await started(1, { snapshotEveryEntries: 2 });
    const { group, machine } = await cluster.leader();
    machine.failsSnapshot = true;
    await write(cluster, group, 2);
    await cluster.run(70_000);
    machine.failsSnapshot = false;
    expect((await compact(cluster, group)).index).toBe(group.status().appliedIndex);
  });

  test("makes the leader transfer leadership to a member that can serve the follower", async () => {
    const { cluster, leader, fail, builds } = await withLaggard();
    fail(leader.id);
    await cluster.start(3);
    await cluster.runUntil("the catch-up", () => items(cluster, 3).length === 5);
    expect((await cluster.leader()).id).toBe(3 - leader.id);
    expect(builds(leader.id)).toBeLessThanOrEqual(4);
  });

  test("on any member moves leadership only once, and the follower catches up after a repair", async () => {
    const { cluster, leader, fail, builds } = await withLaggard();
    const { term } = leader.group.status();
    fail(1);
    fail(2);
    await cluster.start(3);
    await cluster.run(120_000);
    expect(leader.group.status().term).toBe(term + 1);
    expect(builds(1) + builds(2)).toBeLessThan(15);
    cluster.db(3 - leader.id).before = () => {};
    await cluster.runUntil("the catch-up", () => items(cluster, 3).length === 5, 62_000);
  });
});
