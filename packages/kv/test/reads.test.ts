import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { KvClient } from "../src/client/kv-client.ts";
import type { ListOptions } from "../src/client/client-options.ts";
import { decodeGetReply, encodeGet } from "../src/command/read/get.ts";
import { decodeListReply, encodeList, type KvPage } from "../src/command/read/list.ts";
import { KvCommand } from "../src/command/numbers.ts";
import type { KeyRange } from "../src/command/selection.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "./kv-cluster.ts";
import { whenKnown } from "./when-known.ts";

let cluster: KvCluster;
let kv: KvClient;

beforeAll(async () => {
  cluster = await startKvCluster(3);
  kv = new KvClient(cluster.client, { groupId: GROUP_ID });
  await whenKnown(() => kv.txn({}));
});

afterAll(() => cluster.close());

function keysOf({ entries }: KvPage<{ readonly key: string }>): string[] {
  return entries.map(({ key }) => key);
}

describe("a read at a revision", () => {
  it("returns the state at that revision, including keys deleted since", async () => {
    const revision = await kv.put("then/a", "1");
    await kv.put("then/a", "2");
    await kv.put("then/b", "3");
    await kv.delete("then", { recursive: true });
    expect(await kv.get("then/a", { revision })).toMatchObject({ value: Buffer.from("1") });
    expect(await kv.get("then/b", { revision })).toBeNull();
    expect(await kv.get("then/a", { revision: revision + 1 })).toMatchObject({ version: 2 });
    expect(keysOf(await kv.list("then", { revision: revision + 2 }))).toEqual(["then/a", "then/b"]);
    expect(await kv.count("then", { revision })).toEqual({ revision, count: 1 });
    expect(await kv.count("then")).toMatchObject({ count: 0 });
  });

  it("returns pages of one state despite concurrent writes", async () => {
    for (const name of ["a", "b", "c", "d", "e"]) {
      await kv.put(`pages/${name}`, name);
    }
    const keys: string[] = [];
    let page = await kv.list("pages", { limit: 2 });
    const { revision } = page;
    for (;;) {
      keys.push(...keysOf(page));
      if (!page.hasMore) {
        break;
      }
      await kv.delete(keys.at(-1) ?? "");
      await kv.put(`pages/${keys.length}`, "new");
      page = await kv.list("pages", { limit: 2, revision, startAfter: keys.at(-1) });
      expect(page.revision).toBe(revision);
    }
    expect(keys).toEqual(["pages/a", "pages/b", "pages/c", "pages/d", "pages/e"]);
  });

  it("that is in the future or compacted is rejected with the available revision", async () => {
    const revision = await kv.put("forgotten", "1");
    const future = { revision: revision + 1000 };
    await expect(kv.get("forgotten", future)).rejects.toMatchObject({
      code: "DT_KV_FUTURE_REVISION",
    });
    await kv.put("forgotten", "2");
    await expect(
      kv.get("forgotten", { minRevision: revision + 1000, stale: true }),
    ).rejects.toMatchObject({ code: "DT_KV_FUTURE_REVISION" });
    await expect(kv.compact(revision + 1000)).rejects.toMatchObject({
      code: "DT_KV_FUTURE_REVISION",
    });
    for (const { tree } of cluster.stateMachines) {
      await expect.poll(() => tree.revision).toBeGreaterThan(revision);
      tree.history.forgetBelow(revision + 1);
    }
    await expect(kv.get("forgotten", { revision: revision - 1 })).rejects.toMatchObject({
      code: "DT_KV_COMPACTED",
      fault: { oldestRevision: revision },
    });
    expect(await kv.get("forgotten", { revision })).toMatchObject({ value: Buffer.from("1") });
  });
});

describe("a range", () => {
  const read = async (range: KeyRange, options?: ListOptions): Promise<string> =>
    keysOf(await kv.listKeys(range, options))
      .map((key) => key.slice("r/".length))
      .join(" ");

  beforeAll(async () => {
    for (const key of ["r/a", "r/ab/x", "r/ab/y", "r/b", "r/c"]) {
      await kv.put(key, key);
    }
    await kv.put("r/a", "z");
  });

  it("selects by prefix, key interval or directory", async () => {
    expect(await read({ prefix: "r/a" })).toBe("a ab ab/x ab/y");
    expect(await read({ prefix: "r/ab/" })).toBe("ab/x ab/y");
    expect(await read({ from: "r/ab/y", to: "r/c" })).toBe("ab/y b");
    expect(await read({ directory: "r" })).toBe("a ab b c");
    expect(await read({ directory: "r", recursive: true }, { descending: true })).toBe(
      "c b ab/y ab/x ab a",
    );
    expect(await kv.count({ prefix: "r/a" })).toMatchObject({ count: 4 });
    expect(await kv.count({ from: "r/b", to: "r/c" })).toMatchObject({ count: 1 });
  });

  it("is sorted before the limit is applied", async () => {
    const all: KeyRange = { directory: "r", recursive: true };
    expect(await read(all, { sortBy: "modRevision", descending: true, limit: 2 })).toBe("a c");
    expect(await read(all, { sortBy: "createRevision", limit: 1 })).toBe("a");
    expect(await read(all, { sortBy: "version", descending: true, limit: 1 })).toBe("a");
    expect(await read(all, { descending: true, startAfter: "r/ab/y" })).toBe("ab/x ab a");
  });

  it("that is invalid is rejected", async () => {
    const malformed = { code: "DT_KV_REQUEST_MALFORMED" };
    await expect(kv.list({ prefix: "a", from: "b" } as never)).rejects.toMatchObject(malformed);
    await expect(kv.list({} as never)).rejects.toMatchObject(malformed);
    await expect(kv.list("r", { sortBy: "size" as never })).rejects.toMatchObject(malformed);
    await expect(kv.list("r", { revision: -1 })).rejects.toMatchObject(malformed);
    await expect(kv.list("r", { sortBy: "version", startAfter: "r/a" })).rejects.toMatchObject(
      malformed,
    );
    await expect(kv.list({ from: "a//b" })).rejects.toMatchObject({
      code: "DT_KV_KEY_EMPTY_SEGMENT",
    });
  });
});

it("a client reads its own writes at any replica", async () => {
  for (let i = 0; i < 60; i++) {
    const minRevision = await kv.put("own", String(i));
    const node = await kv.get("own", { stale: true, minRevision });
    expect(node).toMatchObject({ value: Buffer.from(String(i)) });
    // Like the next page of a list that started on another replica.
    const revision = await kv.put("own", "later");
    expect(await kv.get("own", { stale: true, revision })).toMatchObject({ modRevision: revision });
  }
});

it("reads with minRevision are monotonic across replicas", async () => {
  const reader = new KvClient(cluster.client, { groupId: GROUP_ID });
  expect(reader.seenRevision).toBe(0);
  await using watch = await reader.watch("seen/a");
  for (let i = 0; i < 60; i++) {
    const revision = await kv.put("seen/a", String(i));
    expect(kv.seenRevision).toBe(revision);
    await watch.next();
    expect(reader.seenRevision).toBe(revision);
    const options = { stale: true, minRevision: reader.seenRevision };
    const node = { value: Buffer.from(String(i)) };
    expect(await reader.batchGet(["seen/a"], options)).toMatchObject([{ node }]);
  }
  const writes = [
    () => kv.cas("seen/a", { value: "59" }, "60"),
    () => kv.txn({ success: [{ op: "put", key: "seen/b", value: "" }] }),
    () => kv.batchPut([{ key: "seen/c", value: "" }]),
    () => kv.delete("seen/c"),
    () => kv.mkdir("seen/d"),
  ];
  for (const write of writes) {
    const before = kv.seenRevision;
    await write();
    expect(kv.seenRevision).toBe(before + 1);
  }
  expect((await reader.list("seen")).revision).toBe(kv.seenRevision);
  expect(reader.seenRevision).toBe(kv.seenRevision);
  const minRevision = kv.seenRevision + 1000;
  for (const stale of [false, true]) {
    await expect(kv.batchGet(["seen/a"], { minRevision, stale })).rejects.toMatchObject({
      code: "DT_KV_FUTURE_REVISION",
    });
  }
});

it("reads report leases, and old clients get the old format", async () => {
  const lease = await kv.leases.grant(60_000);
  await kv.put("leased/a", "v", { lease });
  await kv.put("leased/b", "v");
  const value = { kind: "value", value: Buffer.from("v") };
  expect(await kv.get("leased/a")).toMatchObject({ ...value, lease });
  expect(await kv.get("leased/b")).not.toHaveProperty("lease");
  expect((await kv.list("leased")).entries).toMatchObject([{ node: { lease } }, { node: value }]);
  expect(await kv.batchGet(["leased/a"])).toMatchObject([{ node: { lease } }]);
  const get = { key: "leased/a", flags: 0 };
  const before = { idempotent: true };
  expect(
    await cluster.client.call(KvCommand.get, GROUP_ID, encodeGet, get, decodeGetReply, before),
  ).toEqual({ ...value, ...numbers() });
  const list = {
    directory: "leased",
    startAfter: "",
    limit: 1,
    isRecursive: false,
    isKeysOnly: false,
    isCountOnly: false,
    flags: 0,
  };
  const page = await cluster.client.call(
    KvCommand.list,
    GROUP_ID,
    encodeList,
    list,
    decodeListReply,
    before,
  );
  expect(page.entries).toEqual([{ key: "leased/a", node: { ...value, ...numbers() } }]);
});

function numbers(): Record<string, unknown> {
  const names = ["createRevision", "modRevision", "version", "createdMs", "updatedMs"];
  return Object.fromEntries(names.map((name) => [name, expect.any(Number)]));
}
