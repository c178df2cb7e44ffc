import { afterEach, expect, test, vi } from "vitest";
import type { Member } from "../../src/node/group-config.ts";
import { GroupTicks } from "../../src/node/scheduler/group-ticks.ts";
import type { SnapshotSource } from "../../src/node/state-machine.ts";
import { GroupCluster, ListMachine } from "./group-cluster.ts";

const TICK_MS = 10;

afterEach(() => void vi.restoreAllMocks());

/** Three members whose leader has written recently. A member skips up to 30 ticks. */
async function writing(): Promise<GroupCluster> {
  const cluster = new GroupCluster(3, { tickMs: TICK_MS, heartbeatMs: 300 }).keepSnapshots();
  await cluster.start();
  await write(cluster, 1000);
  return cluster;
}

async function write(cluster: GroupCluster, ms: number): Promise<void> {
  const { group } = await cluster.leader();
  for (let passed = 0; passed < ms; passed += 100) {
    cluster.propose(group, "a");
    await cluster.run(100);
  }
}

test("members of a lightly loaded group get at most a tenth of the ticks and keep their leader", async () => {
  const cluster = await writing();
  const { group } = await cluster.leader();
  const { term } = group.status();
  const ticks = vi.spyOn(GroupTicks.prototype, "onTick");
  await write(cluster, 10_000);
  expect(ticks.mock.calls.length).toBeLessThan((3 * 10_000) / TICK_MS / 10);
  expect(group.status()).toMatchObject({ role: "leader", term });
});

test("a requested snapshot does not wait for skipped ticks", async () => {
  const cluster = await writing();
  for (let round = 0; round < 5; round++) {
    const taking = cluster.nodes.flatMap(({ group }) => group?.takeSnapshot() ?? []);
    await cluster.run(2 * TICK_MS);
    const taken = cluster.nodes.map(({ machine }) => machine.snapshotsTaken);
    expect(taken).toEqual([round + 1, round + 1, round + 1]);
    await write(cluster, 700);
    await Promise.all(taking);
  }
});

test("a drain times out on time while the group skips ticks", async () => {
  const cluster = await writing();
  const { id, group } = await cluster.leader();
  cluster.isolate(id);
  cluster.propose(group, "never committed");
  await cluster.run(TICK_MS);
  let isDrained = false;
  const draining = group.drain(3 * TICK_MS).then(() => (isDrained = true));
  await cluster.run(5 * TICK_MS);
  expect(isDrained).toBe(true);
  await draining;
});

test("a sole voter with a silent observer becomes quiescent", async () => {
  const cluster = new GroupCluster(2).enableQuiescence();
  await cluster.start();
  const { id, group } = await cluster.leader();
  const [voter, observer] = [id, 3 - id].map((nodeId) => ({
    nodeId,
    host: `host${nodeId}`,
    port: 7000 + nodeId,
  })) as [Member, Member];
  const changing = group.changeMembers({ voters: [voter], observers: [observer] });
  await cluster.run(3000);
  await changing;
  cluster.isolate(observer.nodeId);
  cluster.propose(group, "a");
  await cluster.run(20_000);
  expect(cluster.quiescent.get(id)?.count).toBe(1);
});

test("a group that is closed during its own tick leaves no timer, even after later calls", async () => {
  const cluster = new GroupCluster(1, { snapshotEveryEntries: 3 }).keepSnapshots();
  cluster.makeMachine = () =>
    new (class extends ListMachine {
      override takeSnapshot(): SnapshotSource {
        void cluster.node(1).group?.close();
        return super.takeSnapshot();
      }
    })();
  await cluster.start();
  const { group } = await cluster.leader();
  for (const text of ["a", "b", "c", "d"]) {
    cluster.propose(group, text);
  }
  await cluster.run(5000);
  expect(group.stopped?.code).toBe("DT_RAFT_GROUP_STOPPED");
  group.updateOptions({});
  await cluster.run(1000);
  expect(cluster.clock.pendingTimerCount).toBe(0);
});
