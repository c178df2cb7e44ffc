import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { Database, ReplicatedService } from "../src/index.ts";
import { CONNECTIONS, loadSqlite } from "../src/sqlite/connection.ts";
import { FORMATS, NOW, openSqlite } from "./replica.kit.ts";

const SCHEMA = `
  CREATE TABLE users (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT UNIQUE, upper AS (upper(name)),
    token DEFAULT (hex(randomblob(4))), created DEFAULT CURRENT_TIMESTAMP);
  CREATE TABLE pets (owner REFERENCES users, name TEXT, PRIMARY KEY (owner, name)) WITHOUT ROWID;
  CREATE VIRTUAL TABLE notes USING fts5 (text);
  CREATE TRIGGER noted AFTER INSERT ON users BEGIN INSERT INTO notes VALUES ('welcome ' || new.name); END`;

const addUser = (name: string) => (db: Database) =>
  db.run`INSERT INTO users (name) VALUES (${name})`;
const names = (db: Database) =>
  db.all<{ name: string }>`SELECT name FROM users ORDER BY id`.map(({ name }) => name);

const VARIANTS = [...FORMATS.map((format) => [format, 4] as const), ["effects", 5] as const];

describe.each(VARIANTS)("SQLite with %s in the log at level %i", (format, level) => {
  const open = (migrations: ReplicatedService["migrations"] = [SCHEMA], directory?: string) =>
    openSqlite(format, migrations, directory, level);

  test("values stay values", async () => {
    const { write } = await open();
    const text = "'); DROP TABLE users; --";
    write(addUser(text));
    expect(write(names)).toEqual([text]);
    const row = write(
      (db) =>
        db.get`SELECT ${1} || '' AS whole, ${1.5} AS real, ${true} AS flag, ${undefined} AS absent`,
    );
    expect(row).toEqual({ whole: "1", real: 1.5, flag: 1, absent: null });
    expect(write((db) => db.get("SELECT ? + ? AS sum", 1, 2))).toEqual({ sum: 3 });
  });

  test.each<[string, (db: Database) => unknown, string]>([
    [
      "a unique index",
      addUser("ann"),
      "DT_SERVICE_CONSTRAINT: UNIQUE constraint failed: users.name",
    ],
    [
      "a foreign key",
      (db) => db.run`INSERT INTO pets VALUES (99, 'rex')`,
      "DT_SERVICE_CONSTRAINT: FOREIGN KEY",
    ],
    [
      "the last rowid",
      (db) => db.run`INSERT INTO users (id) VALUES (${"9223372036854775807"}), (NULL)`,
      "the rowid is too large",
    ],
    [
      "the last rowid in an insert that is skipped",
      (db) => db.run`INSERT OR IGNORE INTO users (id, name) VALUES (${2n ** 63n - 1n}, 'ann')`,
      "the rowid is too large",
    ],
    [
      "a large rowid",
      (db) => db.get`INSERT INTO users (id) VALUES (${"9007199254740993"}) RETURNING id`,
      "DT_SERVICE_FAILED",
    ],
    ["a malformed search", (db) => db.all`SELECT * FROM notes(${'"'})`, "DT_SERVICE_FAILED"],
    ["a result that is not JSON", () => new Map(), "DT_SERVICE_VALUE"],
    ["a promise", (db) => Promise.resolve().then(() => addUser("late")(db)), "DT_SERVICE_VALUE"],
  ])("%s fails one call, which leaves no change", async (_, run, failure) => {
    const { write, read } = await open();
    write(addUser("ann"));
    expect(write((db) => [addUser("bob")(db), run(db)][1])).toContain(failure);
    await Promise.resolve();
    write(addUser("eve"));
    expect(read(names)).toEqual(["ann", "eve"]);
  });

  test.each([
    ["COMMIT", "transaction statements"],
    ["RELEASE call", "transaction statements"],
    ["INSERT OR/**/rollback INTO users (name) VALUES ('ann')", "ROLLBACK is not allowed"],
    ["PRAGMA defer_foreign_keys = 1", "PRAGMA defer_foreign_keys"],
    ["ATTACH ':memory:' AS other", "other databases"],
    ["DELETE FROM _dt_raft", "reserved"],
    ["DROP TABLE pets", "only a migration"],
    ["SELECT total_changes()", "differs between replicas"],
    ["SELECT datetime('now', 'localtime')", "time zone"],
    ["SELECT 1; DELETE FROM users", "one statement"],
  ])("a write cannot run %s", async (sql, reason) => {
    const { write, errors } = await open();
    expect(write((db) => db.run(sql))).toContain("DT_SERVICE_FAILED");
    expect(String(errors[0]?.["err"])).toContain(reason);
    expect(write((db) => db.get`SELECT 'rollback; commit' AS "rollback"`)).toEqual({
      rollback: "rollback; commit",
    });
  });

  test.each([
    "CREATE TABLE t (a UNIQUE ON CONFLICT ROLLBACK)",
    `CREATE TABLE t (a REFERENCES first DEFERRABLE INITIALLY DEFERRED); ${level > 4 ? "INSERT INTO t VALUES (1)" : ""}`,
    "CREATE TEMP TABLE t (a)",
    "CREATE TABLE temp.t (a)",
    "INSERT INTO first VALUES ('now'); CREATE INDEX days ON first (date(a))",
    "DROP TABLE _dt_raft",
    "CREATE TABLE",
  ])("the migration %s fails, and undoes the ones before it", async (sql) => {
    const { upgraded, read, replica } = await open(["CREATE TABLE first (a PRIMARY KEY)", sql]);
    expect(upgraded).toContain(sql.endsWith("VALUES (1)") ? "FOREIGN KEY" : "DT_SERVICE_FAILED");
    expect(replica.progress.isNew).toBe(true);
    expect(() => read((db) => db.all`SELECT * FROM first`)).toThrow("no such table");
  });

  test("no input makes SQLite pick random rowids", async () => {
    const { write } = await open([
      "CREATE TABLE t (id INTEGER PRIMARY KEY); INSERT INTO t VALUES (1)",
    ]);
    for (const sql of ["INSERT INTO t VALUES (?)", "UPDATE t SET id = ?"]) {
      expect(write((db) => db.get(sql, 2n ** 63n - 2n))).toContain("the rowid is too large");
    }
    expect(write((db) => db.run`INSERT INTO t VALUES (NULL)`)).toEqual({
      changes: 1,
      lastInsertRowid: 2,
    });
  });

  test("a full-text index that lacks a row of its content table fails one call", async () => {
    const { write, read } = await open([
      `CREATE TABLE pages (id INTEGER PRIMARY KEY, text); INSERT INTO pages VALUES (1, 'old');
      CREATE VIRTUAL TABLE words USING fts5 (text, content = pages, content_rowid = id);
      CREATE TRIGGER deleted AFTER DELETE ON pages BEGIN
        INSERT INTO words (words, rowid, text) VALUES ('delete', old.id, old.text); END`,
    ]);
    expect(write((db) => db.run`DELETE FROM pages`)).toContain("DT_SERVICE_FAILED");
    write((db) => db.run`INSERT INTO words (words) VALUES ('rebuild')`);
    expect(read((db) => db.all`SELECT text FROM words('old')`)).toEqual([{ text: "old" }]);
    expect(write((db) => db.run`DELETE FROM pages`)).toMatchObject({ changes: 1 });
  });

  test("a migration can rebuild a table", async () => {
    const rebuild = `ALTER TABLE users ADD age DEFAULT 7; DROP TABLE pets; DROP TRIGGER noted;
      ALTER TABLE users RENAME TO people; ALTER TABLE people DROP token; CREATE VIEW users AS SELECT * FROM people`;
    const { upgraded, read } = await open([SCHEMA, addUser("ann"), rebuild]);
    expect(upgraded).toBeUndefined();
    expect(read((db) => db.all`SELECT name, age FROM users`)).toEqual([{ name: "ann", age: 7 }]);
  });

  test("each distinct error of a method is logged", async () => {
    const { write, errors } = await open();
    ["SELECT missing", "SELECT missing", "SELECT * FROM absent"].forEach((sql) =>
      write((db) => db.get(sql)),
    );
    expect(errors.map(({ err }) => String(err))).toEqual([
      expect.stringContaining("missing"),
      expect.stringContaining("absent"),
    ]);
  });

  test("a read cannot write", async () => {
    const { read } = await open();
    expect(() => read(addUser("ann"))).toThrow("a read must not change the database");
  });

  test("the time, random numbers and the last rowid derive from the entry", async () => {
    const replicas = [await open(), await open()];
    const results = replicas.map(({ write }) => [
      write(addUser("ann")),
      write(addUser("bob")),
      write((db) => db.run`INSERT OR IGNORE INTO users (name) VALUES ('ann')`),
      write(
        (
          db,
        ) => db.get`SELECT created, date() AS day, unixepoch(${"NOW"}, '+1 second') AS next, unixepoch('subsec') AS exact,
        strftime('%H') AS hour, date('2001-02-03', '+1 day') AS given FROM users`,
      ),
      write((db) => db.all`SELECT token, random() % 1000000 AS draw FROM users`),
    ]);
    expect(results[0]).toEqual(results[1]);
    const [, second, ignored, times, draws] = results[0]!;
    expect([second, ignored]).toEqual([
      { changes: 1, lastInsertRowid: 2 },
      { changes: 0, lastInsertRowid: 0 },
    ]);
    expect(times).toEqual({
      created: "2030-01-02 03:04:05",
      day: "2030-01-02",
      next: Math.floor(NOW / 1000) + 1,
      exact: NOW / 1000,
      hour: "03",
      given: "2001-02-04",
    });
    expect(new Set((draws as object[]).flatMap(Object.values)).size).toBe(4);
    expect(replicas[0]?.replica.digest(100)).toBe(replicas[1]?.replica.digest(100));
  });

  test("a locked database is never a result, and the write succeeds after a rollback", async () => {
    const { write, read, machine, directory } = await open();
    const other = new (loadSqlite().DatabaseSync)(join(directory, "state.db"));
    other.exec("BEGIN IMMEDIATE");
    expect(() => write(addUser("ann"))).toThrow("database is locked");
    other.close();
    await machine.store.rollback?.();
    write(addUser("ann"));
    expect(read(names)).toEqual(["ann"]);
  });

  test("the digest covers a value that no result shows, and a change from outside", async () => {
    const [first, second, third] = [await open(), await open(), await open()];
    first.write((db) => void addUser("ann")(db));
    second.write((db) => void addUser("bob")(db));
    third.write((db) => void addUser("ann")(db));
    expect(first.replica.digest(0).split("/")[0]).not.toBe(second.replica.digest(0).split("/")[0]);
    expect(first.replica.digest(100)).toBe(third.replica.digest(100));
    const other = new (loadSqlite().DatabaseSync)(join(third.directory, "state.db"));
    other.exec("UPDATE users SET token = 'edited'");
    other.close();
    expect(first.replica.digest(100)).not.toBe(third.replica.digest(100));
  });

  test("a snapshot has the state of its first chunk, and the receiver keeps its own records", async () => {
    const [sender, receiver] = [await open(), await open([])];
    const target = await open([SCHEMA], (receiver.replica.close(), receiver.directory));
    await target.machine.store.begin?.();
    await target.machine.store.commit(new Map([["own", Buffer.of(1)]]));
    sender.write(addUser("ann"));
    const digest = sender.replica.digest(Infinity);
    await target.machine.restoreSnapshot(
      (async function* () {
        for await (const chunk of sender.machine.streamSnapshot(2)) {
          sender.write((db) => db.run`INSERT INTO users (name) VALUES (random())`);
          yield chunk;
        }
      })(),
      2,
    );
    expect(target.replica.digest(Infinity)).toBe(digest);
    expect([...(await target.machine.store.load())]).toEqual([["own", Uint8Array.of(1)]]);
    expect(target.write(addUser("bob"))).toEqual({ changes: 1, lastInsertRowid: 2 });
    expect(target.read((db) => db.all`SELECT text FROM notes('ann')`)).toEqual([
      { text: "welcome ann" },
    ]);
  });

  test("a changed migration does not open the database, but other whitespace does", async () => {
    const { directory, replica } = await open();
    replica.close();
    (await open([SCHEMA.replaceAll("\n", "\r\n  ")], directory)).replica.close();
    await expect(open([SCHEMA.replace("pets", "dogs")], directory)).rejects.toThrow(
      /DT_SERVICE_VERSION: .* migration 1 /u,
    );
  });
});

test("the database asks macOS to flush the drive's cache", async () => {
  const { db } =
    CONNECTIONS.get((await openSqlite("effects", [])).replica.backend.state as object) ?? {};
  expect(db?.prepare("PRAGMA fullfsync").get()).toEqual({ fullfsync: 1 });
});
