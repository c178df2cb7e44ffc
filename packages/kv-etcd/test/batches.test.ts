import { setImmediate as nextTurn } from "node:timers/promises";
import { KvClient, KvError, type Txn } from "@dt/kv";
import { Etcd3 } from "etcd3";
import { expect, onTestFinished, test, vi } from "vitest";
import { TxnBatcher } from "../src/services/txn-batcher.ts";
import { startStore } from "./start-store.ts";

test("concurrent writes are applied once, and are not affected by each other's failures and sizes", async () => {
  const client = new Etcd3({ hosts: `http://${(await startStore())[0]}` });
  onTestFinished(() => client.close());
  await client.put("large").value(Buffer.alloc(1e6));
  const key = Buffer.from("a");
  const success = [{ request_put: { key } }, { request_range: { key: Buffer.from("large") } }];
  const revisions: number[] = [];
  // The first is rejected when it is applied, and the second before it is sent.
  for (const [invalid, message] of [
    [{ key, lease: 9 }, "lease not found"],
    [{ key: Buffer.alloc(9000) }, "too large"],
  ] as const) {
    const writes = Array.from({ length: 10 }, () => client.kv.txn({ success }));
    await expect(client.kv.put(invalid)).rejects.toThrow(message);
    revisions.push(...(await Promise.all(writes)).map(({ header }) => Number(header.revision)));
  }
  expect(new Set(revisions).size).toBe(20);
  expect((await client.kv.range({ key })).kvs).toMatchObject([{ version: "20" }]);
});

/** Returns the client of a new store, and a record of its further requests. */
async function observeStore() {
  const batch = vi.spyOn(KvClient.prototype, "batch");
  onTestFinished(() => batch.mockRestore());
  await startStore();
  const store = batch.mock.contexts[0] as KvClient;
  batch.mockClear();
  return { store, batch };
}

const PUT: Txn = { success: [{ op: "put", key: "a", value: "" }] };

test("long keys count toward the size of a batch", async () => {
  const { store, batch } = await observeStore();
  const range = { from: "x".repeat(8000), to: "y".repeat(8000) };
  const large: Txn = { success: Array.from({ length: 100 }, () => ({ op: "list", range })) };
  const batcher = new TxnBatcher();
  await Promise.all([PUT, PUT, large, large].map((txn) => batcher.run(store, txn)));
  expect(batch.mock.calls.map(([txns]) => txns.length)).toEqual([2, 1, 1]);
});

test("each transaction of a batch reports the revision that it saw or wrote", async () => {
  const { store, batch } = await observeStore();
  const batcher = new TxnBatcher();
  const results = await Promise.all([{}, PUT, {}, PUT].map((txn) => batcher.run(store, txn)));
  expect(results.map(({ revision }) => revision)).toEqual([1, 2, 2, 3]);
  expect(batch).toHaveBeenCalledOnce();
});

test("a batch whose response is lost is not retried", async () => {
  const { store, batch } = await observeStore();
  const reason = new KvError({ code: "DT_KV_BAD_REPLY" });
  batch.mockImplementationOnce((txns) => store.batch(txns).then(() => Promise.reject(reason)));
  const batcher = new TxnBatcher();
  const results = await Promise.allSettled([PUT, PUT].map((txn) => batcher.run(store, txn)));
  expect(results).toMatchObject([{ reason }, { reason }]);
  expect(await store.get("a")).toMatchObject({ version: 2 });
});

test.each(["completes", "stalls"])(
  "transactions of several turns gather behind a batch that %s",
  async (outcome) => {
    const { store, batch } = await observeStore();
    vi.useFakeTimers({ toFake: ["setTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const stall = Promise.withResolvers<void>();
    batch.mockImplementationOnce((txns) => stall.promise.then(() => store.batch(txns)));
    const batcher = new TxnBatcher();
    const first = [PUT, PUT].map((txn) => batcher.run(store, txn));
    const later = [];
    for (let turn = 0; turn < 3; turn++) {
      await nextTurn();
      later.push(batcher.run(store, PUT));
    }
    expect(batch).toHaveBeenCalledOnce();
    if (outcome === "stalls") {
      vi.advanceTimersByTime(10);
    } else {
      stall.resolve();
    }
    vi.useRealTimers();
    await Promise.all(later);
    expect(batch.mock.lastCall?.[0]).toHaveLength(3);
    stall.resolve();
    await Promise.all(first);
    expect(await store.get("a")).toMatchObject({ version: 5 });
  },
);
