import { RaftAdmin } from "@dt/raft";
import { RpcClient } from "@dt/rpc";
import { QUICK } from "@dt/test-kit";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { KvClient } from "../src/client/kv-client.ts";
import { toByteKey } from "../src/store/byte-key.ts";
import { hubOf } from "../src/watch/watch-hub.ts";
import { DirectChannel } from "./direct-channel.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "./kv-cluster.ts";

let cluster: KvCluster;
let kv: KvClient;

beforeAll(async () => {
  cluster = await startKvCluster(3, QUICK);
  kv = new KvClient(cluster.client, { groupId: GROUP_ID });
});

afterAll(() => cluster.close());

/** Waits until every replica has applied the write with this revision. */
async function applied(revision: number): Promise<void> {
  await expect
    .poll(() => cluster.stateMachines.every(({ tree }) => tree.revision >= revision), {
      timeout: 10_000,
    })
    .toBe(true);
}

describe("three replicas", () => {
  it("end in the same state after the same writes", async () => {
    const writes = Array.from({ length: 300 }, (_, i) => {
      const key = `d${i % 7}/k${i % 31}`;
      return i % 5 === 0 ? kv.delete(key) : kv.put(key, `value ${i}`);
    });
    await Promise.all(writes);
    await kv.cas("d1/x", { revision: 0 }, "new");
    await kv.delete("d2", { recursive: true });
    await kv.put("d3", "a directory").catch(() => null);
    await applied(await kv.put("last", "x"));
    const digests = cluster.stateMachines.map((stateMachine) => stateMachine.digest());
    expect(new Set(digests).size).toBe(1);
  });

  it("all serve stale reads, and followers reject linearizable ones", async () => {
    await applied(await kv.put("stale/key", "value"));
    let rejectedCount = 0;
    for (const address of cluster.addresses) {
      const rpc = new RpcClient({ address });
      await rpc.connect();
      const one = new KvClient(new DirectChannel(rpc), { groupId: GROUP_ID });
      expect(await one.get("stale/key", { stale: true })).toMatchObject({ kind: "value" });
      await one.get("stale/key").catch((error: { remoteCode: string }) => {
        expect(error.remoteCode).toBe("DT_RAFT_NOT_LEADER");
        rejectedCount++;
      });
      await rpc.close();
    }
    expect(rejectedCount).toBe(2);
  });

  it("all serve linearizable reads through the leader", async () => {
    for (let i = 0; i < 20; i++) {
      const value = `value ${i}`;
      await kv.put("replica/key", value);
      // Each read goes to the next replica.
      const node = await kv.get("replica/key", { replica: true });
      expect(node?.kind === "value" ? Buffer.from(node.value).toString() : "").toBe(value);
    }
    expect(await kv.batchGet(["replica/key"], { replica: true })).toHaveLength(1);
    expect(await kv.count("replica", { replica: true })).toMatchObject({ count: 1 });
    for (const address of cluster.addresses) {
      const rpc = new RpcClient({ address });
      await rpc.connect();
      const one = new KvClient(new DirectChannel(rpc), { groupId: GROUP_ID });
      expect(await one.get("replica/key", { replica: true })).toMatchObject({ kind: "value" });
      await rpc.close();
    }
  });

  it("Q15 report their applied index and its age with a stale read", async () => {
    const revision = await kv.put("stale/age", "value");
    await applied(revision);
    for (const address of cluster.addresses) {
      const rpc = new RpcClient({ address });
      await rpc.connect();
      const one = new KvClient(new DirectChannel(rpc), { groupId: GROUP_ID });
      const found = await one.getStale("stale/age");
      expect(found.node).toMatchObject({ kind: "value", modRevision: revision });
      expect(found.appliedIndex).toBeGreaterThan(0);
      expect(found.ageMs).toBeGreaterThanOrEqual(0);
      await rpc.close();
    }
  });

  it("keep acknowledged writes when the leader stops", async () => {
    const acknowledged = await kv.put("kept", "before");
    await cluster.closeLeader();
    // Reads are retried until there is a leader, and so are writes that were certainly not applied.
    expect(await kv.get("kept")).toMatchObject({ modRevision: acknowledged });
    const after = await kv.put("kept", "after");
    expect(after).toBe(acknowledged + 1);
    const alive = cluster.stateMachines.filter(
      ({ tree }) => tree.find(toByteKey("kept"))?.modRevision === after,
    );
    expect(alive.length).toBeGreaterThan(0);
  });
});

it("a removed replica ends its watches, and rejects stale reads", async () => {
  const own = await startKvCluster(3, QUICK);
  onTestFinished(() => own.close());
  const client = new KvClient(own.client, { groupId: GROUP_ID });
  const revision = await client.put("color", "blue");
  const admin = new RaftAdmin(own.client, GROUP_ID);
  await admin.transferLeadership(3);
  const watch = await client.watch("color");
  const hub = hubOf(own.stateMachines[2]!.tree);
  expect(hub.watchCount).toBe(1);

  await admin.changeMembers({
    voters: own.addresses.slice(0, 2).map((address, at) => ({ ...address, nodeId: at + 1 })),
    observers: [],
  });
  await using rpc = new RpcClient({ address: own.addresses[2]! });
  await rpc.connect();
  const removed = new KvClient(new DirectChannel(rpc), { groupId: GROUP_ID });
  const stale = { stale: true };
  await expect
    .poll(() => removed.get("color", stale).catch((error: unknown) => error))
    .toMatchObject({ remoteCode: "DT_RAFT_NOT_LEADER" });
  expect(hub.watchCount).toBe(0);
  for (const read of [
    () => removed.getStale("color"),
    () => removed.batchGet(["color"], stale),
    () => removed.count("", stale),
  ]) {
    await expect(read()).rejects.toMatchObject({ remoteCode: "DT_RAFT_NOT_LEADER" });
  }

  await client.put("color", "green");
  expect((await watch[Symbol.asyncIterator]().next()).value).toMatchObject({
    revision: revision + 1,
  });
});
