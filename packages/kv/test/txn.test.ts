import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { KvClient } from "../src/client/kv-client.ts";
import { encodeMade } from "../src/client/txn-call.ts";
import { KvCommand } from "../src/command/numbers.ts";
import { encodeTxns, type Txn, type TxnOperation } from "../src/command/txn/txn-request.ts";
import { MAX_VALUE_BYTES } from "../src/store/record.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "./kv-cluster.ts";
import { payload } from "./payload.ts";
import { whenKnown } from "./when-known.ts";

let cluster: KvCluster;
let kv: KvClient;

beforeAll(async () => {
  cluster = await startKvCluster(3);
  kv = new KvClient(cluster.client, { groupId: GROUP_ID });
  await whenKnown(() => kv.txn({}));
});

afterAll(() => cluster.close());

const put = (key: string, value = "v"): TxnOperation => ({ op: "put", key, value });

describe("a transaction", () => {
  it("changes all keys in one revision, and its reads see its writes", async () => {
    await kv.put("t/stock", "1");
    const before = await kv.put("t/orders/1", "open");
    const txn: Txn = {
      compare: [
        { key: "t/stock", value: "1" },
        { key: "t/orders/1", modRevision: before },
      ],
      success: [
        { op: "put", key: "t/stock", value: "0", previous: true },
        { op: "delete", key: "t/orders", recursive: true, previous: true },
        { op: "get", key: "t/stock" },
        { op: "list", range: { directory: "t", recursive: true } },
      ],
      failure: [{ op: "get", key: "t/stock" }],
    };
    const done = await kv.txn(txn);
    expect(done).toMatchObject({
      isSuccess: true,
      revision: before + 1,
      results: [
        { op: "put", isStored: true, previous: { value: Buffer.from("1") } },
        { op: "delete", count: 2, previous: [{ key: "t/orders" }, { key: "t/orders/1" }] },
        { op: "get", node: { value: Buffer.from("0"), modRevision: before + 1 } },
        { op: "list", entries: [{ key: "t/stock" }], hasMore: false },
      ],
    });
    expect(await kv.txn(txn)).toMatchObject({
      isSuccess: false,
      revision: before + 1,
      results: [{ op: "get", node: { value: Buffer.from("0") } }],
    });
  });

  it("reports the total count of a limited list on request", async () => {
    await kv.txn({ success: [put("c/1"), put("c/2"), put("c/3")] });
    const list = { op: "list", range: { directory: "c" }, limit: 1 } as const;
    const { results } = await kv.txn({ success: [{ ...list, counted: true }, list] });
    expect(results).toMatchObject([
      { entries: [{ key: "c/1" }], hasMore: true, count: 3 },
      { entries: [{ key: "c/1" }], hasMore: true, count: 0 },
    ]);
  });

  it("is rejected if a list's limit cannot be met, since there is no next page", async () => {
    const keys = Array.from({ length: 10_001 }, (_, at) => `many/${at}`);
    for (let at = 0; at < keys.length; at += 1000) {
      await kv.batchPut(keys.slice(at, at + 1000).map((key) => ({ key, value: "x" })));
    }
    const list = { op: "list", range: { directory: "many" } } as const;
    const read = (limit?: number) => kv.txn({ success: [{ ...list, limit }] });
    expect(await read(10_000)).toMatchObject({ results: [{ hasMore: true }] });
    expect(await read()).toMatchObject({ results: [{ hasMore: true }] });
    await expect(read(20_000)).rejects.toMatchObject({ code: "DT_KV_ANSWER_TOO_LARGE" });
    await kv.delete("many/0");
    expect(await read(20_000)).toMatchObject({ results: [{ hasMore: false }] });
  });

  it("is rejected and deletes nothing if its response would be too large", async () => {
    const value = Buffer.alloc(1 << 20);
    for (const key of ["large/a", "large/b", "large/c", "large/d", "large/e"]) {
      await kv.put(key, value);
    }
    const all = kv.delete("large", { recursive: true, previous: true });
    await expect(all).rejects.toMatchObject({ code: "DT_KV_ANSWER_TOO_LARGE" });
    expect(await kv.count("large")).toMatchObject({ count: 5 });
  });

  it("that is rejected changes nothing and has the same code as the single call", async () => {
    await kv.put("r/value", "1");
    const before = await kv.count("", { recursive: true });
    const rejected = kv.txn({ success: [put("r/new"), put("r/value/below")] });
    await expect(rejected).rejects.toMatchObject({
      code: "DT_KV_PARENT_IS_VALUE",
      mayHaveExecuted: false,
    });
    expect(await kv.count("", { recursive: true })).toEqual(before);
  });

  it("in a batch succeeds or fails independently", async () => {
    const results = await kv.batch([
      { success: [put("b/a")] },
      { success: [put("b/a/below")] },
      { compare: [{ key: "b/a", exists: false }], success: [put("b/c")] },
      { success: [put("b/d")] },
    ]);
    const [first] = results;
    const revision = first?.isOk === true ? first.revision : 0;
    expect(results).toMatchObject([
      { isOk: true, isSuccess: true },
      { isOk: false, code: "DT_KV_PARENT_IS_VALUE" },
      { isOk: true, isSuccess: false, revision },
      { isOk: true, isSuccess: true, revision: revision + 1 },
    ]);
  });

  it("in a session returns its first result on every retry", async () => {
    const inSession = new KvClient(cluster.client, { groupId: GROUP_ID, session: true });
    const { revision } = await inSession.txn({ success: [put("s/a")] });
    expect(await inSession.txn({ success: [{ op: "get", key: "s/a" }] })).toMatchObject({
      revision,
      results: [{ node: { version: 1 } }],
    });
  });
});

it("a put with ifAbsent stores only once", async () => {
  const first = await kv.put("once", "1", { ifAbsent: true });
  expect(first).toBeGreaterThan(0);
  expect(await kv.put("once", "2", { ifAbsent: true })).toBe(0);
  expect(await kv.get("once")).toMatchObject({ value: Buffer.from("1"), modRevision: first });
});

const many = (count: number): TxnOperation[] =>
  Array.from({ length: count }, (_, i) => ({ op: "get", key: `k${i}` }));

it("a put or delete returns the previous value on request", async () => {
  const first = await kv.put("found/a/b", "1", { previous: true });
  expect(first).toEqual({ revision: (await kv.list("")).revision, previous: null });
  const second = await kv.put("found/a/b", "2", { previous: true });
  expect(second).toMatchObject({
    revision: first.revision + 1,
    previous: { kind: "value", value: Buffer.from("1"), modRevision: first.revision },
  });
  expect(await kv.put("found/a/b", "3", { previous: true, ifAbsent: true })).toMatchObject({
    revision: 0,
    previous: { value: Buffer.from("2") },
  });
  await expect(kv.delete("found/a", { previous: true })).rejects.toMatchObject({
    code: "DT_KV_NOT_EMPTY",
  });
  expect(await kv.delete("found/a", { previous: true, recursive: true })).toMatchObject({
    revision: second.revision + 1,
    previous: [{ key: "found/a" }, { key: "found/a/b", node: { value: Buffer.from("2") } }],
  });
  expect(await kv.delete("found/a", { previous: true })).toEqual({ revision: 0, previous: [] });
});

describe("client and server both reject an invalid transaction and change nothing:", () => {
  const wrong: readonly (readonly [string, string, Txn])[] = [
    ["an empty segment", "DT_KV_KEY_EMPTY_SEGMENT", { success: [put("x"), put("a//b")] }],
    [
      "a key that is too long",
      "DT_KV_KEY_TOO_LONG",
      { success: [put("x"), put("a".repeat(8193))] },
    ],
    [
      "a value that is too large",
      "DT_KV_VALUE_TOO_LARGE",
      { success: [put("x"), put("y", "v".repeat(MAX_VALUE_BYTES + 1))] },
    ],
    ["a key twice", "DT_KV_KEY_WRITTEN_TWICE", { success: [put("x"), put("/x")] }],
    [
      "a key twice, once in a transaction inside",
      "DT_KV_KEY_WRITTEN_TWICE",
      { success: [put("x"), { op: "txn", failure: [{ op: "delete", key: "x" }] }] },
    ],
    ["129 operations", "DT_KV_TOO_MANY_OPERATIONS", { success: many(129) }],
    [
      "129 operations, some of them in a transaction inside",
      "DT_KV_TOO_MANY_OPERATIONS",
      { success: [{ op: "txn", success: many(100) }, ...many(28)] },
    ],
    [
      "a directory by what is in it to delete",
      "DT_KV_REQUEST_MALFORMED",
      { success: [put("x"), { op: "delete", directory: "x" } as never] },
    ],
  ];

  it.each(wrong)("%s", async (_what, code, txn) => {
    const { tree } = cluster.stateMachines[0] as { tree: { revision: number } };
    const { revision } = tree;
    // The client finds a malformed request among its fields, before it encodes them.
    const own = code === "DT_KV_REQUEST_MALFORMED" ? "DT_KV_OPTIONS" : code;
    await expect(kv.txn(txn)).rejects.toMatchObject({ code: own, mayHaveExecuted: false });
    const bytes = payload(encodeTxns, [txn]);
    const sent = cluster.client.call(
      KvCommand.txn,
      GROUP_ID,
      encodeMade,
      { keys: [], bytes },
      () => "carried out",
    );
    await expect(sent).rejects.toMatchObject({ fault: { remoteCode: code } });
    expect(tree.revision).toBe(revision);
  });

  it("a value that is not a transaction", async () => {
    const malformed = { code: "DT_KV_REQUEST_MALFORMED" };
    await expect(kv.txn({ success: [{ op: "put" }] } as never)).rejects.toMatchObject(malformed);
    await expect(kv.txn(null as never)).rejects.toMatchObject({ code: "DT_KV_OPTIONS" });
    await expect(kv.txn(Promise.resolve({}) as never)).rejects.toThrow("await it");
    const text = { op: "list", range: "app" };
    await expect(kv.txn({ success: [text] } as never)).rejects.toThrow('{ directory: "app" }');
    const negative: Txn = { compare: [{ key: "a", version: -1 }] };
    await expect(kv.txn(negative)).rejects.toMatchObject(malformed);
    const surrogate: Txn = { success: [put("\ud800")] };
    await expect(kv.txn(surrogate)).rejects.toMatchObject({ code: "DT_KV_KEY_UTF8" });
    await expect(
      kv.txn({ success: [{ op: "put", key: "a", value: "", lease: 5n }] }),
    ).rejects.toMatchObject({ code: "DT_KV_LEASE_UNKNOWN" });
  });
});
