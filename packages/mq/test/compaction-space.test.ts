import { until } from "@dt/test-kit";
import { expect, it, onTestFinished, vi } from "vitest";
import { MqCommand } from "../src/command/numbers.ts";
import { decodeOffset, encodeOffset } from "../src/command/offset.ts";
import { MqClient } from "../src/index.ts";
import type { PartitionState } from "../src/partition/partition-state.ts";
import { startMqCluster } from "./mq-cluster.ts";

const GROUP_ID = 5;
const VALUE = "v".repeat(100_000);
const TIMING = { electionTimeoutMinMs: 2000, electionTimeoutMaxMs: 3000 };

/** A compacted partition with 6 MB of live keys on three nodes. */
async function start() {
  const cluster = await startMqCluster(3, [GROUP_ID], { cleanup: "compact" }, TIMING);
  const producer = new MqClient(cluster.client, { groupId: GROUP_ID }).producer();
  onTestFinished(() => producer.close().then(() => cluster.close()));
  const leader = await cluster.leaderOf(GROUP_ID);
  const group = leader.group(GROUP_ID)!;
  const state = group.stateMachine as unknown as PartitionState;
  const send = (key: number, value: string | null = VALUE): Promise<string> =>
    producer.send("orders", { key: String(key), value }).then(
      () => "stored",
      (error: { code: string }) => error.code,
    );
  const overwrite = async (count: number): Promise<void> => {
    for (let key = 0; key < count; key++) {
      await until(async () => (await send(key)) === "stored");
    }
  };
  const compact = async (since = 0): Promise<void> => {
    const { client } = cluster;
    const next = await client.call(MqCommand.compact, GROUP_ID, encodeOffset, since, decodeOffset);
    return next === 0 ? undefined : compact(next);
  };
  const followerId = (leader.nodeId % 3) + 1;
  const leaveFollowers = async (bytes: number): Promise<void> => {
    cluster.spareBytes.set(followerId, bytes).set((followerId % 3) + 1, bytes);
    await until(() => group.spareBytes === bytes);
  };
  await until(() => group.status().level > 1);
  await overwrite(60);
  await compact();
  return { cluster, followerId, group, state, send, overwrite, compact, leaveFollowers };
}

it("starts a pass early when the followers' disks are short", async () => {
  const { state, overwrite, leaveFollowers } = await start();
  await leaveFollowers(9e6);
  await overwrite(25);
  await until(() => state.compacted.endOffset > 60);
});

it("runs a pass without a full follower, which keeps its copy until it has space", async () => {
  const { cluster, followerId, group, state, overwrite, compact } = await start();
  const follower = cluster.servers.find(({ nodeId }) => nodeId === followerId)!.group(GROUP_ID)!;
  await until(() => follower.status().appliedIndex === group.status().appliedIndex);
  cluster.fullNodes.add(followerId);
  cluster.spareBytes.set(followerId, 0);
  await until(() => group.pausedReplicas().length > 0);
  const { lastIndex } = follower.status();
  await until("the leader has dropped the follower's entries", async () => {
    await overwrite(30);
    await compact();
    return state.retainedIndex > lastIndex + 20;
  });
  await overwrite(30);
  await compact();
  expect(follower.status().lastIndex).toBe(lastIndex);
  cluster.fullNodes.clear();
  const copy = follower.stateMachine as unknown as PartitionState;
  await until(() => copy.nextOffset === state.nextOffset);
});

it("writes nothing for a pass that does not fit, and retries it as soon as it does", async () => {
  const { state, overwrite, compact, leaveFollowers } = await start();
  await leaveFollowers(5e6);
  await overwrite(30);
  const before = [...state.compacted.chunks];
  await expect(compact()).rejects.toMatchObject({ remoteCode: "DT_MQ_NO_SPACE" });
  expect(state.compacted.chunks).toEqual(before);
  await leaveFollowers(7e6);
  await until(
    "a retry before the pause after a failure ends",
    () => state.compacted.endOffset === 90,
    45_000,
  );
});

it("keeps the space that becomes free after a pass has started", async () => {
  const { group, send, compact, leaveFollowers } = await start();
  await leaveFollowers(1e6);
  const freed = Promise.withResolvers<void>();
  const checkpoint = vi
    .spyOn(group, "takeSnapshot")
    .mockImplementationOnce(() => freed.promise.then(() => group.takeSnapshot()));
  const pass = compact();
  await until(() => checkpoint.mock.calls.length > 0);
  await leaveFollowers(7e6);
  const duringPass = await send(0);
  freed.resolve();
  await pass;
  expect([duringPass, await send(0)]).toEqual(["DT_MQ_NO_SPACE", "stored"]);
});

it("accepts tombstones from the reserve, so that a pass fits again", async () => {
  const { cluster, followerId, group, state, send, compact, leaveFollowers } = await start();
  cluster.fullNodes.add(followerId).add((followerId % 3) + 1);
  await leaveFollowers(1e6);
  await until(() => group.lacksSpace);
  expect(await send(0)).toBe("DT_MQ_NO_SPACE");
  for (let key = 0; key < 55; key++) {
    await until(async () => (await send(key, null)) === "stored");
  }
  await compact();
  expect(state.retainedBytes).toBeLessThan(600_000);
  await leaveFollowers(0);
  expect(await send(59, null)).toBe("DT_MQ_NO_SPACE");
});
