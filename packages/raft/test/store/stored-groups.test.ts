import { describe, expect, test, vi } from "vitest";
import {
  type GroupOptions,
  MemoryLog,
  MessageKind,
  RaftError,
  storedConfig,
} from "../../src/index.ts";
import { decodeConfigPayload } from "../../src/entry/config-payload.ts";
import { KNOWN_LEVEL } from "../../src/entry/level-payload.ts";
import {
  decodePosition,
  encodePosition,
  type PositionRecord,
} from "../../src/node/store/store-records.ts";
import { GroupCluster, ListMachine } from "../node/group-cluster.ts";
import { StoredCluster } from "./stored-list.kit.ts";

async function started(size: number, options: GroupOptions = {}) {
  const cluster = new StoredCluster(size, options);
  await cluster.start();
  await cluster.leader();
  await cluster.run(2000);
  const { id, group } = await cluster.leader();
  return { cluster, id, group, db: cluster.db(id), other: (id % size) + 1 };
}

describe("a slow store", () => {
  test("delays reads and rejects excess writes, while heartbeats and replication continue", async () => {
    const { cluster, group, db, other } = await started(3, { maxPendingProposals: 3 });
    const { term } = group.status();
    const release = db.block("commit");
    const writes = [];
    for (const item of "abcd") {
      writes.push(cluster.propose(group, item));
      await cluster.run(100);
    }
    const read = cluster.read(group);
    await cluster.run(4000);
    expect([read, ...writes].map(({ text }) => text)).toEqual([
      "waits",
      "waits",
      "waits",
      "waits",
      "DT_RAFT_PROPOSALS_FULL",
    ]);
    expect(group.status()).toMatchObject({ role: "leader", term });
    expect(cluster.db(other).committed.items).toEqual(["a", "b", "c"]);
    db.calls = [];
    release();
    await cluster.run(500);
    expect([read.text, writes[2]?.text]).toEqual(["ready", "result 3"]);
    expect(db.calls.filter((call) => call === "commit")).toHaveLength(1);
  });

  test("leaves a follower's backlog in the log instead of in memory", async () => {
    const { cluster, other } = await started(3);
    const release = cluster.db(other).block("commit");
    await cluster.write("a");
    await cluster.write("b", "c");
    const read = vi.spyOn(cluster.node(other).log, "read");
    release();
    await cluster.run(500);
    expect(read).toHaveBeenCalled();
    expect(cluster.db(other).committed.items).toEqual(["a", "b", "c"]);
  });

  test("finishes its batch before the group closes", async () => {
    const { cluster, group, db } = await started(1);
    const release = db.block("commit");
    cluster.propose(group, "a");
    await cluster.run(100);
    const closing = group.close().then(() => db.committed.items);
    await cluster.run(500);
    release();
    await cluster.run(100);
    expect(await closing).toEqual(["a"]);
  });

  test("keeps the log until it has synced", async () => {
    const { cluster, group, db } = await started(1, { snapshotEveryEntries: 5 });
    const release = db.block("sync");
    await cluster.write("a", "b", "c", "d", "e");
    expect(cluster.node(1).log.firstIndex).toBe(1);
    release();
    await cluster.run(2000);
    expect(cluster.node(1).log.firstIndex).toBe(group.status().lastIndex + 1);
  });
});

test("an asynchronous state machine needs no store", async () => {
  const cluster = new GroupCluster(1).keepSnapshots();
  cluster.makeMachine = () => {
    const machine = new ListMachine();
    const apply = machine.applyBatch.bind(machine);
    const applyBatch = (...args: Parameters<typeof apply>) =>
      Promise.resolve().then(() => apply(...args));
    return Object.assign(machine, { appliesAsync: true, applyBatch });
  };
  await cluster.start();
  const { group } = await cluster.leader();
  const write = cluster.propose(group, "a");
  await cluster.run(100);
  const [{ index }] = await Promise.all([group.takeSnapshot(), cluster.run(1000)]);
  expect(index).toBe(write.index);
  await cluster.stop(1);
  await cluster.start();
  expect(cluster.node(1).machine.items).toEqual(["a"]);
});

test.each([
  ["commit", "DT_RAFT_APPLY_FAILED"],
  ["sync", "DT_RAFT_STORE_FAILED"],
])("a failed %s stops only that replica, with %s", async (name, code) => {
  const { cluster, group, db } = await started(3);
  const cause = new RaftError({ code: "DT_RAFT_NOT_LEADER", leader: null });
  db.before = (call) => (call === name ? Promise.reject(cause) : null);
  cluster.propose(group, "a");
  cluster.propose(group, "b");
  await cluster.runUntil("the failure", () => group.stopped !== null);
  expect(group.stopped).toMatchObject({ code, cause, mayHaveExecuted: true });
  await cluster.write("c");
  expect((await cluster.leader()).machine.items).toEqual(["a", "b", "c"]);
});

describe("snapshots of a store", () => {
  test("are taken only for a follower that needs one, and deleted when the log has passed them", async () => {
    const { cluster, id, db, other } = await started(3);
    await cluster.stop(other);
    await cluster.write("a", "b", "c");
    cluster.loseConnection(id, other);
    await cluster.write("d", "e");
    expect(cluster.node(id).log.firstIndex).toBeGreaterThan(5);
    expect(db.calls).not.toContain("read");
    await cluster.start(other);
    await cluster.runUntil("the catch-up", () => cluster.db(other).synced.items.length === 5);
    expect(db.calls.filter((call) => call === "snapshot end")).toHaveLength(1);
    await cluster.write("f", "g", "h");
    expect(await Promise.all(cluster.nodes.map(({ snapshots }) => snapshots!.open()))).toEqual([
      [],
      [],
      [],
    ]);
  });

  test("are cancelled by a restore, during which the state does not count as fresh", async () => {
    const { cluster, other } = await started(3);
    await cluster.write("a", "b");
    const db = cluster.db(other);
    const group = cluster.node(other).group!;
    const endRead = db.block("read");
    const taken = group.takeSnapshot().catch((error: unknown) => error);
    cluster.isolate(other);
    await cluster.write("c", "d", "e");
    cluster.heal();
    await cluster.run(5000);
    expect(db.calls).not.toContain("restore");
    const endRestore = db.block("restore");
    endRead();
    await cluster.runUntil("the restore", () => db.calls.includes("restore"));
    expect(await taken).toMatchObject({ code: "DT_RAFT_SNAPSHOT_FAILED" });
    expect(group.freshness().ageMs).toBe(Infinity);
    endRestore();
    await cluster.runUntil("a fresh state", () => group.freshness().ageMs < 1000);
    expect(db.synced.items).toHaveLength(5);
  });

  test.each([
    ["survive compaction while an interrupted transfer may resume", 0, 1],
    ["do not hold the log for a follower that stays away", 40_000, 2],
  ])("%s", async (_name, awayMs, builds) => {
    const { cluster, db, other } = await started(3);
    cluster.isolate(other);
    await cluster.write("a", "b");
    cluster.onWay = (message) => (message.kind === MessageKind.snapshotChunk ? null : message);
    cluster.heal();
    await cluster.runUntil("the snapshot", () => db.calls.includes("snapshot end"));
    cluster.isolate(other);
    await cluster.run(4000 + awayMs);
    await cluster.write("c", "d");
    cluster.onWay = (message) => message;
    cluster.heal();
    await cluster.runUntil("the catch-up", () => cluster.db(other).synced.items.length === 4);
    expect(db.calls.filter((call) => call === "snapshot end")).toHaveLength(builds);
  });

  const steps = ["commit", "sync", "restore", "restore", "sync", "commit", "sync"];
  test.each(steps.flatMap((name, at) => [false, true].map((isLossy) => ({ name, at, isLossy }))))(
    "keep the sessions through a crash at step $at of a restore ($name, power failure: $isLossy)",
    async ({ at, isLossy }) => {
      const { cluster, group, other } = await started(3);
      const opened = cluster.openSession(group);
      await cluster.run(2000);
      cluster.isolate(other);
      const call = { ...opened.key!, sequence: 1, answered: 1 };
      cluster.call(group, call, "a");
      await cluster.write("b");
      const db = cluster.db(other);
      db.calls = [];
      db.before = () => (db.calls.length === at + 1 ? Promise.reject(new Error("crash")) : null);
      cluster.heal();
      await cluster.runUntil("the crash", () => cluster.node(other).group?.stopped !== null);
      expect(db.calls).toEqual(steps.slice(0, at + 1));
      await cluster.stop(other);
      db.committed = isLossy ? db.synced : db.committed;
      await cluster.start(other);
      expect(cluster.node(other).group?.status().level).toBe(KNOWN_LEVEL);
      cluster.call(group, call, "a");
      await cluster.write("c");
      expect(db.committed.items).toEqual(["a", "b", "c"]);
    },
  );
});

describe("a restart", () => {
  test("takes the members and the feature level from the store, and replays nothing", async () => {
    const { cluster, id, group, db } = await started(3);
    const voters = group.configuration.members.filter(({ nodeId }) => nodeId === id);
    await Promise.all([group.changeMembers({ voters, observers: [] }), cluster.run(2000)]);
    await cluster.write("a", "b");
    const { appliedIndex, lastTimestampMs } = group.status();
    expect(cluster.node(id).log.firstIndex).toBeGreaterThan(group.configuration.index);
    await cluster.stop(id);
    const config = await storedConfig({ load: () => db.committed.records });
    expect(decodeConfigPayload(config!.payload).voters).toEqual([id]);
    await cluster.start(id);
    const restarted = cluster.node(id).group!;
    expect(restarted.configuration.voters).toEqual([id]);
    expect(restarted.status()).toMatchObject({ level: KNOWN_LEVEL, appliedIndex });
    expect(restarted.status().lastTimestampMs).toBeGreaterThanOrEqual(lastTimestampMs!);
    await cluster.write("c");
    expect(db.committed.items).toEqual(["a", "b", "c"]);
  });

  test("replays the log into a store that is behind the last snapshot", async () => {
    const { cluster, group, db } = await started(1, { snapshotEveryEntries: 1000 });
    await cluster.write("a", "b");
    await Promise.all([group.takeSnapshot(), cluster.run(2000)]);
    await cluster.stop(1);
    db.committed = db.synced;
    await cluster.start();
    await cluster.write("c");
    expect(db.committed.items).toEqual(["a", "b", "c"]);
    expect(db.calls).not.toContain("restore");
  });

  test("refills a deleted store from the leader", async () => {
    const { cluster, other } = await started(3);
    await cluster.write("a", "b");
    await cluster.stop(other);
    cluster.databases.delete(other);
    await cluster.start(other);
    await cluster.write("c");
    expect(cluster.db(other).committed.items).toEqual(["a", "b", "c"]);
  });

  const edit = (change: Partial<PositionRecord>) => (value: Buffer) =>
    encodePosition({ ...decodePosition(value), ...change });
  test.each<[string, (position: Buffer) => Buffer]>([
    ["incarnation 1 of group 2", edit({ groupId: 2 })],
    ["incarnation 2 of group 1", edit({ incarnation: 2 })],
    ["from another log", edit({ chain: 5 })],
    ["differs from the committed one", edit({ term: 9 })],
    ["expected 1 session records", edit({ sessionCount: 1 })],
    ["feature level 99", edit({ level: 99 })],
    ["corrupt", (value) => value.subarray(1)],
    ["not stored as binary data", () => Buffer.alloc(0)],
  ])("rejects a wrong store and changes nothing: %s", async (message, change) => {
    const { cluster, db } = await started(1);
    await cluster.write("a", "b");
    await cluster.stop(1);
    const { committed } = db;
    db.committed = {
      ...committed,
      records: new Map([["position", change(committed.records.get("position")!)]]),
    };
    await expect(cluster.start()).rejects.toThrow(message);
    db.committed = committed;
    await cluster.start();
    await cluster.write("c");
    expect(db.committed.items).toEqual(["a", "b", "c"]);
  });

  test("rejects an old store with a new log", async () => {
    const { cluster } = await started(1);
    await cluster.stop(1);
    cluster.node(1).log = new MemoryLog();
    await expect(cluster.start()).rejects.toMatchObject({ code: "DT_RAFT_STORE_FAILED" });
  });
});
