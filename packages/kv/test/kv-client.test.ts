import { RaftClient } from "@dt/raft";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { KvClient } from "../src/client/kv-client.ts";
import type { KvError } from "../src/errors.ts";
import type { KvNode } from "../src/command/node-record.ts";
import { MAX_VALUE_BYTES } from "../src/store/record.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "./kv-cluster.ts";
import { whenKnown } from "./when-known.ts";

let cluster: KvCluster;
let kv: KvClient;
let test = 0;
/** The current test's own directory. */
let dir: string;

beforeAll(async () => {
  cluster = await startKvCluster(1);
  kv = new KvClient(cluster.client, { groupId: GROUP_ID });
  // The largest values need the same feature level as transactions.
  await whenKnown(() => kv.txn({}));
});

beforeEach(() => {
  dir = `test-${++test}`;
});

afterAll(() => cluster.close());

function text(node: KvNode | null): string | null {
  return node?.kind === "value" ? node.value.toString() : null;
}

describe("a client of a group", () => {
  it("reads back strings and bytes", async () => {
    const before = Date.now();
    const revision = await kv.put(`${dir}/a`, "ä");
    const read = await kv.get(`/${dir}/a`);
    expect(read).toEqual({
      kind: "value",
      value: Buffer.from("ä"),
      createRevision: revision,
      modRevision: revision,
      version: 1,
      createdMs: expect.any(Number),
      updatedMs: read?.createdMs,
    });
    expect(read?.createdMs).toBeGreaterThanOrEqual(before);
    expect(read?.createdMs).toBeLessThanOrEqual(Date.now());
    const bytes = Buffer.from([0, 255, 128]);
    await kv.put(`${dir}/a`, bytes);
    expect(await kv.get(`${dir}/a`)).toMatchObject({ value: bytes, version: 2 });
  });

  it("returns directories, and null for missing keys", async () => {
    await kv.put(`${dir}/a/b`, "x");
    expect(await kv.get(`${dir}/a`)).toMatchObject({ kind: "directory", version: 1 });
    expect(await kv.get("/")).toMatchObject({ kind: "directory" });
    expect(await kv.get(`${dir}/none`)).toBeNull();
    expect(await kv.get(`${dir}/a/b/c`)).toBeNull();
  });

  it("gets the next revision for every write", async () => {
    const first = await kv.put(`${dir}/a`, "1");
    expect(await kv.mkdir(`${dir}/d`)).toBe(first + 1);
    expect(await kv.mkdir(`${dir}/d`)).toBe(0);
    expect(await kv.delete(`${dir}/none`)).toBe(0);
    expect(await kv.delete(`${dir}/a`)).toBe(first + 2);
    expect(await kv.delete(dir, { recursive: true })).toBe(first + 3);
    expect(await kv.get(dir)).toBeNull();
  });

  it("keeps the order of pipelined writes", async () => {
    const revisions = await Promise.all(
      Array.from({ length: 500 }, (_, i) => kv.put(`${dir}/a`, String(i))),
    );
    expect(revisions.map((revision) => revision - (revisions[0] ?? 0))).toEqual(
      revisions.map((_, i) => i),
    );
    expect(text(await kv.get(`${dir}/a`))).toBe("499");
  });

  it("swaps only if the expectation holds", async () => {
    const created = await kv.cas(`${dir}/a`, { value: null }, "1");
    if (!created.isSwapped) {
      throw new Error("nothing was there, and still it did not swap");
    }
    const { revision } = created;
    expect(await kv.cas(`${dir}/a`, { revision: 0 }, "2")).toEqual({
      isSwapped: false,
      modRevision: revision,
    });
    expect(await kv.cas(`${dir}/a`, { value: "1" }, "2")).toEqual({
      isSwapped: true,
      revision: revision + 1,
    });
    expect(text(await kv.get(`${dir}/a`))).toBe("2");
  });

  it("lets exactly one of many identical swaps succeed", async () => {
    const revision = await kv.put(`${dir}/a`, "0");
    const swaps = await Promise.all(
      Array.from({ length: 50 }, (_, i) => kv.cas(`${dir}/a`, { revision }, String(i))),
    );
    expect(swaps.filter((swap) => swap.isSwapped)).toHaveLength(1);
  });

  it("puts and gets in batches, with an outcome per item", async () => {
    const [a, b, c] = [`${dir}/a`, `${dir}/a/b`, `${dir}/c`];
    const puts = await kv.batchPut([
      { key: a, value: "1" },
      { key: b, value: "2" },
      { key: c, value: "3" },
    ]);
    expect(puts).toEqual([
      { isOk: true, revision: expect.any(Number) },
      { isOk: false, code: "DT_KV_PARENT_IS_VALUE" },
      { isOk: true, revision: expect.any(Number) },
    ]);
    const gets = await kv.batchGet([c, b, a]);
    expect(gets.map((get) => get.isOk && text(get.node))).toEqual(["3", null, "1"]);
  });

  it("processes the other items of a batch when one is invalid", async () => {
    const long = "k".repeat(9000);
    const puts = await kv.batchPut([
      { key: `${dir}/a`, value: "1" },
      { key: long, value: "2" },
      { key: `${dir}/b`, value: Buffer.alloc(MAX_VALUE_BYTES + 1) },
      { key: `${dir}/c`, value: "3" },
    ]);
    expect(puts).toEqual([
      { isOk: true, revision: expect.any(Number) },
      { isOk: false, code: "DT_KV_KEY_TOO_LONG" },
      { isOk: false, code: "DT_KV_VALUE_TOO_LARGE" },
      { isOk: true, revision: expect.any(Number) },
    ]);
    const gets = await kv.batchGet([`${dir}/a`, "\ud800", `${dir}/c`]);
    expect(gets.map((get) => (get.isOk ? text(get.node) : get.code))).toEqual([
      "1",
      "DT_KV_KEY_UTF8",
      "3",
    ]);
    expect(await kv.batchGet([long])).toEqual([{ isOk: false, code: "DT_KV_KEY_TOO_LONG" }]);
  });

  it("pages through a directory, starting with an undefined startAfter", async () => {
    await kv.batchPut(Array.from({ length: 5 }, (_, i) => ({ key: `${dir}/${i}`, value: "" })));
    const keys: string[] = [];
    let startAfter: string | undefined;
    let hasMore = true;
    while (hasMore) {
      const page = await kv.list(dir, { startAfter, limit: 2 });
      keys.push(...page.entries.map(({ key }) => key));
      startAfter = keys.at(-1);
      ({ hasMore } = page);
    }
    expect(keys).toEqual(Array.from({ length: 5 }, (_, i) => `${dir}/${i}`));
  });

  it("names the key and the calling line when the store rejects a call", async () => {
    await kv.put(`${dir}/a`, "x");
    async function callerOfTheStore(): Promise<void> {
      await kv.put(dir, "x");
    }
    const error = await callerOfTheStore().catch((reason: KvError) => reason);
    expect(error).toMatchObject({
      message: `DT_KV_IS_DIRECTORY: the key is a directory, which has no value (key "${dir}")`,
      fault: { key: dir },
    });
    expect(error?.stack).toMatch(/at (async )?callerOfTheStore .*kv-client\.test/);
  });

  it("fails a call at its deadline or on its signal", async () => {
    const client = new RaftClient({ endpoints: [{ host: "127.0.0.1", port: 1 }] });
    onTestFinished(() => client.close());
    const nowhere = new KvClient(client, { groupId: GROUP_ID });
    await expect(nowhere.put("app/port", "1", { timeoutMs: 20 })).rejects.toThrow(
      /^DT_RAFT_NO_LEADER: .* within 20 ms\b.*\(key "app\/port"\)$/,
    );
    const signal = AbortSignal.timeout(20);
    await expect(nowhere.get("app/port", { signal })).rejects.toMatchObject({
      code: "DT_RAFT_CANCELLED",
      cause: { name: "TimeoutError" },
    });
  });

  it("reports the store's rejections as KvErrors", async () => {
    await kv.put(`${dir}/a`, "x");
    await expect(kv.put(dir, "x")).rejects.toMatchObject({
      name: "KvError",
      code: "DT_KV_IS_DIRECTORY",
      mayHaveExecuted: false,
    });
    await expect(kv.get(`${dir}//a`)).rejects.toMatchObject({ code: "DT_KV_KEY_EMPTY_SEGMENT" });
    await expect(kv.delete(dir)).rejects.toMatchObject({ code: "DT_KV_NOT_EMPTY" });
  });

  it("stores the longest key and the largest value", async () => {
    const key = `${dir}/${"k".repeat(8192 - dir.length - 1)}`;
    const value = Buffer.alloc(MAX_VALUE_BYTES, "v");
    await kv.put(key, value);
    const [entry] = (await kv.list(dir)).entries;
    expect(entry?.key).toBe(key);
    for (const node of [await kv.get(key), entry?.node]) {
      expect(node?.kind === "value" && node.value.equals(value)).toBe(true);
    }
  });

  it("swaps the largest values by revision, since an entry fits only one of them", async () => {
    const value = Buffer.alloc(MAX_VALUE_BYTES, "v");
    const revision = await kv.put(`${dir}/a`, value);
    await expect(kv.cas(`${dir}/a`, { value }, value)).rejects.toMatchObject({
      code: "DT_RAFT_ENTRY_TOO_LARGE",
      mayHaveExecuted: false,
    });
    expect(await kv.cas(`${dir}/a`, { revision }, value)).toMatchObject({ isSwapped: true });
  });

  it("rejects a batch that exceeds a frame with DT_KV_BATCH_TOO_LARGE", async () => {
    const value = Buffer.alloc(MAX_VALUE_BYTES, "v");
    const puts = Array.from({ length: 20 }, (_, i) => ({ key: `${dir}/${i}`, value }));
    await expect(kv.batchPut(puts)).rejects.toMatchObject({ code: "DT_KV_BATCH_TOO_LARGE" });
    expect(await kv.get(dir)).toBeNull();
  });

  it("gets the largest values page by page", async () => {
    const value = Buffer.alloc(MAX_VALUE_BYTES, "v");
    const names = ["a", "b", "c"];
    await Promise.all(names.map((name) => kv.put(`${dir}/${name}`, value)));
    const page = await kv.list(dir);
    expect(page.entries.map(({ key }) => key)).toEqual([`${dir}/a`]);
    expect(page.hasMore).toBe(true);
    const gets = await kv.batchGet(names.map((name) => `${dir}/${name}`));
    expect(gets.every((get) => get.isOk && get.node?.kind === "value")).toBe(true);
  });
});
