import { RaftClient } from "@dt/raft";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  acquireLock,
  KvClient,
  KvElection,
  tryLock,
  type KvLeader,
  type KvLock,
} from "../src/index.ts";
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

/** Resolves when the queue has `count` entries. */
async function queued(name: string, count: number): Promise<void> {
  const list = { op: "list", range: { prefix: `${name}@lock-` } } as const;
  await expect
    .poll(
      async () => {
        const [result] = (await kv.txn({ success: [list] })).results;
        return result?.op === "list" ? result.entries.length : -1;
      },
      { timeout: 30_000 },
    )
    .toBe(count);
}

function isSet(signal: AbortSignal): Promise<unknown> {
  return new Promise((resolve) => {
    signal.addEventListener("abort", () => resolve(signal.reason));
    if (signal.aborted) {
      resolve(signal.reason);
    }
  });
}

describe("a lock", () => {
  it("is granted in request order with increasing tokens", async () => {
    const order: number[] = [];
    const tokens: number[] = [];
    const first = await acquireLock(kv, "order");
    const waiting: Promise<void>[] = [];
    for (let i = 0; i < 5; i++) {
      const work = async (): Promise<void> => {
        await using lock = await acquireLock(kv, "order");
        order.push(i);
        tokens.push(lock.token);
      };
      waiting.push(work());
      await queued("order", i + 2);
    }
    expect(await tryLock(kv, "order")).toBeNull();
    expect(order).toEqual([]);
    await first.release();
    await Promise.all(waiting);
    expect(order).toEqual([0, 1, 2, 3, 4]);
    expect([first.token, ...tokens]).toEqual([first.token, ...tokens].toSorted((a, b) => a - b));
    await queued("order", 0);
  });

  it("has one holder at a time", async () => {
    let holders = 0;
    let most = 0;
    const work = async (): Promise<void> => {
      for (let i = 0; i < 5; i++) {
        await using _lock = await acquireLock(kv, "busy");
        holders++;
        most = Math.max(most, holders);
        await kv.get("busy");
        holders--;
      }
    };
    await Promise.all(Array.from({ length: 6 }, work));
    expect(most).toBe(1);
  });

  it("skips waiters that cancelled", async () => {
    await using first = await acquireLock(kv, "left");
    const abort = new AbortController();
    const given = acquireLock(kv, "left", { signal: abort.signal });
    await queued("left", 2);
    const last = acquireLock(kv, "left");
    await queued("left", 3);
    abort.abort();
    await expect(given).rejects.toMatchObject({ code: "DT_RAFT_CANCELLED" });
    await queued("left", 2);
    await first.release();
    await (await last).release();
  });

  it("skips waiters that disconnected", async () => {
    const first = await acquireLock(kv, "orphan");
    const raft = new RaftClient({ endpoints: cluster.addresses });
    const gone = acquireLock(new KvClient(raft, { groupId: GROUP_ID }), "orphan", { ttlMs: 1000 });
    gone.catch(() => {}); // Its client is closed.
    await queued("orphan", 2);
    const last = acquireLock(kv, "orphan");
    await queued("orphan", 3);
    await raft.close();
    await first.release();
    await (await last).release();
    await queued("orphan", 0);
  });

  it("stays with its holder across compactions", async () => {
    const first = await acquireLock(kv, "/forgotten");
    let second: KvLock | null = null;
    const waiting = acquireLock(kv, "forgotten").then((lock) => (second = lock));
    await queued("forgotten", 2);
    for (let i = 0; i < 5; i++) {
      await kv.compact((await kv.put("forget", String(i))) + 1);
    }
    expect([second, first.signal.aborted]).toEqual([null, false]);
    await first.release();
    await (await waiting).release();
  });

  it("is independent of locks and keys with a similar name", async () => {
    await kv.put("alike@x", "");
    const locks = ["alike", "alike@y", "alike@1", "alik"].map((name) => tryLock(kv, name));
    for (const lock of await Promise.all(locks)) {
      expect(lock).not.toBeNull();
      await lock?.release();
    }
    await expect(acquireLock(kv, "alike@lock-1")).rejects.toMatchObject({
      code: "DT_KV_REQUEST_MALFORMED",
    });
  });

  it("is lost when its key is deleted, however long its holder waited", async () => {
    const first = await acquireLock(kv, "by-hand");
    const second = acquireLock(kv, "by-hand");
    await queued("by-hand", 2);
    await kv.compact((await kv.put("by", "hand")) + 1);
    await first.release();
    const lock = await second;
    await kv.delete(lock.key);
    expect(await isSet(lock.signal)).toMatchObject({ code: "DT_KV_LOCK_LOST" });
  });

  it("goes to a later waiter when an earlier waiter's key is deleted", async () => {
    const order: string[] = [];
    const work = async (name: string): Promise<void> => {
      await using _lock = await acquireLock(kv, "place");
      order.push(`${name} begins`);
      for (let i = 0; i < 10; i++) {
        await kv.put("work", name);
      }
      order.push(`${name} ends`);
    };
    const first = await acquireLock(kv, "place");
    const second = work("second");
    await queued("place", 2);
    const keys = (await kv.listKeys({ prefix: "place@lock-" })).entries.map(({ key }) => key);
    const third = work("third");
    await queued("place", 3);
    await kv.delete(keys.find((key) => key !== first.key) ?? "");
    await first.release();
    await Promise.all([second, third]);
    expect(order).toEqual(["third begins", "third ends", "second begins", "second ends"]);
  });

  it("is immediately available after a wait is cancelled before it starts", async () => {
    for (let i = 0; i < 10; i++) {
      const giveUp = new AbortController();
      const given = acquireLock(kv, "given-up", { signal: giveUp.signal, ttlMs: 3_600_000 });
      await new Promise((resolve) => setImmediate(resolve));
      giveUp.abort();
      await given.then(
        (lock) => lock.release(),
        () => undefined,
      );
    }
    await (await acquireLock(kv, "given-up")).release();
  });

  it("signals its loss, and its token no longer permits guarded writes", async () => {
    const lock = await acquireLock(kv, "lost", { value: "me" });
    const write = async ({ guard }: KvLock, value: string): Promise<boolean> => {
      const put = { op: "put", key: "guarded", value } as const;
      return (await kv.txn({ compare: [guard], success: [put] })).isSuccess;
    };
    expect(await write(lock, "1")).toBe(true);
    // Simulates the expiry of the holder's lease.
    await kv.delete(lock.key);
    await using next = await acquireLock(kv, "lost");
    expect(await write(lock, "late")).toBe(false);
    expect(await write(next, "2")).toBe(true);
    expect(await isSet(lock.signal)).toMatchObject({ code: "DT_KV_LOCK_LOST" });
    expect(await new Promise((resolve) => void lock.onLost(resolve))).toBe(lock.signal.reason);
    await lock.release();
  });
});

describe("an election", () => {
  it("has one leader at a time, visible to all observers", async () => {
    const election = new KvElection(kv, "boss");
    const seen: (string | null)[] = [];
    const abort = new AbortController();
    const observed = (async () => {
      for await (const leader of election.observe(abort.signal)) {
        seen.push(textOf(leader));
        if (seen.length === 4) {
          return;
        }
      }
    })();
    await expect.poll(() => seen).toEqual([null]);
    const one = await election.campaign("one");
    await expect.poll(() => seen, { timeout: 30_000 }).toEqual([null, "one"]);
    const other = election.campaign("two");
    await queued("boss", 2);
    await one.proclaim("uno");
    expect(textOf(await election.leader())).toBe("uno");
    await expect.poll(() => seen, { timeout: 30_000 }).toEqual([null, "one", "uno"]);
    await one.resign();
    const two = await other;
    expect(two.token).toBeGreaterThan(one.token);
    await expect(one.proclaim("again")).rejects.toMatchObject({ code: "DT_KV_LOCK_LOST" });
    await observed;
    expect(seen.at(-1)).toBe("two");
    await two.resign();
    expect(await election.leader()).toBeNull();
  });
});

function textOf(leader: KvLeader | null): string | null {
  return leader === null ? null : leader.value.toString();
}
