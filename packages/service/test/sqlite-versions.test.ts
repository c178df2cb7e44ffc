import { cpSync, globSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ClusterAdmin } from "@dt/cluster";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { type Database, defineService } from "../src/index.ts";
import { serviceStatus } from "../src/inspection/service-status.ts";
import type { Prepared } from "../src/replica/effect-log.ts";
import { EntryKind } from "../src/replica/entries.ts";
import { loadSqlite } from "../src/sqlite/connection.ts";
import { Cluster, TIMEOUT } from "./cluster.kit.ts";
import { NOW, openSqlite } from "./replica.kit.ts";

const SCHEMA = `CREATE TABLE t (a); CREATE TABLE keyed (a PRIMARY KEY) WITHOUT ROWID;
  CREATE TABLE stored (a, b AS (upper(a)) STORED); CREATE VIRTUAL TABLE texts USING fts5 (a)`;
const SAME = "INSERT INTO t VALUES (lower('A'))";
const DIFFERENT = "INSERT INTO t VALUES (upper('a'))";

const shop = (ignoreDivergence = false, ...later: string[]) =>
  defineService({
    name: "shop",
    database: "sqlite",
    migrations: [SCHEMA, ...later],
    ignoreDivergence,
    methods: ({ write }) => ({ run: write(z.string(), (db, sql) => db.values(sql)) }),
  });
const Shop = shop();

/** The databases that open in the returned directories get another version of SQLite, whose `upper` has another result. */
function upgradedDirectories(): Set<string> {
  const directories = new Set<string>();
  const { prototype } = loadSqlite().DatabaseSync;
  const setAuthorizer = Reflect.get(prototype, "setAuthorizer");
  const spy = vi.spyOn(prototype, "setAuthorizer");
  spy.mockImplementation(function (this: typeof prototype, authorizer) {
    if ([...directories].some((each) => this.location()?.startsWith(each))) {
      this.function("sqlite_version", () => "4.0.0");
      this.function("upper", { deterministic: true }, (text) => `${String(text)}!`);
    }
    setAuthorizer.call(this, authorizer);
  });
  onTestFinished(() => spy.mockRestore());
  return directories;
}

async function startShop(count: number) {
  const upgraded = upgradedDirectories();
  const cluster = new Cluster(await freePorts(count), {});
  const ids = Array.from({ length: count }, (_, at) => at + 1);
  await Promise.all(ids.map((id) => cluster.run(id, Shop)));
  const client = await cluster.connect(Shop);
  await client.run(SAME);
  await cluster.lead(1);
  await cluster.settled();
  const fileOf = (id: number): string =>
    globSync(join(cluster.dataDir(id), "**/state.db"))[0] ?? "";
  return {
    cluster,
    client,
    fileOf,
    upgrade: (id: number, service = Shop): Promise<void> => {
      upgraded.add(cluster.dataDir(id));
      return cluster.run(id, service);
    },
    rowsOf: (id: number): string => {
      using db = new (loadSqlite().DatabaseSync)(fileOf(id), { readOnly: true, timeout: 5000 });
      return String(db.prepare("SELECT group_concat(a, '') AS text FROM t").get()?.["text"]);
    },
  };
}

describe("a replica with another version of SQLite", () => {
  async function pair() {
    const directory = scratchDirectory();
    upgradedDirectories().add(directory);
    const leader = await openSqlite("effects", [SCHEMA]);
    const { replica, machine } = await openSqlite("effects", [SCHEMA], directory);
    /** Applies a write on both. Returns whether the follower has kept it. */
    const follow = (sql: string, edit = (effects: unknown[]) => effects): boolean => {
      const [{ payload }] = leader.prepare((db: Database) => db.run(sql).changes) as [Prepared];
      leader.apply(EntryKind.effects, payload);
      const buf = Buffer.from(JSON.stringify(edit(JSON.parse(String(payload)) as unknown[])));
      const { index } = leader.replica.progress;
      void machine.store.begin?.();
      const entry = { buf, start: 0, end: buf.length, index, term: 1, timestampMs: NOW };
      replica.apply({ ...entry, bizType: EntryKind.effects });
      const isKept = machine.postponeBatchMs(true) === 0;
      void (isKept ? machine.store.commit(new Map()) : machine.store.rollback?.());
      return isKept;
    };
    return { follow, guard: leader.replica.effects?.guard ?? { isMixed: null } };
  }

  test.each([
    "INSERT INTO t VALUES (upper('b'))",
    "UPDATE t SET a = upper(a)",
    "DELETE FROM t WHERE a = iif(upper('a') = 'A', 'a', 'b')",
    "DELETE FROM t WHERE upper(a) = 'A'",
    "INSERT INTO keyed VALUES (upper('b'))",
    "INSERT INTO stored VALUES ('b')",
    "INSERT INTO texts VALUES (upper('b'))",
  ])("keeps equal writes, but not %s", async (sql) => {
    const { follow, guard } = await pair();
    guard.isMixed = true;
    expect(follow("INSERT INTO t VALUES ('a'), ('b'), (1.5), (x'00'), (NULL)")).toBe(true);
    expect(follow("INSERT INTO texts VALUES ('a pear')")).toBe(true);
    expect(follow(sql)).toBe(false);
  });

  test.each([
    ["has no checksum, as among equal versions", 10],
    ["has no version, as in 0.6.0", 9],
  ])("keeps no write that %s", async (_, length) => {
    const edit = (effects: unknown[]): unknown[] => {
      expect(effects).toHaveLength(10);
      return effects.slice(0, length);
    };
    expect((await pair()).follow(SAME, edit)).toBe(false);
  });
});

test("a rolling upgrade of Node keeps the leader's values on every replica", async () => {
  const { cluster, client, upgrade, rowsOf } = await startShop(3);
  await upgrade(3);
  await client.run(DIFFERENT);
  await until("the leader's data", () => {
    expect(["a", "aA"]).toContain(rowsOf(3));
    return rowsOf(3) === "aA";
  });
  // It now verifies each entry, and can lead.
  await client.run(SAME);
  await cluster.settled();
  await cluster.lead(3);
  await client.run(SAME);
  await cluster.settled();
  await cluster.stop(2);
  await client.run(DIFFERENT);
  await upgrade(2);
  await until("the write on node 2", () => rowsOf(2) === "aAaaa!");
  await upgrade(1);
  await cluster.lead(1);
  expect([1, 2, 3].map((id) => rowsOf(id))).toEqual(["aAaaa!", "aAaaa!", "aAaaa!"]);
  expect([...cluster.logs.values()].flat()).toEqual([]);
});

test("a migration among different versions of SQLite gives every replica the leader's values", async () => {
  const { cluster, client, upgrade, rowsOf } = await startShop(2);
  const Next = shop(false, "ALTER TABLE t ADD b; UPDATE t SET a = upper(a)");
  await upgrade(2);
  await cluster.lead(2);
  await cluster.lead(1);
  await client.run(SAME);
  await cluster.deploy(Next, [1]);
  await upgrade(2, Next);
  await until(() => client.run("INSERT INTO t VALUES ('b', 1)").catch(() => null));
  await until("equal rows", () => rowsOf(1).endsWith("b") && rowsOf(1) === rowsOf(2));
  expect(["AAb", "a!a!b"]).toContain(rowsOf(2));
});

test("a replica that has failed while it took the leader's data completes that at its next start", async () => {
  const { cluster, client, fileOf, upgrade, rowsOf } = await startShop(3);
  await upgrade(3);
  await cluster.nodes.get(3)?.ready(TIMEOUT);
  const obstacle = `${fileOf(3)}.in`;
  mkdirSync(obstacle);
  await client.run(DIFFERENT);
  await until("the failure", () => cluster.logOf(3).includes("DT_RAFT_RESTORE_FAILED"));
  await cluster.stop(3);
  rmSync(obstacle, { recursive: true });
  await upgrade(3);
  await cluster.nodes.get(3)?.ready(TIMEOUT);
  expect([rowsOf(3), cluster.logs.get(3)]).toEqual(["aA", []]);
});

describe("after an upgrade of Node, replicas that have not applied their own log", () => {
  /** Only node 1 has applied the last write, as after a power failure. Nodes 2 and 3 then start with the new version. */
  async function restartBehind(service = Shop) {
    const started = await startShop(3);
    const { cluster, client, fileOf, upgrade } = started;
    const saved = scratchDirectory();
    await cluster.stopAll();
    [2, 3].forEach((id) => cpSync(fileOf(id), join(saved, String(id))));
    await Promise.all([1, 2, 3].map((id) => cluster.run(id, Shop)));
    await client.run(DIFFERENT);
    await cluster.settled();
    await cluster.stopAll();
    for (const id of [2, 3]) {
      rmSync(`${fileOf(id)}-wal`, { force: true });
      cpSync(join(saved, String(id)), fileOf(id));
      await upgrade(id, service);
    }
    return started;
  }

  test("wait for the member that has, and take its data", async () => {
    const { cluster, client, upgrade, rowsOf } = await restartBehind();
    await until("a warning", () => cluster.warnings.get(2)?.join().includes("waits for node 1"));
    await expect(cluster.nodes.get(2)?.ready({ timeoutMs: 0 })).rejects.toThrow("not ready");
    await using raft = new RaftClient({ endpoints: cluster.endpoints, ...TIMEOUT });
    const [status] = await serviceStatus(raft, await new ClusterAdmin(raft, TIMEOUT).status());
    expect(status?.shards[0]?.replicas[1]?.problem).toContain("another version of SQLite");
    await upgrade(1);
    await client.run(DIFFERENT);
    await cluster.nodes.get(2)?.ready(TIMEOUT);
    await cluster.settled();
    expect([1, 2, 3].map((id) => rowsOf(id))).toEqual(["aAa!", "aAa!", "aAa!"]);
  });

  test("continue without that member with ignoreDivergence", async () => {
    const { client } = await restartBehind(shop(true));
    expect(await client.run("SELECT a FROM t")).toEqual([["a"], ["a!"]]);
  });
});

test("a single node rebuilds its database from the log of another version of SQLite", async () => {
  const { cluster, client, fileOf, upgrade } = await startShop(1);
  await cluster.stopAll();
  rmSync(fileOf(1));
  await upgrade(1);
  expect(await client.run("SELECT a FROM t")).toEqual([["a"]]);
});
