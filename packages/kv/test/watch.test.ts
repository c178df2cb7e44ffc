import { setTimeout as sleep } from "node:timers/promises";
import { RaftClient } from "@dt/raft";
import { QUICK } from "@dt/test-kit";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { KvClient, onChange } from "../src/index.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "./kv-cluster.ts";
import { shortly, take } from "./read-watch.ts";
import { whenKnown } from "./when-known.ts";

let cluster: KvCluster;
let kv: KvClient;

beforeAll(async () => {
  cluster = await startKvCluster(3);
  kv = new KvClient(cluster.client, { groupId: GROUP_ID });
});

afterAll(() => cluster.close());

async function revisionNow(): Promise<number> {
  return (await kv.list("")).revision;
}

describe("a watch's selection", () => {
  it("is a key, with the writes after the watch started", async () => {
    await kv.put("one/a", "0");
    await using watch = await kv.watch("one/a");
    await kv.put("one/b", "x");
    const revision = await kv.put("one/a", "1");
    await kv.delete("one/a");
    expect((await take(watch, 2)).map(shortly)).toEqual([
      [revision, "one/a=1"],
      [revision + 1, "-one/a"],
    ]);
  });

  it("is a directory with all descendants", async () => {
    await using watch = await kv.watch("dir", { recursive: true });
    const revision = await kv.put("dir/a/b", "1");
    await kv.put("dirt", "x");
    await kv.delete("dir", { recursive: true });
    expect((await take(watch, 2)).map(shortly)).toEqual([
      [revision, "dir/", "dir/a/", "dir/a/b=1"],
      [revision + 2, "-dir", "-dir/a", "-dir/a/b"],
    ]);
  });

  it("is a prefix, which can end within a name", async () => {
    await using watch = await kv.watch("pre/ab", { prefix: true });
    const revision = await kv.put("pre/abc", "1");
    await kv.put("pre/a", "x");
    await kv.put("pre/ab", "2");
    expect((await take(watch, 2)).map(shortly)).toEqual([
      [revision, "pre/abc=1"],
      [revision + 2, "pre/ab=2"],
    ]);
  });

  it("can be limited to puts or deletes", async () => {
    await using puts = await kv.watch("only", { recursive: true, only: "puts" });
    await using deletes = await kv.watch("only", { recursive: true, only: "deletes" });
    await kv.mkdir("only");
    const revision = await kv.put("only/a", "1");
    await kv.delete("only/a");
    await kv.put("only/a", "2");
    expect((await take(puts, 3)).map(shortly).slice(1)).toEqual([
      [revision, "only/a=1"],
      [revision + 2, "only/a=2"],
    ]);
    expect((await take(deletes, 1)).map(shortly)).toEqual([[revision + 1, "-only/a"]]);
  });

  it("includes previous values on request", async () => {
    await kv.put("was/a", "1");
    await using watch = await kv.watch("was/a", { previous: true });
    await using other = await kv.watch("was/a");
    await kv.put("was/a", "2");
    await kv.delete("was/a");
    await kv.put("was/a", "3");
    const before = (await take(watch, 3)).map(({ events: [event] }) => event?.previous);
    expect(before.map((node) => node && "value" in node && String(node.value))).toEqual([
      "1",
      "2",
      null,
    ]);
    expect((await take(other, 1))[0]?.events[0]?.previous).toBeNull();
  });
});

describe("a watch starts", () => {
  it("with the state, followed by changes", async () => {
    await kv.put("two/a", "1");
    const revision = await kv.put("two/b/c", "2");
    await using watch = await kv.watch("two", { recursive: true, initial: true });
    await kv.put("two/a", "3");
    const [state, change] = await take(watch, 2);
    expect(state?.kind).toBe("state");
    expect([state, change].map((each) => each && shortly(each))).toEqual([
      [revision, "two/", "two/a=1", "two/b/", "two/b/c=2"],
      [revision + 1, "two/a=3"],
    ]);
  });

  it("with a consistent large state despite concurrent writes", async () => {
    const keys = Array.from({ length: 2000 }, (_, i) => `many/${i % 20}/${i}`);
    const value = "x".repeat(200);
    await kv.batchPut(keys.slice(0, 1000).map((key) => ({ key, value })));
    await kv.batchPut(keys.slice(1000).map((key) => ({ key, value })));
    let isWriting = true;
    const write = async (): Promise<void> => {
      for (let i = 0; isWriting; i++) {
        await kv.put(keys[(i * 7) % keys.length] as string, String(i));
        await kv.delete(`many/${i % 20}/${i}`);
      }
    };
    const writing = write();
    await using watch = await kv.watch("many", { recursive: true, initial: true });
    const tree = new Map<string, number>();
    const follow = async (untilRevision: number): Promise<void> => {
      for (let revision = 0; revision < untilRevision;) {
        const [change] = await take(watch, 1);
        revision = change?.revision ?? 0;
        for (const { key, node } of change?.events ?? []) {
          tree.delete(key);
          if (node !== null) {
            tree.set(key, node.modRevision);
          }
        }
      }
    };
    await follow((await revisionNow()) + 100);
    isWriting = false;
    await writing;
    await follow(await kv.put("many/last", "1"));
    const listed = new Map<string, number>();
    for (let after = "many", hasMore = true; hasMore;) {
      const page = await kv.list("many", {
        recursive: true,
        startAfter: after === "many" ? "" : after,
      });
      page.entries.forEach(({ key, node }) => listed.set(key, node.modRevision));
      hasMore = page.hasMore;
      after = page.entries.at(-1)?.key ?? after;
    }
    tree.delete("many");
    expect(tree).toEqual(listed);
  });

  it("at a past revision", async () => {
    const first = await kv.put("past/a", "1");
    await kv.put("past/b", "2");
    await kv.put("past/a", "3");
    await using watch = await kv.watch("past", { recursive: true, from: first + 1 });
    await kv.put("past/a", "4");
    expect((await take(watch, 3)).map(shortly)).toEqual([
      [first + 1, "past/b=2"],
      [first + 2, "past/a=3"],
      [first + 3, "past/a=4"],
    ]);
  });

  it("at a future revision, without earlier changes", async () => {
    const revision = await kv.put("next/a", "0");
    await using watch = await kv.watch("next/a", { from: revision + 3 });
    for (const value of ["1", "2", "3", "4"]) {
      await kv.put("next/a", value);
    }
    expect((await take(watch, 2)).map(shortly)).toEqual([
      [revision + 3, "next/a=3"],
      [revision + 4, "next/a=4"],
    ]);
  });

  it("not before the history's floor, which the error reports", async () => {
    const revision = await kv.put("floor/a", "1");
    await kv.put("floor/a", "2");
    for (const { tree } of cluster.stateMachines) {
      tree.history.forgetBelow(revision + 1);
    }
    await expect(kv.watch("floor/a", { from: revision })).rejects.toMatchObject({
      code: "DT_KV_COMPACTED",
      fault: { key: "floor/a", oldestRevision: revision + 1 },
    });
    await using watch = await kv.watch("floor/a", { from: revision + 1 });
    expect((await take(watch, 1)).map(shortly)).toEqual([[revision + 1, "floor/a=2"]]);
  });

  it("with the oldest retained change, even if it is a delete", async () => {
    await kv.put("oldest/a", "1");
    const revision = await kv.delete("oldest/a");
    await kv.compact(revision);
    await using watch = await kv.watch("oldest/a", { from: revision });
    const [change] = await take(watch, 1);
    expect(change).toMatchObject({ revision, events: [{ key: "oldest/a", node: null }] });
  });
});

describe("a slow reader", () => {
  it("misses nothing and does not delay other watches", async () => {
    const value = "x".repeat(100_000);
    await using slow = await kv.watch("slow", { recursive: true });
    await using quick = await kv.watch("slow/last");
    const revisions: number[] = [];
    for (let i = 0; i < 150; i++) {
      revisions.push(await kv.put(`slow/${i % 7}`, value));
    }
    revisions.push(await kv.put("slow/last", "1"));
    await take(quick, 1);
    expect((await take(slow, 151)).map(({ revision }) => revision)).toEqual(revisions);
    revisions.push(await kv.put("slow/last", "2"));
    expect((await take(slow, 1)).map(shortly)).toEqual([[revisions.at(-1), "slow/last=2"]]);
  });

  it("gets DT_KV_COMPACTED when its position is compacted", async () => {
    const value = "x".repeat(1_000_000);
    await using slow = await kv.watch("lost", { recursive: true });
    for (let i = 0; i < 10; i++) {
      await kv.put("lost/a", value);
    }
    const revision = await revisionNow();
    for (const { tree } of cluster.stateMachines) {
      tree.history.forgetBelow(revision + 1);
    }
    const read = async (): Promise<void> => {
      for await (const change of slow) {
        expect(change.revision).toBeLessThan(revision);
      }
    };
    await expect(read()).rejects.toMatchObject({ code: "DT_KV_COMPACTED" });
  });
});

describe("a watch of the latest state", () => {
  it("delivers each key once with its current value", async () => {
    await kv.put("latest/a", "1");
    await using watch = await kv.watch("latest", { recursive: true, latest: true });
    expect((await take(watch, 1)).map(shortly)[0]).toContain("latest/a=1");
    await using every = await kv.watch("latest", { recursive: true });
    await kv.put("latest/b", "2");
    await kv.put("latest/a", "3");
    await kv.put("latest/b", "4");
    const revision = await kv.delete("latest/a");
    await take(every, 4);
    expect((await take(watch, 1)).map(shortly)).toEqual([[revision, "latest/b=4", "-latest/a"]]);
  });
});

it("is not needed on a replica, where onChange reports changes in a directory", async () => {
  const notified = cluster.stateMachines.map(({ tree }) => {
    const { promise, resolve } = Promise.withResolvers<number>();
    const stop = onChange(tree, "near", () => {
      stop();
      resolve(tree.revision);
    });
    return promise;
  });
  await kv.put("nearly", "x");
  const revision = await kv.put("near/a", "1");
  for (const seen of await Promise.all(notified)) {
    expect(seen).toBeGreaterThanOrEqual(revision);
  }
});

it("resumes after a disconnect even if its last event was compacted", async () => {
  const other = await startKvCluster(3, QUICK);
  onTestFinished(() => other.close());
  const client = new KvClient(other.client, { groupId: GROUP_ID });
  await using watch = await client.watch("idle", { bookmarks: true });
  let revision = 0;
  for (let i = 0; i < 10; i++) {
    revision = await client.put("busy", String(i));
  }
  for (let seen = 0; seen < revision / 2;) {
    seen = (await take(watch, 1))[0]?.revision ?? 0;
  }
  for (const { tree } of other.stateMachines) {
    tree.history.forgetBelow(Math.ceil(revision / 2));
  }
  await other.closeLeader();
  const last = await client.put("idle", "1");
  let [change] = await take(watch, 1);
  while (change?.kind === "bookmark") {
    [change] = await take(watch, 1);
  }
  expect(change && shortly(change)).toEqual([last, "idle=1"]);
});

it("that starts in the future gets no earlier bookmarks", async () => {
  const client = new KvClient(cluster.client, { groupId: GROUP_ID });
  const from = (await client.put("future", "0")) + 3;
  await using watch = await client.watch("future", { from, bookmarks: true });
  expect(client.seenRevision).toBeLessThan(from - 1);
  expect(await client.get("future", { minRevision: client.seenRevision })).not.toBeNull();
  for (let i = 1; i <= 3; i++) {
    await client.put("future", String(i));
  }
  const [change] = await take(watch, 1);
  expect(change?.revision).toBeGreaterThanOrEqual(from - 1);
});

it("of the latest state resumes with the differences after a compaction", async () => {
  const own = await startKvCluster(1);
  const narrow = new RaftClient({
    endpoints: [...own.addresses],
    rpc: { streamWindowBytes: 1024, streamWindowMessages: 2 },
  });
  onTestFinished(async () => {
    await narrow.close();
    await own.close();
  });
  const client = new KvClient(own.client, { groupId: GROUP_ID });
  for (const name of ["changed", "gone", "same"]) {
    await client.put(`late/${name}`, "1");
  }
  const late = new KvClient(narrow, { groupId: GROUP_ID });
  await using watch = await late.watch("late", { recursive: true, latest: true });
  expect((await take(watch, 1))[0]?.events).toHaveLength(4);
  // This value takes a while to arrive.
  await client.put("late/changed", "x".repeat(1_000_000));
  await client.delete("late/gone");
  await client.put("late/changed", "2");
  const last = await client.put("late/new", "1");
  own.stateMachines[0]?.tree.history.forgetBelow(last + 1);
  const seen = new Map<string, string | null>();
  while (!seen.has("late/new")) {
    for (const { key, node } of (await take(watch, 1))[0]?.events ?? []) {
      seen.set(key, node?.kind === "value" ? String(node.value) : null);
    }
  }
  expect(seen).toEqual(
    new Map([
      ["late/changed", "2"],
      ["late/gone", null],
      ["late/new", "1"],
    ]),
  );
});

it("resumes after a compaction and a disconnect without having received an event", async () => {
  const other = await startKvCluster(3, QUICK);
  onTestFinished(() => other.close());
  const client = new KvClient(other.client, { groupId: GROUP_ID });
  await using watch = await client.watch("idle", { bookmarks: true });
  let revision = 0;
  for (let i = 0; i < 10; i++) {
    revision = await client.put("busy", String(i));
  }
  expect(await client.compact(revision + 1)).toBe(revision + 1);
  for (let seen = 0; seen < revision;) {
    seen = (await take(watch, 1))[0]?.revision ?? 0;
  }
  await other.closeLeader();
  const last = await client.put("idle", "1");
  let [change] = await take(watch, 1);
  while (change?.kind === "bookmark") {
    [change] = await take(watch, 1);
  }
  expect(change && shortly(change)).toEqual([last, "idle=1"]);
});

it("can go back as far as the replicated history limits allow, each set independently", async () => {
  const own = await startKvCluster(3);
  onTestFinished(() => own.close());
  const client = new KvClient(own.client, { groupId: GROUP_ID });
  // Writes are in the history only once all nodes support it.
  const before = await whenKnown(() => client.keepHistory());
  expect(before).toEqual({ oldestRevision: 1, revisions: 10_000, ageMs: 300_000, bytes: 1 << 26 });
  await client.keepHistory({ revisions: 3 });
  await client.keepHistory({ ageMs: 0 });
  for (let i = 0; i < 10; i++) {
    // The history keeps all revisions of the newest millisecond.
    await sleep(2);
    await client.put("a", String(i));
  }
  const last = client.seenRevision;
  const kept = { ...before, revisions: 3, ageMs: 0, oldestRevision: last - 2 };
  expect(await client.keepHistory()).toEqual(kept);
  await expect(client.watch("a", { from: last - 3 })).rejects.toMatchObject({
    code: "DT_KV_COMPACTED",
    fault: { oldestRevision: last - 2 },
  });
  expect(await take(await client.watch("a", { from: last - 2 }), 3)).toHaveLength(3);
  for (const wrong of [{ revisions: -1 }, { ageMs: 0.5 }, { bytes: 2 ** 40 }, { days: 3 }]) {
    await expect(client.keepHistory(wrong)).rejects.toMatchObject({
      code: "DT_KV_REQUEST_MALFORMED",
    });
  }
});

it("receives messages of any size through a small window", async () => {
  const [{ host, port } = { host: "", port: 0 }] = cluster.addresses;
  await using raft = new RaftClient({
    endpoints: [{ host, port }],
    rpc: { streamWindowBytes: 2048 },
  });
  const narrow = new KvClient(raft, { groupId: GROUP_ID });
  await using watch = await narrow.watch("big", { recursive: true, previous: true });
  const value = "0123456789".repeat(10_000);
  await kv.put("big/a", value);
  await kv.put("big/a", `${value}!`);
  const [, change] = await take(watch, 2);
  const [event] = change?.events ?? [];
  expect(event?.node?.kind === "value" && event.node.value.toString()).toBe(`${value}!`);
  expect(event?.previous?.kind === "value" && event.previous.value.toString()).toBe(value);
});

it("ends on its signal or when it is closed", async () => {
  const abort = new AbortController();
  const watch = await kv.watch("end", { signal: abort.signal });
  const next = watch.next();
  abort.abort(new Error("enough"));
  await expect(next).rejects.toMatchObject({ code: "DT_RAFT_CANCELLED" });
  const closed = await kv.watch("end");
  const last = closed.next();
  closed.close();
  expect(await last).toEqual({ done: true, value: undefined });
});

it("passes changes to a listener and reports how it ended", async () => {
  const watch = await kv.watch("told", { recursive: true });
  const seen: unknown[] = [];
  const end = new Promise((resolve) => {
    watch.onEnd(resolve).onChange((change) => {
      seen.push(shortly(change).at(-1));
      if (seen.length === 2) {
        throw new Error("full");
      }
    });
  });
  await kv.put("told/a", "1");
  await kv.put("told/a", "2");
  await kv.put("told/a", "3");
  expect(await end).toMatchObject({ message: "full" });
  expect(seen).toEqual(["told/a=1", "told/a=2"]);
});

it("is rejected at maxWatches until another watch ends", async () => {
  const small = await startKvCluster(1, {}, { maxWatches: 2 });
  onTestFinished(() => small.close());
  const client = new KvClient(small.client, { groupId: GROUP_ID });
  const first = await client.watch("a");
  await client.watch("b");
  await expect(client.watch("c")).rejects.toMatchObject({ code: "DT_KV_TOO_MANY_WATCHES" });
  first.close();
  await client.watch("c");
});

it("notifies thousands of watches of one write over several turns, each in order", async () => {
  const watches = await Promise.all(Array.from({ length: 2500 }, () => kv.watch("crowded")));
  onTestFinished(() => watches.forEach((watch) => watch.close()));
  let count = 0;
  const firsts = watches.map((watch) => watch.next().finally(() => count++));
  const countInTurn = Promise.race(firsts).then(
    () => new Promise<number>((resolve) => process.nextTick(() => resolve(count))),
  );
  const revisions = await Promise.all([kv.put("crowded", "1"), kv.put("crowded", "2")]);
  expect(await countInTurn).toBeLessThan(watches.length);
  for (const [at, watch] of watches.entries()) {
    const changes = [await firsts[at], await watch.next()];
    expect(changes.map((change) => change?.value?.revision)).toEqual(revisions);
  }
});
