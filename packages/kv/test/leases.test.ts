import { QUICK } from "@dt/test-kit";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { KvClient } from "../src/client/kv-client.ts";
import { HISTORY_LEVEL } from "../src/command/numbers.ts";
import { KvStateMachine } from "../src/state-machine.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "./kv-cluster.ts";
import { whenKnown } from "./when-known.ts";

let cluster: KvCluster;
let kv: KvClient;

beforeAll(async () => {
  cluster = await startKvCluster(3, QUICK);
  kv = new KvClient(cluster.client, { groupId: GROUP_ID });
  await whenKnown(() => kv.txn({}));
});

afterAll(() => cluster.close());

async function gone(key: string): Promise<void> {
  await expect.poll(() => kv.get(key), { timeout: 30_000 }).toBeNull();
}

describe("a lease", () => {
  it("expires without renewal and deletes its keys in one revision", async () => {
    const lease = await kv.leases.grant(1000);
    await kv.put("own/a", "1", { lease });
    await kv.mkdir("own/dir", { lease });
    await kv.put("own/dir/x", "2");
    const last = await kv.put("own/b", "3", { lease });
    expect(await kv.leases.list([lease])).toMatchObject([
      { id: lease, ttlMs: 1000, keys: ["own/a", "own/b", "own/dir"] },
    ]);
    await gone("own/a");
    const { revision, entries } = await kv.list("own", { recursive: true });
    expect({ revision, entries }).toEqual({ revision: last + 1, entries: [] });
    expect(await kv.leases.list([lease])).toEqual([]);
    await expect(kv.put("own/a", "1", { lease })).rejects.toMatchObject({
      code: "DT_KV_LEASE_UNKNOWN",
    });
  });

  it("appears in watch events and in a watch's initial state", async () => {
    const lease = await kv.leases.grant(60_000);
    const from = await kv.put("followed", "1", { lease });
    const state = await kv.watch("followed", { initial: true });
    expect((await state.next()).value).toMatchObject({ events: [{ node: { lease } }] });
    state.close();
    await kv.put("followed", "2");
    const changes = await kv.watch("followed", { from, previous: true });
    expect((await changes.next()).value).toMatchObject({ events: [{ node: { lease } }] });
    const [event] = (await changes.next()).value?.events ?? [];
    expect(event).toMatchObject({ previous: { lease } });
    expect(event?.node).not.toHaveProperty("lease");
    changes.close();
    await kv.leases.revoke(lease);
  });

  it("that is held survives a leader change until it is released", async () => {
    const session = await kv.leases.hold(6000, { id: 77n });
    await kv.put("held", "v", { lease: session.id });
    await expect(kv.leases.grant(1000, { id: 77n })).rejects.toMatchObject({
      code: "DT_KV_LEASE_EXISTS",
    });
    await cluster.closeLeader();
    // The next renewal goes to the new leader.
    const untilMs = performance.now() + session.ttlMs;
    await expect.poll(() => session.aliveUntilMs, { timeout: 20_000 }).toBeGreaterThan(untilMs);
    expect(session.signal.aborted).toBe(false);
    expect(await kv.get("held")).not.toBeNull();
    await session.release();
    expect(await kv.get("held")).toBeNull();
  });

  it("aborts its signal when it is lost", async () => {
    const session = await kv.leases.hold(1000);
    await kv.leases.revoke(session.id);
    await expect.poll(() => session.signal.aborted, { timeout: 10_000 }).toBe(true);
    expect(session.signal.reason).toMatchObject({ code: "DT_KV_LEASE_UNKNOWN" });
    await session.release();
  });

  it("is included in snapshots with its keys", async () => {
    const id = await kv.leases.grant(60_000);
    await kv.put("kept/a", "v", { lease: id });
    const hasKey = (each: KvStateMachine): boolean => each.tree.leases.find(id)?.nodes.size === 1;
    await expect.poll(() => cluster.stateMachines.some(hasKey)).toBe(true);
    const machine = cluster.stateMachines.find(hasKey) as KvStateMachine;
    // The replica keeps running during the copy.
    const digest = machine.digest();
    const source = machine.takeSnapshot(HISTORY_LEVEL);
    async function* chunks(): AsyncGenerator<Buffer> {
      for (let part = source.next(20); part !== null; part = source.next(20)) {
        yield Buffer.from(part);
      }
      source.close();
    }
    const copy = new KvStateMachine();
    await copy.restoreSnapshot(chunks(), HISTORY_LEVEL);
    expect(copy.digest()).toBe(digest);
    const lease = copy.tree.leases.find(id);
    expect(Array.from(lease?.nodes ?? [], ({ key }) => String(key))).toEqual(["kept/a"]);
  });

  it("with an invalid TTL or id is rejected", async () => {
    for (const ttlMs of [999, 0, -1, 1.5, Infinity, 367 * 24 * 3_600_000]) {
      await expect(kv.leases.grant(ttlMs)).rejects.toMatchObject({ code: "DT_KV_LEASE_TTL" });
    }
    for (const id of [0n, -1n, 1n << 64n, 5 as never]) {
      await expect(kv.leases.grant(1000, { id })).rejects.toMatchObject({
        code: "DT_KV_REQUEST_MALFORMED",
      });
    }
    await expect(kv.leases.revoke(12345n)).rejects.toMatchObject({ code: "DT_KV_LEASE_UNKNOWN" });
    expect(await kv.leases.renew([12345n])).toEqual([0]);
  });
});
