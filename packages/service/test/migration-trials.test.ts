import { join } from "node:path";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, test } from "vitest";
import { type Database, defineService, importDatabase } from "../src/index.ts";
import type { Prepared } from "../src/replica/effect-log.ts";
import { EntryKind, failureOf } from "../src/replica/entries.ts";
import { MigrationPlan } from "../src/shard/migration-plan.ts";
import { loadSqlite } from "../src/sqlite/connection.ts";
import { errorLog, NEEDS_SQLITE } from "./cluster.kit.ts";
import { type Format, NOW, openReplica, openSqlite } from "./replica.kit.ts";

type Migration = string | ((db: Database) => void);

const schema = (action = "ON UPDATE CASCADE ON DELETE CASCADE"): string => `
  CREATE TABLE p (id INTEGER PRIMARY KEY, name); CREATE TABLE c (parent REFERENCES p ${action}); CREATE TABLE junk (a);
  INSERT INTO p VALUES (1, 'a'), (2, 'b'); INSERT INTO c VALUES (1), (2)`;
const QUERY = "SELECT c.rowid, parent, name FROM c LEFT JOIN p ON id = parent";
const KEYS_OFF = "PRAGMA foreign_keys = OFF";
const DEFER = "PRAGMA defer_foreign_keys = ON; UPDATE p SET id = id + 9";

function inSqlite(...scripts: string[]): unknown {
  using db = new (loadSqlite().DatabaseSync)(":memory:");
  scripts.forEach((sql) => db.exec(sql));
  return db.prepare(QUERY).all();
}

/** A leader that has applied `first`. */
async function leaderWith(first: string, ...later: Migration[]) {
  const old = await openSqlite("effects", [first], undefined, 6);
  old.replica.close();
  const service = defineService({
    name: "test",
    database: "sqlite",
    migrations: [first, ...later],
    methods: () => ({}),
  });
  const { replica, apply, errors } = await openReplica(service, old.directory, 6);
  const group = { timeMs: () => NOW, logLevel: 6 };
  const plan = new MigrationPlan({
    replica,
    group,
    logger: errorLog().logger,
    drawSeed: () => "a",
  } as never);
  const rehearse = () => (
    plan.startAttempt(),
    failureOf(plan.rehearse(replica.progress.pending()) as Buffer)
  );
  /** Returns the failure, or the rows of the query. */
  const migrate = (query = QUERY): unknown => {
    const failure = rehearse();
    for (const upgrade of failure === null ? plan.split(replica.progress.pending()) : []) {
      let prepared!: Prepared;
      replica.effects?.prepare(
        NOW,
        upgrade.foreignKeys,
        (run) => (prepared = run({ name: "", upgrade }, "b")),
        6,
      );
      expect([apply(EntryKind.migration, prepared.payload), errors]).toEqual([undefined, []]);
    }
    return failure?.join() ?? replica.backend.read((db) => (db as Database).all(query));
  };
  return { rehearse, migrate, replica, apply };
}

describe("a migration", NEEDS_SQLITE, () => {
  test.each([
    ["UPDATE p SET id = -id; UPDATE p SET id = 3 + id; DROP TABLE junk", undefined],
    ["UPDATE p SET rowid = -id; UPDATE p SET oid = 3 + id -- no DROP TABLE", undefined],
    ["DELETE FROM p WHERE id = 1; DROP TABLE junk", undefined],
    [`DELETE FROM p WHERE id = 1 /* ${KEYS_OFF} */`, "ON DELETE SET NULL"],
    [`BEGIN; ${DEFER}; UPDATE c SET parent = parent + 9; COMMIT`, "ON UPDATE RESTRICT"],
  ])("gives SQLite's result for %s", async (sql, action) => {
    for (const form of [sql, (db: Database) => sql.split(";").forEach((each) => db.run(each))]) {
      const { migrate } = await leaderWith(schema(action), form);
      expect(migrate()).toEqual(inSqlite(schema(action), sql));
    }
  });

  test.each([
    "REPLACE INTO p VALUES (1, 'new'); DROP TABLE junk",
    "INSERT INTO c VALUES (3); INSERT INTO p VALUES (4, ''); UPDATE p SET id = 3 WHERE id = 4; DROP TABLE junk",
    "UPDATE p SET id = id + 9; UPDATE c SET parent = parent + 9; DROP TABLE junk",
    "CREATE TABLE n (id PRIMARY KEY, name); INSERT INTO n SELECT * FROM p; DELETE FROM p; DROP TABLE p; ALTER TABLE n RENAME TO p",
  ])("keeps the child rows that 0.5.0 keeps for %s", async (sql) => {
    expect((await leaderWith(schema(), sql)).migrate()).toEqual(inSqlite(schema(), KEYS_OFF, sql));
  });

  test.each<Format>(["effects", "checked inputs"])(
    "with %s fails if a deferred violation remains",
    async (format) => {
      const { upgraded } = await openSqlite(
        format,
        [schema(""), `${DEFER}; PRAGMA defer_foreign_keys = OFF`],
        undefined,
        6,
      );
      expect(upgraded).toContain("FOREIGN KEY constraint failed");
    },
  );

  test.each([0, 1])(
    "stores the rows of an iterator after %i earlier attempts",
    async (attempts) => {
      const rows = [7, 8].values();
      let runs = 0;
      const { rehearse, migrate } = await leaderWith(schema(), KEYS_OFF, (db) => {
        runs++;
        [...rows].forEach((row) => db.run`INSERT INTO junk VALUES (${row})`.lastInsertRowid);
      });
      Array.from({ length: attempts }, rehearse);
      expect([migrate("SELECT a FROM junk"), runs]).toEqual([[{ a: 7 }, { a: 8 }], 1 + attempts]);
    },
  );

  test("stores the rows of an iterator in a function that also imports", async () => {
    const [file, rows] = [join(scratchDirectory(), "old.db"), ["plum"].values()];
    using source = new (loadSqlite().DatabaseSync)(file);
    source.exec("CREATE VIRTUAL TABLE s USING fts5 (a); INSERT INTO s VALUES ('pear')");
    const { migrate } = await leaderWith(
      schema(),
      (db) => {
        importDatabase(file)(db);
        [...rows].forEach((row) => db.run`INSERT INTO s VALUES (${row})`);
      },
      "DELETE FROM junk",
    );
    expect(migrate("SELECT a FROM s ('p*')")).toEqual([{ a: "pear" }, { a: "plum" }]);
  });

  test("runs again if the data that it has read has changed", async () => {
    const { rehearse, migrate, replica, apply } = await leaderWith(schema(), (db) => {
      db.all`SELECT parent FROM c`.forEach(
        ({ parent }) => db.run`INSERT INTO junk VALUES (${parent})`,
      );
    });
    rehearse();
    apply(
      EntryKind.effects,
      Buffer.from(`["${replica.progress.head}","c",0,"",["DELETE FROM c"],[[0,0,2]]]`),
    );
    expect(migrate("SELECT a FROM junk")).toEqual([]);
  });

  test("keeps failing if an interrupted run has consumed its iterator", async () => {
    const rows = [7].values();
    const { migrate, replica } = await leaderWith(schema(), (db) => {
      [...rows].forEach((row) => db.run`INSERT INTO junk VALUES (${row})`);
      db.run(KEYS_OFF);
    });
    expect([migrate(), migrate()].join()).toMatch(/FAILED.*FAILED/u);
    expect(String(replica.runner.lastErrors.get("migration 2"))).toContain(
      "omitted INSERT INTO junk",
    );
  });
});
