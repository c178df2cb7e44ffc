import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { gunzipSync } from "node:zlib";
import { restoreBackup, saveBackup } from "@dt/cluster";
import { freePorts } from "@dt/raft/testing/internal";
import { seededIntegers } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, test } from "vitest";
import { type Database, defineService, serviceKind } from "../src/index.ts";
import { encodeJson, EntryKind, failureOf } from "../src/replica/entries.ts";
import { loadSqlite } from "../src/sqlite/connection.ts";
import { addRowidGuards } from "../src/sqlite/tables.ts";
import { Cluster } from "./cluster.kit.ts";
import { NOW, openReplica, openSqlite } from "./replica.kit.ts";

type Value = string | number | bigint | Uint8Array | null;
type Pick = <T>(...choices: T[]) => T;
type Statement = readonly [
  how: "run" | "get" | "all",
  sql: string,
  values: Value[],
  isCaught: boolean,
];

const FIRST_SEED = Number(process.env["DT_PROPERTY_SEED"] ?? 1);
const RUNS = 20 * Number(process.env["DT_PROPERTY_RUNS"] ?? 1);
const VALUES: Value[] = [
  1n,
  2n,
  3n,
  4n,
  0.5,
  "",
  "tea",
  "tea cup",
  "now",
  "2020-01-02",
  null,
  Buffer.from(""),
  Buffer.of(1),
];
const DUMPS = [
  "SELECT id, quote(a), quote(b) FROM parents ORDER BY id",
  "SELECT rowid, quote(parent) FROM children ORDER BY rowid",
  "SELECT rowid, quote(body) FROM texts ORDER BY rowid",
  "SELECT rowid FROM texts('tea') ORDER BY rowid",
  "SELECT rowid, quote(value) FROM log ORDER BY rowid",
];

function randomSchema(pick: Pick): string {
  const action = () => pick("CASCADE", "SET NULL", "RESTRICT", "NO ACTION");
  const conflict = () => `ON CONFLICT ${pick("ABORT", "FAIL", "IGNORE", "REPLACE")}`;
  const maybe = (sql: string) => pick("", sql);
  const trigger = (name: string) => `
    CREATE TRIGGER ${name} AFTER ${pick("INSERT", "UPDATE")} ON parents BEGIN ${pick(
      "INSERT INTO texts VALUES (new.a)",
      "DELETE FROM texts WHERE rowid = new.id",
      "INSERT INTO log (value) VALUES (new.b)",
      `SELECT RAISE(${pick("IGNORE", "FAIL, 'no'", "ABORT, 'no'")}) WHERE new.id = 3`,
    )}; END`;
  return `
    CREATE TABLE parents (id INTEGER PRIMARY KEY, a ${pick("", "TEXT")} UNIQUE ${conflict()},
      b ${pick("", `NOT NULL ${conflict()} DEFAULT 0`, "CHECK (b <> 2)")}) ${pick("", "WITHOUT ROWID")};
    CREATE TABLE children (parent REFERENCES parents ON DELETE ${action()} ON UPDATE ${action()} ${maybe("DEFERRABLE INITIALLY DEFERRED")});
    CREATE TABLE log (id INTEGER PRIMARY KEY ${pick("", "AUTOINCREMENT")}, value); ${maybe("CREATE INDEX days ON log (date(value))")};
    CREATE VIRTUAL TABLE texts USING fts5 (body ${pick("", ", prefix = 2", ", columnsize = 0")});
    CREATE VIRTUAL TABLE terms USING fts5vocab (texts, row);
    ${trigger("one")}; ${trigger("two")}`;
}

function randomStatement(pick: Pick): Statement {
  const or = pick("", "OR IGNORE", "OR REPLACE", "OR FAIL");
  const id = () => pick(1, 2, 3, 4, 5);
  const returning = pick("", "RETURNING id, quote(a)");
  const sql = pick(
    `INSERT ${or} INTO parents VALUES (${id()}, ?, ?), (${id()}, ?, ?) ${returning}`,
    `INSERT INTO parents VALUES (${id()}, ?, ?) ON CONFLICT DO UPDATE SET b = excluded.b ${returning}`,
    `UPDATE ${or} parents SET ${pick("a = ?", "b = ?", `id = ${id()}`)} WHERE id = ${id()} ${returning}`,
    `DELETE FROM parents WHERE id = ${id()} ${returning}`,
    `INSERT ${or} INTO children VALUES (${id()})`,
    "INSERT INTO texts VALUES (?)",
    `UPDATE texts SET body = ? WHERE rowid = ${id()}`,
    "DELETE FROM texts WHERE texts MATCH 'cup'",
    `SELECT count(*) FROM ${pick("texts('te*')", "terms")}`,
    `INSERT INTO log (value) VALUES (${pick("?", "changes()", "last_insert_rowid()")}) RETURNING quote(value)`,
  );
  const values = Array.from(sql.matchAll(/\?/gu), () => pick(...VALUES));
  const how = sql.startsWith("SELECT") ? "all" : pick<Statement[0]>("run", "get", "all");
  // dt rejects 'now' for an index after the insert, which has then set the last rowid.
  return [how, sql, values, pick(true, true, false) && !sql.includes("INTO log")];
}

function runWrite(write: Statement[], run: (...statement: Statement) => unknown): unknown[] {
  return write.map((statement) => {
    try {
      return run(...statement) ?? null;
    } catch (error) {
      if (!statement[3]) {
        throw error;
      }
      return "caught";
    }
  });
}

/** A write is one transaction, and starts with the same last rowid and count of changes as in a service. */
function runPlain(db: DatabaseSync, write: Statement[]): unknown {
  db.exec("BEGIN; REPLACE INTO start (rowid) VALUES (0)");
  try {
    const result = runWrite(write, (how, sql, values) => db.prepare(sql)[how](...values));
    db.exec("COMMIT");
    return result;
  } catch {
    db.exec("ROLLBACK");
    return "failed";
  }
}

async function applyBatch(
  { replica, machine }: Awaited<ReturnType<typeof openReplica>>,
  payloads: Buffer[],
) {
  await machine.store.begin?.();
  const results = payloads.map((buf) => {
    const index = replica.progress.index + 1;
    return replica.apply({
      bizType: EntryKind.effects,
      buf,
      start: 0,
      end: buf.length,
      index,
      timestampMs: NOW,
    });
  });
  await machine.store.commit(new Map());
  return results.map((result) =>
    failureOf(result) === null ? (JSON.parse(String(result)) as unknown) : "failed",
  );
}

/** Random writes that a leader of 0.6.0 logged at feature level 4, with the rows that plain SQLite had after them. */
const LEVEL_4 = JSON.parse(
  String(
    gunzipSync(readFileSync(new URL("../../test/golden/effects-level-4.json.gz", import.meta.url))),
  ),
) as { schema: string; opening: [number, string][]; log: string[]; rows: unknown }[];

test.each(LEVEL_4)("log %# of level 4 replays as it ran", async (golden) => {
  const service = defineService({
    name: "test",
    database: "sqlite",
    migrations: [golden.schema],
    methods: ({ write }) => ({ run: write(() => null) }),
  });
  const follower = await openReplica(service, undefined, 4);
  golden.opening.forEach(([bizType, text]) => follower.apply(bizType, Buffer.from(text)));
  const log = golden.log.map((text) => Buffer.from(text));
  for (let count = 1; log.length > 0; count *= 2) {
    await applyBatch(follower, log.splice(0, count));
  }
  const rows = follower.replica.backend.read((db) => DUMPS.map((sql) => (db as Database).all(sql)));
  expect(rows).toEqual(golden.rows);
});

describe("a replay", () => {
  const open = (schema: string) => openSqlite("effects", [schema]);

  test.each(Array.from({ length: RUNS }, (_, at) => FIRST_SEED + at))(
    "gives the results and the rows of plain SQLite, whatever the batches (seed %i)",
    async (seed) => {
      const below = seededIntegers(seed);
      const pick: Pick = (...choices) => choices[below(choices.length)]!;
      const some = <T>(most: number, make: () => T) =>
        Array.from({ length: 1 + below(most) }, make);
      const schema = randomSchema(pick);
      using plain = new (loadSqlite().DatabaseSync)(":memory:");
      plain.exec(`${schema}; CREATE TEMP TABLE start (id)`);
      // Any trigger changes when SQLite flushes a full-text index, and the last rowid after a failed insert.
      addRowidGuards(plain);
      const leader = await open(schema);
      const log: Buffer[] = [];
      while (log.length < 100) {
        const writes = some(8, () => some(4, () => randomStatement(pick)));
        const methods = writes.map(
          (write) => (db: Database) =>
            runWrite(write, (how, sql, values) => db[how](sql, ...values)),
        );
        const payloads = leader.prepare(...methods).map(({ payload }) => payload);
        expect(await applyBatch(leader, payloads)).toEqual(
          writes.map((write) => runPlain(plain, write)),
        );
        log.push(...payloads);
      }
      let follower: Parameters<typeof applyBatch>[0] = await open(schema);
      while (log.length > 0) {
        await applyBatch(follower, log.splice(0, pick(1, 2, 30)));
        if (below(5) === 0) {
          follower.replica.close();
          follower = await openReplica(leader.replica.service, follower.directory);
        }
      }
      for (const { replica } of [leader, follower]) {
        const rows = replica.backend.read((db) => DUMPS.map((sql) => (db as Database).all(sql)));
        expect(rows).toEqual(DUMPS.map((sql) => plain.prepare(sql).all()));
      }
    },
  );

  test("repeats a query that has flushed a full-text index", async () => {
    const { write, read } =
      await open(`CREATE TABLE t (count); CREATE VIRTUAL TABLE texts USING fts5 (body);
      CREATE VIRTUAL TABLE terms USING fts5vocab (texts, row)`);
    const told = write((db) => {
      db.run("INSERT INTO texts VALUES ('tea')");
      db.get("SELECT * FROM terms WHERE term = ?", "tea");
      db.run("DELETE FROM t WHERE rowid = 1");
      return db.get`INSERT INTO t VALUES (changes()) RETURNING count`;
    });
    expect(read((db) => db.get`SELECT count FROM t`)).toEqual(told);
  });

  test("stores an empty blob that the write has read", async () => {
    const { write } = await open("CREATE TABLE t (data NOT NULL)");
    const copy = (db: Database) =>
      db.run`INSERT OR IGNORE INTO t VALUES (${db.get`SELECT x'' AS data`?.["data"]})`.changes;
    expect(write(copy)).toBe(1);
  });

  test("gets no statement that was denied while it ran, even if the write catches that", async () => {
    const { write } = await open("CREATE TABLE t (pages)");
    const sql = "INSERT INTO t SELECT * FROM pragma_page_count";
    const result = write((db) => {
      expect(() => db.run(sql)).toThrow("not allowed");
    });
    expect(result).toContain("DT_SERVICE_FAILED");
  });
});

test("after an entry has stopped every replica, a backup and the named remedy keep all writes", async () => {
  const counter = (ignoreDivergence: boolean) =>
    defineService({
      name: "counter",
      database: "sqlite",
      ignoreDivergence,
      migrations: ["CREATE TABLE t (a)"],
      methods: ({ write }) => ({
        add: write((db) => db.run`INSERT INTO t VALUES (1)`.lastInsertRowid),
      }),
    });
  const cluster = await Cluster.start(counter(false), 1);
  await (await cluster.connect(counter(false))).add();
  const file = new (loadSqlite().DatabaseSync)(
    globSync(join(cluster.dataDir(1), "**/state.db"))[0]!,
    { readOnly: true },
  );
  const { head } = file
    .prepare("SELECT value ->> '$[4].head' AS head FROM _dt_service WHERE key = 'progress'")
    .get()!;
  file.close();
  const entry = encodeJson([head, "a", NOW, "", ["DELETE FROM t WHERE 0"], [[0, 0, 1]]]);
  cluster.group(1)!.propose(EntryKind.effects, entry, 0, entry.length, { succeed() {}, fail() {} });
  await expect.poll(() => cluster.logOf(1)).toContain("If all have stopped");
  await cluster.stopAll();

  const backup = join(scratchDirectory(), "backup");
  await saveBackup(backup, {
    dataDirs: [cluster.dataDir(1)],
    kinds: { counter: serviceKind(counter(false)) },
  });
  const [port = 0] = await freePorts(1);
  const restored = new Cluster([port], {});
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  await restoreBackup(backup, {
    clusterId: "counter",
    nodeId: 1,
    members,
    dataDir: restored.dataDir(1),
  });
  for (const each of [cluster, restored]) {
    await each.deploy(counter(true), [1]);
    await each.deploy(counter(false), [1]);
    expect(await (await each.connect(counter(false))).add()).toBe(2);
  }
});
