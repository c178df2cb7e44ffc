import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { MemoryLog, MemorySnapshotStore, RaftClient, RaftServer, type SessionKey } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { RpcError } from "@dt/rpc";
import { memoryBudget } from "@dt/rpc/internal";
import { describe, expect, it, onTestFinished } from "vitest";
import { isJob, TreeWriter } from "../src/apply/tree-writer.ts";
import { KvClient } from "../src/client/kv-client.ts";
import { acquireLock } from "../src/client/locks/kv-lock.ts";
import { EntryKind, KvCommand, TXN_LEVEL, TXN_WORK_LEVEL } from "../src/command/numbers.ts";
import { encodeTxns, type Txn } from "../src/command/txn/txn-request.ts";
import { decodeTxns } from "../src/command/txn/txn-response.ts";
import { decodeRevision, encodePut } from "../src/command/write/put.ts";
import type { KvGuard } from "../src/server/access/guard.ts";
import { addKvCommands } from "../src/server/kv-commands.ts";
import type { KvServerOptions } from "../src/server/options.ts";
import { treeMemory } from "../src/server/limits/tree-memory.ts";
import { KvStateMachine } from "../src/state-machine.ts";
import { toByteKey } from "../src/store/byte-key.ts";
import type { Tree } from "../src/store/tree.ts";
import { payload } from "./payload.ts";
import { take } from "./read-watch.ts";
import { whenKnown } from "./when-known.ts";

/** Deleting this many keys takes several turns. */
const KEYS = 20_000;
const BYTE = Buffer.from("v");
const OPEN_GUARD: KvGuard = {
  isOn: true,
  allows: () => true,
  quotas: () => [],
  onChange: new Set(),
};

/** Starts a node with one group. */
async function start(options: KvServerOptions = {}, log = new MemoryLog()) {
  const [port = 0] = await freePorts(1);
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  const server = new RaftServer({ clusterId: "limits", nodeId: 1, members });
  const stateMachine = new KvStateMachine();
  const snapshots = new MemorySnapshotStore();
  const group = await server.addGroup({
    groupId: 1,
    stateMachine,
    log,
    snapshots,
    options: { tickMs: 1 },
  });
  addKvCommands(server.commands(1), group, stateMachine, options);
  await server.listen();
  const raft = new RaftClient({ endpoints: members, timeoutMs: 60_000 });
  onTestFinished(async () => {
    await raft.close();
    await server.close();
  });
  const kv = new KvClient(raft, { groupId: 1 });
  await whenKnown(() => kv.txn({}));
  return { kv, raft, group, members, server, stateMachine, tree: stateMachine.tree };
}

/** Writes to the only replica directly, which is much faster than through its log. */
function fill(tree: Tree, count: number, lease: bigint | null = null): void {
  for (let i = 0; i < count; i++) {
    tree.create(toByteKey(`big/${i}`), BYTE, 0, 1, Date.now(), lease);
  }
}

/** Calls `onTurn` in every turn of the event loop until the promise settles. */
async function during<T>(promise: Promise<T>, onTurn: () => void): Promise<T> {
  let immediate = setImmediate(function turn() {
    onTurn();
    immediate = setImmediate(turn);
  });
  return promise.finally(() => clearImmediate(immediate));
}

describe("a large write", () => {
  const remove = { op: "delete", prefix: "big/" } as const;
  it.each<[string, (kv: KvClient) => Promise<unknown>]>([
    ["recursive delete", (kv) => kv.delete("big", { recursive: true })],
    ["range delete", (kv) => kv.txn({ success: [remove] })],
    ["lease revocation", (kv) => kv.leases.revoke(5n)],
  ])("takes several turns and one revision: %s", async (_name, write) => {
    const { kv, tree } = await start();
    fill(tree, KEYS, await kv.leases.grant(600_000, { id: 5n }));
    const { revision } = tree;
    const deleted = [0];
    const seen = new Set<boolean>();
    const written = Promise.all([write(kv), kv.put("after", "")]);
    const [, after] = await during(written, () => {
      if (tree.isPaused) {
        deleted.push(tree.history.pendingCount);
        seen.add(tree.find(toByteKey("big/0")) !== null);
      }
    });
    expect(
      Math.max(...[...deleted, KEYS].map((count, at) => count - (deleted[at - 1] ?? 0))),
    ).toBeLessThan(KEYS / 2);
    expect([...seen]).toEqual([true]);
    expect(after).toBe(revision + 2);
    expect(await kv.count({ prefix: "big/" })).toMatchObject({ count: 0 });
  });

  it("is rolled back in slices in a session, and delays a snapshot until it ends", async () => {
    const { raft, group, tree } = await start();
    const kv = new KvClient(raft, { groupId: 1, session: true });
    await kv.put("value", "");
    fill(tree, KEYS);
    const { bytes, revision } = tree;
    const { appliedIndex } = group.freshness();
    let snapshot: Promise<{ readonly index: number }> | undefined;
    const txn = kv.txn({ success: [remove, { op: "put", key: "value/below", value: "" }] });
    await expect(
      during(txn, () => {
        snapshot ??= tree.isPaused ? group.takeSnapshot() : undefined;
      }),
    ).rejects.toMatchObject({ code: "DT_KV_PARENT_IS_VALUE" });
    expect((await snapshot)?.index).toBe(appliedIndex + 1);
    expect(await kv.count("big", { recursive: true })).toEqual({ revision, count: KEYS });
    expect(tree.bytes).toBe(bytes);
  });

  it("is not part of the digest until it ends", async () => {
    const { kv, stateMachine, tree } = await start();
    fill(tree, KEYS);
    const before = stateMachine.digest();
    let digest: string | undefined;
    await during(kv.delete("big", { recursive: true }), () => {
      digest ??= tree.isPaused ? stateMachine.digest() : undefined;
    });
    expect(digest).toBe(before);
  });

  it("does not affect later transactions if a snapshot replaces the tree before its rollback ends", async () => {
    const leader = new KvStateMachine();
    const follower = new KvStateMachine();
    const { tree } = follower;
    fill(tree, 10);
    const body = payload(encodeTxns, [
      { success: [remove, { op: "put", key: "big/0", value: "" }] },
    ]);
    const job = new TreeWriter(tree).apply(EntryKind.txn, body, 0, body.length, 1, TXN_LEVEL, 1);
    assert(isJob(job));
    while (!tree.history.hasRewritten) {
      tree.slice.left = 0;
      assert(job.next().done === false);
    }
    const source = leader.takeSnapshot(TXN_LEVEL);
    const chunks: Buffer[] = [];
    for (let chunk = source.next(4096); chunk !== null; chunk = source.next(4096)) {
      chunks.push(Buffer.from(chunk));
    }
    await follower.restoreSnapshot(Readable.from(chunks), TXN_LEVEL);

    const next = payload(encodeTxns, [{ success: [{ op: "put", key: "k", value: "" }] }]);
    for (const machine of [leader, follower]) {
      machine.apply(EntryKind.txn, next, 0, next.length, 2, TXN_LEVEL);
    }
    expect(follower.digest()).toBe(leader.digest());
  });

  it("does not end watches when it exceeds the history", async () => {
    const { kv, tree } = await start();
    await kv.keepHistory({ bytes: 100_000 });
    fill(tree, KEYS);
    await using deleted = await kv.watch("big", { recursive: true });
    await using other = await kv.watch("other");
    const revision = await kv.delete("big", { recursive: true });
    await kv.put("other", "");
    await kv.put("big", "");
    expect(tree.history.floor).toBeGreaterThan(revision);
    expect((await take(deleted, 2)).map(({ events }) => events.length)).toEqual([KEYS + 1, 1]);
    expect(await take(other, 1)).toMatchObject([{ revision: revision + 1 }]);
  });
});

it("the work limit rejects the rest of a batch from feature level 2 on", () => {
  const compare = Array.from(
    { length: 128 },
    () => ({ prefix: "big/", is: "!=", value: Buffer.alloc(2560) }) as const,
  );
  const txns: Txn[] = [0, 1, 2].map((at) => ({
    compare,
    success: [{ op: "put", key: `done/${at}`, value: "" }],
  }));
  const body = payload(encodeTxns, [...txns, {}]);
  const outcomesAt = (level: number): unknown[] => {
    const machine = new KvStateMachine();
    fill(machine.tree, 300);
    const result = machine.apply(EntryKind.txn, body, 0, body.length, 1, level) as Buffer;
    return decodeTxns(result, 0, result.length).map((each) => each.isOk || each.code);
  };
  expect(outcomesAt(TXN_LEVEL)).toEqual([true, true, true, true]);
  expect(outcomesAt(TXN_WORK_LEVEL)).toEqual([
    true,
    true,
    "DT_KV_TOO_MANY_OPERATIONS",
    "DT_KV_TOO_MANY_OPERATIONS",
  ]);
});

it("long reads let short ones pass, read one revision and release their memory", async () => {
  const { kv, tree } = await start();
  fill(tree, KEYS, await kv.leases.grant(600_000, { id: 5n }));
  const { revision } = tree;
  const { responses } = memoryBudget.used;
  const order: string[] = [];
  const long = Promise.all([
    kv.count("big", { recursive: true }).finally(() => order.push("long")),
    // This read is next in line even if a stall of the machine uses up the turn.
    kv.list("big", { limit: 1 }).finally(() => order.push("short")),
    kv.list("big", { sortBy: "modRevision", descending: true, limit: 1 }),
    kv.leases.list([5n]),
  ]);
  const [count, , sorted, [lease]] = await long;
  expect(order).toEqual(["short", "long"]);
  expect(count).toEqual({ revision, count: KEYS });
  expect(sorted).toMatchObject({ hasMore: true, entries: [{ key: `big/${KEYS - 1}` }] });
  expect(lease?.keys).toEqual(Array.from({ length: KEYS }, (_, i) => `big/${i}`).toSorted());
  expect(memoryBudget.used.responses).toBe(responses);
});

it("revocations whose permissions are checked in slices stay in their own session calls", async () => {
  const { raft, tree } = await start({ guard: OPEN_GUARD });
  const kv = new KvClient(raft, { groupId: 1, session: true });
  const ids = [5n, 6n];
  for (const id of ids) {
    await kv.leases.grant(600_000, { id });
    for (let i = 0; i < 1500; i++) {
      tree.create(toByteKey(`${id}/${i}`), BYTE, 0, 1, Date.now(), id);
    }
  }
  const { revision } = tree;
  const revisions = await Promise.all(ids.map((id) => kv.leases.revoke(id)));
  expect(revisions.toSorted((a, b) => a - b)).toEqual([revision + 1, revision + 2]);
});

describe("the size limit", () => {
  const value = Buffer.alloc(100_000);
  const full = { code: "DT_KV_STORE_FULL", mayHaveExecuted: false };

  it("of a tree rejects every write that stores data, until keys are deleted", async () => {
    const { kv } = await start({ maxTreeBytes: 250_000 });
    await kv.put("a", value);
    await kv.put("b", value);
    for (const write of [
      () => kv.put("c", value),
      () => kv.cas("c", { revision: 0 }, value),
      () => kv.batchPut([{ key: "c", value }]),
      () => kv.txn({ failure: [{ op: "put", key: "c", value }] }),
      () => kv.mkdir("d/".repeat(1000) + "d"),
    ]) {
      await expect(write()).rejects.toMatchObject(full);
    }
    expect(await kv.get("a")).not.toBeNull();
    await kv.txn({ success: [{ op: "delete", key: "a" }] });
    await kv.put("c", value);
  });

  /** Starts a tree that is far above its limit, as after an upgrade. */
  async function startOverLimit() {
    const started = await start({ maxTreeBytes: 10_000 });
    for (const key of ["a", "b"]) {
      started.tree.create(toByteKey(key), value, 0, value.length, Date.now());
    }
    return started;
  }

  it("accepts the writes that do not make a full tree larger", async () => {
    const { kv } = await startOverLimit();
    await kv.put("/a", value);
    await kv.cas("a", { value }, "1234");
    await kv.batchPut([{ key: "a", value: "123" }]);
    await kv.txn({ success: [{ op: "put", key: "a", value: "12" }] });
    await expect(kv.put("a", "123")).rejects.toMatchObject(full);
    await expect(
      kv.batchPut([
        { key: "a", value: "" },
        { key: "c", value: "" },
      ]),
    ).rejects.toMatchObject(full);
    // The client joins the puts of one turn once the group has confirmed its support.
    for (let round = 0; round < 5; round++) {
      const outcomes = await Promise.allSettled(
        ["a", "c", "a", "c"].map((key) => kv.put(key, "12")),
      );
      const pair = [{ status: "fulfilled" }, { reason: full }];
      expect(outcomes).toMatchObject([...pair, ...pair]);
    }
  });

  it("gives leases and locks a bounded allowance", async () => {
    const { kv, tree } = await startOverLimit();
    const before = tree.bytes;
    await (await acquireLock(kv, "deploy", { ttlMs: 600_000 })).release();
    const lease = await kv.leases.grant(600_000);
    await expect(kv.put("large", value, { lease })).rejects.toMatchObject(full);
    const fillUp = async (): Promise<void> => {
      for (let i = 0; i < 2000; i++) {
        await kv.put(`services/${i}`, value.subarray(0, 4096), { lease });
      }
    };
    await expect(fillUp()).rejects.toMatchObject(full);
    expect((tree.bytes - before) / 2 ** 20).toBeCloseTo(4, 1);
    await kv.leases.revoke(lease);
    await (await acquireLock(kv, "deploy", { ttlMs: 600_000 })).release();
  });

  it("counts the directories that the keys of a batch share only once", async () => {
    const { kv } = await start({ maxTreeBytes: 50_000 });
    const path = "d/".repeat(20);
    const batchOf = (keyOf: (i: number) => string) =>
      kv.batchPut(Array.from({ length: 10 }, (_, i) => ({ key: keyOf(i), value: "v" })));
    for (const prefix of ["", "abc", "abcd", "abcdef"]) {
      await expect(batchOf((i) => `${prefix}${i}/${path}k`)).rejects.toMatchObject(full);
    }
    const results = await batchOf((i) => `${path}k${i}`);
    expect(results.filter(({ isOk }) => isOk)).toHaveLength(10);
  });

  const quotas = [{ prefix: "", maxKeys: null, maxBytes: 150_000 }];
  it.each([
    ["DT_KV_STORE_FULL", { maxTreeBytes: 150_000 }],
    ["DT_KV_QUOTA", { guard: { ...OPEN_GUARD, quotas: () => quotas } }],
  ])("does not reject the retry of an applied session call with %s", async (code, options) => {
    const { kv, raft, group, server } = await start(options);
    const key = await new Promise<SessionKey>((succeed, fail) => {
      group.openSession(0n, { succeed, fail });
    });
    // Runs a put as the call `sequence` of that session, as a client does after a lost response.
    const command = 256;
    const table = server.commands(1);
    let sequence = 1;
    table.on(command, (request, body, from, to) => {
      const handle = (): void => request.handleBy(table.find(KvCommand.put)!, body, from, to);
      group.inSession({ ...key, sequence, answered: 1 }, handle, {
        fail: (error) => request.reject(error),
      });
    });
    const put = (): Promise<number> =>
      raft.call(command, 1, encodePut, { key: "k", value }, decodeRevision);
    const revision = await put();
    await kv.delete("k");
    await kv.put("other", value);
    expect(await put()).toBe(revision);
    sequence++;
    await expect(put()).rejects.toMatchObject({ remoteCode: code });
    expect(await kv.get("k")).toBeNull();
  });

  it.each(["DT_KV_STORE_FULL", "DT_KV_QUOTA", "DT_KV_DENIED"])(
    "reports an unknown outcome if a retry gets %s while the first attempt is in the log",
    async (remoteCode) => {
      const { limitBytes } = treeMemory;
      onTestFinished(() => void (treeMemory.limitBytes = limitBytes));
      const noKeys = [{ prefix: "", maxKeys: 0, maxBytes: null }];
      let flushed = Promise.resolve();
      const flush = Promise.withResolvers<void>();
      let rejection = "";
      const guard: KvGuard = {
        ...OPEN_GUARD,
        quotas: () => (rejection === "DT_KV_QUOTA" ? noKeys : []),
        allows({ connection }, _permission, key) {
          if (key === "k" && rejection === "") {
            flushed = flush.promise;
            setImmediate(() => {
              rejection = remoteCode;
              treeMemory.limitBytes = remoteCode === "DT_KV_STORE_FULL" ? 1 : limitBytes;
              connection.destroy(new RpcError({ code: "DT_RPC_CLOSED", wasSent: false }));
            });
          }
          return rejection !== "DT_KV_DENIED";
        },
      };
      const log = new MemoryLog({ defer: (task) => void flushed.then(task) });
      const { raft, kv } = await start({ guard }, log);
      const once = new KvClient(raft, { groupId: 1, session: true });
      const error: unknown = await once.put("k", "v").catch((reason: unknown) => reason);
      flush.resolve();
      expect(error).toMatchObject({
        code: "DT_RAFT_OUTCOME_UNKNOWN",
        mayHaveExecuted: true,
        message: expect.stringContaining(`the last attempt of kv.put failed with ${remoteCode}`),
      });
      const rejected = { code: remoteCode, mayHaveExecuted: false };
      await expect(once.put("other", "v")).rejects.toMatchObject(rejected);
      rejection = "none";
      await kv.delete("other");
      expect(await kv.get("k")).not.toBeNull();
    },
  );

  it("of the process covers all trees and the writes in flight", async () => {
    const [one, other] = [await start(), await start()];
    const { limitBytes } = treeMemory;
    onTestFinished(() => void (treeMemory.limitBytes = limitBytes));
    treeMemory.sweep();
    treeMemory.limitBytes = 550_000;
    await Promise.allSettled(Array.from({ length: 20 }, (_, i) => one.kv.put(`k${i}`, value)));
    expect(one.tree.nodeCount).toBe(5);
    await expect(other.kv.put("k", value)).rejects.toMatchObject(full);
    expect(treeMemory.proposedBytes).toBe(0);
    expect(() => (treeMemory.limitBytes = -1)).toThrow("DT_KV_OPTIONS");
  });
});

it("old values that a reader retains delay large writes before small ones", async () => {
  const { kv, tree } = await start();
  const limits = [memoryBudget.limitBytes, treeMemory.limitBytes] as const;
  onTestFinished(() => void ([memoryBudget.limitBytes, treeMemory.limitBytes] = limits));
  treeMemory.sweep();
  memoryBudget.limitBytes = 8 << 20;
  const large = Buffer.alloc(500_000);
  const pin = tree.history.pin(await kv.put("large", large));
  for (let i = 0; i < 20; i++) {
    await kv.put("large", large);
  }
  treeMemory.limitBytes = treeMemory.usedBytes + treeMemory.retainedBytes;
  await kv.put("small", "value");
  const brief = { timeoutMs: 300 };
  await expect(kv.put("large", large, brief)).rejects.toThrow("DT_RAFT_");
  // The share of small writes is bounded too.
  treeMemory.limitBytes *= 0.9;
  await expect(kv.put("small", "value", brief)).rejects.toThrow("DT_RAFT_");
  tree.history.unpin(pin);
  await kv.put("large", large);
});

it("all histories share one limit, and the small ones stay whole", async () => {
  const [busy, other, quiet] = [await start(), await start(), await start()];
  const { limitBytes } = memoryBudget;
  onTestFinished(() => void (memoryBudget.limitBytes = limitBytes));
  memoryBudget.limitBytes = 8 << 20;
  await quiet.kv.put("k", "");
  for (let i = 0; i < 10; i++) {
    await Promise.all([busy, other].map(({ kv }) => kv.put("k", Buffer.alloc(500_000))));
  }
  const bytes = [busy, other, quiet].reduce((sum, { tree }) => sum + tree.history.heldBytes, 0);
  expect(bytes).toBeLessThanOrEqual(memoryBudget.historyLimitBytes);
  expect(memoryBudget.used.history).toBe(bytes);
  expect(quiet.tree.history.floor).toBe(1);
});

it("a history with explicit limits is not shortened, and does not block writes", async () => {
  const [kept, other] = [await start(), await start()];
  const limits = [memoryBudget.limitBytes, treeMemory.limitBytes] as const;
  onTestFinished(() => void ([memoryBudget.limitBytes, treeMemory.limitBytes] = limits));
  treeMemory.sweep();
  memoryBudget.limitBytes = 8 << 20;
  treeMemory.limitBytes = 3 << 20;
  await kept.kv.keepHistory({ bytes: 20 << 20 });
  const revision = await kept.kv.put("k", "first");
  for (let i = 0; i < 20; i++) {
    await Promise.all([kept, other].map(({ kv }) => kv.put("k", Buffer.alloc(500_000))));
  }
  expect(await kept.kv.get("k", { revision })).toMatchObject({ value: Buffer.from("first") });
  expect(other.tree.history.bytes).toBeLessThanOrEqual(memoryBudget.historyLimitBytes);
});

it("a watch backlog counts in the budget until it is sent", async () => {
  const { kv, members } = await start();
  await using raft = new RaftClient({ endpoints: members, rpc: { streamWindowBytes: 2048 } });
  await using watch = await new KvClient(raft, { groupId: 1 }).watch("k");
  let most = 0;
  const sent = Promise.all([kv.put("k", Buffer.alloc(50_000)), take(watch, 1)]);
  await during(sent, () => (most = Math.max(most, memoryBudget.used.watches)));
  expect(most).toBeGreaterThan(40_000);
  expect(memoryBudget.used.watches).toBe(0);
});

it("a watch's initial state is complete although keys are deleted while it is sent", async () => {
  const { members, tree } = await start();
  fill(tree, 5000);
  await using raft = new RaftClient({ endpoints: members, rpc: { streamWindowBytes: 16_384 } });
  const keys = Array.from({ length: 5000 }, (_, i) => `big/${i}`).toSorted();
  const left = [...keys];
  await using watch = await new KvClient(raft, { groupId: 1 }).watch("big/", {
    prefix: true,
    initial: true,
  });
  const [state] = await during(take(watch, 1), () => {
    left.splice(0, 300).forEach((key) => tree.remove(toByteKey(key), false, Date.now()));
  });
  expect(state?.events.map(({ key }) => key)).toEqual(keys);
});
