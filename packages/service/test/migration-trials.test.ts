import { join } from "node:path";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, test } from "vitest";
import { type Database, defineService, importDatabase } from "../src/index.ts";
import type { Prepared } from "../src/replica/effect-log.ts";
import { EntryKind, failureOf, type Upgrade } from "../src/replica/entries.ts";
import { MigrationPlan } from "../src/shard/migration-plan.ts";
import { loadSqlite } from "../src/sqlite/connection.ts";
import { errorLog } from "./cluster.kit.ts";
import { NOW, openReplica, openSqlite } from "./replica.kit.ts";

type Migration = string | ((db: Database) => void);

const schema = (action = "ON UPDATE CASCADE ON DELETE CASCADE"): string => `
  CREATE TABLE p (id INTEGER PRIMARY KEY, name); CREATE TABLE c (parent REFERENCES p ${action}); CREATE TABLE junk (a);
  INSERT INTO p VALUES (1, 'a'), (2, 'b'); INSERT INTO c VALUES (1), (2)`;
const QUERY = "SELECT c.rowid, parent, name FROM c LEFT JOIN p ON id = parent";
const KEYS_OFF = "PRAGMA foreign_keys = OFF";
const SWAP = "UPDATE p SET id = -id; UPDATE p SET id = 3 + id";
const DEFER = "PRAGMA defer_foreign_keys = ON; UPDATE p SET id = id + 9";

function inSqlite(...scripts: string[]): unknown {
  using db = new (loadSqlite().DatabaseSync)(":memory:");
  scripts.forEach((sql) => db.exec(sql));
  return db.prepare(QUERY).all();
}

/** A leader that has applied `first`. */
async function leaderWith(first: string, later: Migration[], exactMigrations = false) {
  const old = await openSqlite("effects", [first], undefined, 6);
  old.replica.close();
  const service = defineService({
    name: "test",
    database: "sqlite",
    migrations: [first, ...later],
    exactMigrations,
    methods: () => ({}),
  });
  const { replica, apply, errors } = await openReplica(service, old.directory, 6);
  const group = { timeMs: () => NOW, logLevel: 6 };
  const { logger, warnings } = errorLog();
  const plan = new MigrationPlan({
    replica,
    group,
    logger,
    drawSeed: () => "a",
  } as never);
  const rehearse = () => failureOf(plan.rehearse(replica.progress.pending()) as Buffer);
  /** Returns the failure, or the rows of the query. */
  const migrate = (query = QUERY): unknown => {
    const failure = rehearse();
    while (failure === null && replica.progress.pending().length > 0) {
      const [upgrade] = plan.split(replica.progress.pending()) as [Upgrade];
      const { revision } = plan;
      let prepared!: Prepared;
      replica.effects?.prepare(
        NOW,
        upgrade.foreignKeys,
        (run) => (prepared = run({ name: "", upgrade }, "b")),
        6,
      );
      if (revision === plan.revision) {
        expect([apply(EntryKind.migration, prepared.payload), errors]).toEqual([undefined, []]);
      }
    }
    return failure?.join() ?? replica.backend.read((db) => (db as Database).all(query));
  };
  return { plan, rehearse, migrate, replica, apply, warnings };
}

describe("a migration", () => {
  test.each([
    ["UPDATE p SET id = -id; UPDATE p SET id = 3 + id; DROP TABLE junk", undefined],
    ["UPDATE p SET rowid = -id; UPDATE p SET oid = 3 + id -- no DROP TABLE", undefined],
    ["/* DROP TABLE */ DELETE FROM p WHERE id = 2; INSERT INTO p (name) VALUES ('new')", undefined],
    ["DELETE FROM p WHERE id = 1; DROP TABLE junk", undefined],
    [`DELETE FROM p WHERE id = 1 /* ${KEYS_OFF} */`, "ON DELETE SET NULL"],
    [`BEGIN; ${DEFER}; UPDATE c SET parent = parent + 9; COMMIT`, "ON UPDATE RESTRICT"],
  ])("with exactMigrations gives SQLite's result for %s", async (sql, action) => {
    for (const form of [sql, (db: Database) => sql.split(";").forEach((each) => db.run(each))]) {
      const { migrate } = await leaderWith(schema(action), [form], true);
      expect(migrate()).toEqual(inSqlite(schema(action), sql));
    }
  });

  test.each([
    "REPLACE INTO p VALUES (1, 'new'), (3, ''); UPDATE p SET id = 30 WHERE id = 3; DROP TABLE junk",
    `CREATE TABLE n (parent REFERENCES p ON UPDATE CASCADE); INSERT INTO n SELECT 3 - parent FROM c; DROP TABLE c; ALTER TABLE n RENAME TO c; ${SWAP}`,
    "REPLACE INTO p VALUES (1, 'new'); DROP TABLE junk",
    "INSERT INTO c VALUES (3); INSERT INTO p VALUES (4, ''); UPDATE p SET id = 3 WHERE id = 4; DROP TABLE junk",
    "UPDATE p SET id = id + 9; UPDATE c SET parent = parent + 9; DROP TABLE junk",
    "CREATE TABLE n (id PRIMARY KEY, name); INSERT INTO n SELECT * FROM p; DELETE FROM p; DROP TABLE p; ALTER TABLE n RENAME TO p",
  ])("keeps the child rows that 0.5.0 keeps for %s", async (sql) => {
    expect((await leaderWith(schema(), [sql])).migrate()).toEqual(
      inSqlite(schema(), KEYS_OFF, sql),
    );
  });

  test("warns if only its text turns off the actions, on which it may rely", async () => {
    const { migrate, warnings } = await leaderWith(
      `${schema()}; UPDATE c SET parent = 3 - parent`,
      [`${SWAP}; DROP TABLE junk`],
    );
    expect(migrate()).toEqual(inSqlite(schema(), SWAP));
    expect(warnings.join()).toMatch(/migration 2 runs without.*exactMigrations/u);
  });

  test("with exactMigrations keeps the child rows of a rebuilt table", async () => {
    const sql =
      "CREATE TABLE n (id PRIMARY KEY, name); INSERT INTO n SELECT * FROM p; DROP TABLE p; ALTER TABLE n RENAME TO p";
    expect((await leaderWith(schema(), [sql], true)).migrate()).toEqual(inSqlite(schema()));
  });

  test("gets no cascade from the violation of another one", async () => {
    const { migrate } = await leaderWith(schema(), [
      "REPLACE INTO p VALUES (1, ''); DROP TABLE junk",
      "DELETE FROM p WHERE id = 2 -- DROP TABLE",
    ]);
    expect(migrate()).toContain("a row of c has no parent in p");
  });

  test.each([
    [true, "a row of c has no parent in p"],
    [false, "defer_foreign_keys needs exactMigrations"],
  ])("explains a deferred violation if exactMigrations is %s", async (isExact, message) => {
    const { migrate } = await leaderWith(
      schema(""),
      [`${DEFER}; PRAGMA defer_foreign_keys = OFF`],
      isExact,
    );
    expect(migrate()).toContain(message);
  });

  test.each([true, false])(
    "keeps the last rowid after a deferral if exactMigrations is %s",
    async (isExact) => {
      const scripts = [
        "PRAGMA defer_foreign_keys = ON; INSERT INTO p VALUES (7, '')",
        "INSERT INTO junk VALUES (last_insert_rowid())",
      ];
      expect((await leaderWith(schema(), scripts, isExact)).migrate("SELECT a FROM junk")).toEqual([
        { a: 7 },
      ]);
    },
  );

  test("can catch a violation despite defer_foreign_keys, and clone a result", async () => {
    const { migrate } = await leaderWith(schema(), [
      (db) => {
        structuredClone(db.run("PRAGMA defer_foreign_keys = ON"));
        expect(() => db.run("INSERT INTO c VALUES (9)")).toThrow("FOREIGN KEY");
      },
    ]);
    expect(migrate()).toEqual(inSqlite(schema()));
  });

  test("runs once per trial and position, even if its text and its results vary", async () => {
    let runs = 0;
    const add: Migration = (db) =>
      db.get(`INSERT INTO junk VALUES (? + ${++runs}) RETURNING hex(random())`, 0);
    const { migrate } = await leaderWith(schema(), [KEYS_OFF, add, add, add]);
    expect(migrate("SELECT a FROM junk")).toEqual([{ a: 4 }, { a: 5 }, { a: 6 }]);
  });

  test.each([[[1]], [[]]])("uses the corrected input %j after a failure", async (corrected) => {
    let rows = [1, 99];
    const { migrate } = await leaderWith(`${schema()}; DELETE FROM c`, [
      (db) => {
        db.run(KEYS_OFF);
        if (rows.length > 0) {
          db.run(`INSERT INTO c VALUES ${rows.map(() => "(?)").join()}`, ...rows);
        }
      },
    ]);
    expect(migrate()).toContain("FOREIGN KEY");
    rows = corrected;
    expect(migrate()).toHaveLength(rows.length);
  });

  test.each([
    ["", "", 3],
    ["", "INSERT INTO d VALUES ('a', 0)", 4],
    ["WHEN NOT new.hidden", "", 3],
    ["WHEN NOT new.hidden", "INSERT INTO d VALUES ('a', 0)", 4],
  ])("rebuilds an imported index without keepIndexes: %j, %j", async (condition, insert, count) => {
    const file = join(scratchDirectory(), "old.db");
    using source = new (loadSqlite().DatabaseSync)(file);
    source.exec(`PRAGMA user_version = 3; CREATE TABLE d (t, hidden); INSERT INTO d VALUES ('a', 1), ('a', 1), ('a', 1);
      CREATE VIRTUAL TABLE s USING fts5 (t, content = d); CREATE VIRTUAL TABLE f USING fts4 (t, content=d);
      CREATE TRIGGER added AFTER INSERT ON d ${condition} BEGIN
        INSERT INTO s (rowid, t) VALUES (new.rowid, new.t); INSERT INTO f (docid, t) VALUES (new.rowid, new.t); END; ${insert}`);
    const { migrate, warnings } = await leaderWith(schema(), [importDatabase(file)]);
    expect(
      migrate("SELECT t FROM s ('a') UNION ALL SELECT t FROM f WHERE f MATCH 'a'"),
    ).toHaveLength(2 * count);
    expect(warnings.join()).toContain("keepIndexes");
    expect(warnings.join()).toContain("omits user_version = 3");
  });

  test.each([0, 1])(
    "stores the rows of an iterator after %i earlier attempts",
    async (attempts) => {
      const rows = [7, 8].values();
      const { rehearse, migrate } = await leaderWith(schema(), [
        KEYS_OFF,
        (db) => {
          [...rows].forEach((row) => db.run`INSERT INTO junk VALUES (${row})`);
        },
      ]);
      Array.from({ length: attempts }, rehearse);
      expect(migrate("SELECT a FROM junk")).toEqual([{ a: 7 }, { a: 8 }]);
    },
  );

  test("stores the rows of an iterator in a function that also imports", async () => {
    const [file, rows] = [join(scratchDirectory(), "old.db"), ["plum"].values()];
    using source = new (loadSqlite().DatabaseSync)(file);
    source.exec("CREATE VIRTUAL TABLE s USING fts5 (a); INSERT INTO s VALUES ('pear')");
    const { migrate } = await leaderWith(schema(), [
      (db) => {
        importDatabase(file)(db);
        [...rows].forEach((row) => db.run`INSERT INTO s VALUES (${row})`);
      },
      "DELETE FROM junk",
    ]);
    expect(migrate("SELECT a FROM s ('p*')")).toEqual([{ a: "pear" }, { a: "plum" }]);
  });

  test("with exactMigrations, keeps the input that it has read before it turns off foreign keys", async () => {
    const rows = [7].values();
    const migration: Migration = (db) => {
      const read = [...rows];
      db.run(KEYS_OFF);
      read.forEach((row) => db.run`INSERT INTO junk VALUES (${row})`);
    };
    const { migrate } = await leaderWith(schema(), [migration], true);
    expect(migrate("SELECT a FROM junk")).toEqual([{ a: 7 }]);
  });

  test.each([
    ["DELETE FROM p WHERE id = ?", "an emptied list", 2],
    ["INSERT INTO c VALUES (?)", "an emptied list", 2],
    ["DELETE FROM p WHERE id = ?", "an iterator", 1],
    ["INSERT INTO c VALUES (?)", "an iterator", 3],
  ])("after a readiness trial, %s with %s leaves %i rows", async (sql, kind, count) => {
    const list = [1];
    const ids = kind === "an iterator" ? list.values() : list;
    const { plan, rehearse, migrate, replica } = await leaderWith(
      schema(),
      [(db) => [...ids].forEach((id) => db.run(sql, id))],
      true,
    );
    rehearse();
    plan.endEarlyTrial(replica.progress.pending());
    list.pop();
    expect(migrate()).toHaveLength(count);
  });

  test.each([false, true])(
    "a cached read causes no replay if exactMigrations is %s",
    async (isExact) => {
      let [id, runs] = [1, 0];
      const migration: Migration = (db) => {
        if (runs++ === 0) {
          db.all("SELECT 1");
        }
        db.run("DELETE FROM p WHERE id = ?", id);
      };
      const { plan, rehearse, migrate, replica } = await leaderWith(schema(), [migration], isExact);
      rehearse();
      plan.endEarlyTrial(replica.progress.pending());
      id = 2;
      expect([runs, migrate("SELECT id FROM p")]).toEqual([isExact ? 2 : 1, [{ id: 1 }]]);
    },
  );

  test("stores the rows of an iterator although another write has taken their rowids", async () => {
    const rows = [7].values();
    const { rehearse, migrate, replica, apply } = await leaderWith(
      schema(),
      [(db) => [...rows].forEach((row) => db.run`INSERT INTO junk VALUES (${row})`)],
      true,
    );
    rehearse();
    apply(
      EntryKind.effects,
      Buffer.from(
        `["${replica.progress.head}","c",0,"",["INSERT INTO junk VALUES (1)"],[[0,0,1]]]`,
      ),
    );
    expect(migrate("SELECT a FROM junk")).toEqual([{ a: 1 }, { a: 7 }]);
  });

  test("rebuilds an imported index whose content reads a virtual table", async () => {
    const file = join(scratchDirectory(), "old.db");
    using source = new (loadSqlite().DatabaseSync)(file);
    source.exec(`CREATE VIEW v AS SELECT 1 AS id, value AS t FROM json_each('["a"]');
      CREATE VIRTUAL TABLE s USING fts5 (t, content = v, content_rowid = id)`);
    const { migrate } = await leaderWith(schema(), [importDatabase(file)]);
    expect(migrate("SELECT rowid FROM s ('a')")).toEqual([{ rowid: 1 }]);
  });

  test("runs again if the data that it has read has changed", async () => {
    const { rehearse, migrate, replica, apply } = await leaderWith(schema(), [
      (db) => {
        db.all`SELECT parent FROM c`.forEach(
          ({ parent }) => db.run`INSERT INTO junk VALUES (${parent})`,
        );
      },
    ]);
    rehearse();
    apply(
      EntryKind.effects,
      Buffer.from(`["${replica.progress.head}","c",0,"",["DELETE FROM c"],[[0,0,2]]]`),
    );
    expect(migrate("SELECT a FROM junk")).toEqual([]);
  });

  test.each([true, false])(
    "reports an iterator that an interrupted run has consumed if exactMigrations is %s",
    async (isExact) => {
      const rows = [7].values();
      const { rehearse, warnings, replica } = await leaderWith(
        schema(),
        [
          (db) => {
            [...rows].forEach((row) => db.run`INSERT INTO junk VALUES (${row})`);
            db.run(KEYS_OFF);
            // With foreign keys, this ends the first run.
            void db.run`INSERT INTO c VALUES (9)`;
            void db.run`DELETE FROM c`;
          },
        ],
        isExact,
      );
      expect([rehearse() !== null, rehearse() !== null]).toEqual([isExact, isExact]);
      expect(String(isExact ? replica.runner.lastErrors.get("migration 2") : warnings)).toContain(
        "omitted INSERT INTO junk",
      );
    },
  );
});
