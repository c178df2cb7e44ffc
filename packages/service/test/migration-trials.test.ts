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
const REBUILD =
  "CREATE TABLE n (id INTEGER PRIMARY KEY, name); INSERT INTO n SELECT * FROM p; DROP TABLE p; ALTER TABLE n RENAME TO p";
const DEFER = "PRAGMA defer_foreign_keys = ON; UPDATE p SET id = id + 9";

function formsOf(sql: string): Migration[] {
  return [sql, (db) => sql.split(";").forEach((each) => db.run(each))];
}

function fileWith(script: string): string {
  const file = join(scratchDirectory(), "old.db");
  using source = new (loadSqlite().DatabaseSync)(file);
  source.exec(script);
  return file;
}

function inSqlite(...scripts: string[]): unknown {
  using db = new (loadSqlite().DatabaseSync)(":memory:");
  scripts.forEach((sql) => db.exec(sql));
  return db.prepare(QUERY).all();
}

/** A leader that has applied `first`. */
async function leaderWith(first: string, later: Migration[]) {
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
  return { rehearse, migrate, replica, apply, warnings };
}

describe("a migration", () => {
  test.each([
    ["UPDATE p SET id = -id; UPDATE p SET id = 3 + id; DROP TABLE junk", undefined],
    ["UPDATE p SET rowid = -id; UPDATE p SET oid = 3 + id -- no DROP TABLE", undefined],
    ["/* DROP TABLE */ DELETE FROM p WHERE id = 2; INSERT INTO p (name) VALUES ('new')", undefined],
    ["DELETE FROM p WHERE id = 1; DROP TABLE junk", undefined],
    [`DELETE FROM p WHERE id = 1 /* ${KEYS_OFF} */`, "ON DELETE SET NULL"],
    [`BEGIN; ${DEFER}; UPDATE c SET parent = parent + 9; COMMIT`, "ON UPDATE RESTRICT"],
  ])("gives SQLite's result for %s", async (sql, action) => {
    for (const form of formsOf(sql)) {
      const { migrate } = await leaderWith(schema(action), [form]);
      expect(migrate()).toEqual(inSqlite(schema(action), sql));
    }
  });

  test("keeps the child rows of a rebuilt table", async () => {
    expect((await leaderWith(schema(), [REBUILD])).migrate()).toEqual(inSqlite(schema()));
  });

  test("that executes foreign_keys = OFF can empty and refill a parent table", async () => {
    const sql = `${KEYS_OFF}; DELETE FROM p; INSERT INTO p VALUES (1, 'x'), (2, 'y')`;
    expect((await leaderWith(schema(), [sql])).migrate()).toEqual(inSqlite(schema(), sql));
  });

  test.each([
    [SWAP, false],
    ["UPDATE p SET oid = -id; UPDATE p SET oid = 3 + id", false],
    ["REPLACE INTO p VALUES (1, 'new')", false],
    ["DELETE FROM p WHERE id = 2; INSERT INTO p (name) VALUES ('new')", false],
    [
      "INSERT INTO p VALUES (3, 'c'); UPDATE p SET name = 'x'; DELETE FROM c WHERE parent = 1",
      true,
    ],
    [`CREATE INDEX names ON p (name); ${KEYS_OFF}; ${SWAP}`, true],
  ])("turns foreign keys on again before %s, which works: %s", async (later, works) => {
    const sql = `${KEYS_OFF}; ${REBUILD}; PRAGMA foreign_keys = ON; ${later}`;
    for (const form of formsOf(sql)) {
      expect((await leaderWith(schema(), [form])).migrate()).toEqual(
        works ? inSqlite(schema(), sql) : expect.stringContaining("a migration of their own"),
      );
    }
  });

  test("explains a deferred violation", async () => {
    const { migrate } = await leaderWith(schema(""), [`${DEFER}; PRAGMA defer_foreign_keys = OFF`]);
    expect(migrate()).toContain("a row of c has no parent in p");
  });

  test.each(["PRAGMA defer_foreign_keys = ON", "SELECT 1"])(
    "sees the last rowid of the migration before it after %s",
    async (sql) => {
      const { migrate } = await leaderWith(schema(), [
        `${sql}; INSERT INTO p VALUES (7, '')`,
        (db) =>
          db.run("INSERT INTO junk VALUES (?)", db.get("SELECT last_insert_rowid() AS id")?.["id"]),
      ]);
      expect(migrate("SELECT a FROM junk")).toEqual([{ a: 7 }]);
    },
  );
});

describe("a migration function", () => {
  const insertAll = (db: Database, rows: Iterable<number>, table = "junk"): void => {
    for (const row of rows) {
      db.run(`INSERT INTO ${table} VALUES (?)`, row);
    }
  };

  test("keeps one run, even if its text and its values vary", async () => {
    let runs = 0;
    const add: Migration = (db) => db.run(`INSERT INTO junk VALUES (random() % 9 + ${++runs})`);
    const { migrate } = await leaderWith(schema(), [KEYS_OFF, add, add, add]);
    expect(migrate("SELECT a FROM junk")).toHaveLength(3);
    // Each migration runs in the trial and for its entry. Only the first call is repeated.
    expect(runs).toBe(7);
  });

  test.each([[[1]], [[]]])("uses the corrected input %j after a failure", async (corrected) => {
    let rows = [1, 99];
    const { migrate } = await leaderWith(`${schema()}; DELETE FROM c`, [
      (db) => insertAll(db, rows, "c"),
    ]);
    expect(migrate()).toContain("FOREIGN KEY");
    rows = corrected;
    expect(migrate()).toHaveLength(rows.length);
  });

  test.each<[string, (db: Database, rows: Iterable<number>) => void]>([
    ["row by row", insertAll],
    [
      "in one statement",
      (db, rows) =>
        db.run("INSERT INTO junk SELECT value FROM json_each(?)", `[${[...rows].join()}]`),
    ],
    [
      "before it turns off foreign keys",
      (db, rows) => {
        const read = [...rows];
        db.run(KEYS_OFF);
        insertAll(db, read);
      },
    ],
    [
      "one item per failed run",
      (db, rows) => {
        db.run(KEYS_OFF);
        insertAll(db, rows, "c");
        db.run("DELETE FROM c");
      },
    ],
  ])("that consumes an outer iterator %s fails on every shard", async (_, consume) => {
    const rows = [7, 8].values();
    const migration: Migration = (db) => consume(db, rows);
    for (let shard = 0; shard < 2; shard++) {
      const { migrate, replica } = await leaderWith(schema(), [migration]);
      expect([migrate(), migrate()].join()).toMatch(/FAILED.*FAILED/u);
      expect(String(replica.runner.lastErrors.get("migration 2"))).toContain("its iterators");
    }
  });

  test("can import a file, and add rows to its index", async () => {
    const file = fileWith("CREATE VIRTUAL TABLE s USING fts5 (a); INSERT INTO s VALUES ('pear')");
    const { migrate } = await leaderWith(schema(), [
      (db) => {
        importDatabase(file)(db);
        void db.run`INSERT INTO s VALUES ('plum')`;
      },
      "DELETE FROM junk",
    ]);
    expect(migrate("SELECT a FROM s ('p*')")).toEqual([{ a: "pear" }, { a: "plum" }]);
  });

  test("runs again if the data that it has read has changed", async () => {
    const { rehearse, migrate, replica, apply } = await leaderWith(schema(), [
      (db) =>
        insertAll(
          db,
          db.all`SELECT parent FROM c`.map(({ parent }) => Number(parent)),
        ),
    ]);
    rehearse();
    apply(
      EntryKind.effects,
      Buffer.from(`["${replica.progress.head}","c",0,"",["DELETE FROM c"],[[0,0,2]]]`),
    );
    expect(migrate("SELECT a FROM junk")).toEqual([]);
  });
});

test("an import copies a full-text index that omits rows of its content", async () => {
  const file =
    fileWith(`PRAGMA user_version = 3; CREATE TABLE d (t); INSERT INTO d VALUES ('a'), ('a');
    CREATE VIRTUAL TABLE s USING fts5 (t, content = d); INSERT INTO s (rowid, t) VALUES (2, 'a')`);
  const { migrate, warnings } = await leaderWith(schema(), [importDatabase(file)]);
  expect(migrate("SELECT rowid FROM s ('a')")).toEqual([{ rowid: 2 }]);
  expect(warnings.join()).toContain("omits user_version = 3");
});

describe.each([
  ["TABLE", "x (at DEFAULT (datetime('now', 'localtime')))", "localtime"],
  ["TRIGGER", "x AFTER INSERT ON p BEGIN SELECT date(new.name, 'utc'); END", "utc"],
  ["TRIGGER", 'x AFTER DELETE ON p BEGIN INSERT INTO junk VALUES ("gone"); END', "single quotes"],
  ["VIEW", 'x AS SELECT "none" FROM p', "single quotes"],
])("the %s %s, which would fail calls,", (type, definition, message) => {
  const create = `CREATE ${type} ${definition}`;

  test("fails the migrations that add it", async () => {
    for (const later of [[create], [create, KEYS_OFF]]) {
      expect((await leaderWith(schema(), later)).migrate()).toContain(message);
    }
  });

  test("can be corrected by a later pending migration", async () => {
    const { migrate } = await leaderWith(schema(), [`${KEYS_OFF}; ${create}`, `DROP ${type} x`]);
    expect(migrate()).toEqual(inSqlite(schema()));
  });

  test("blocks no migration if it already exists", async () => {
    const { migrate, replica, apply } = await leaderWith(schema(), [SWAP]);
    const effects = [replica.progress.head, "c", 0, "", [create], [[0, 0, -2]], { enables: [] }, 6];
    apply(EntryKind.migration, Buffer.from(JSON.stringify(effects)));
    expect(migrate()).toEqual(inSqlite(schema(), SWAP));
  });
});

test("a time zone in a view, a value or a comment fails no migration", async () => {
  const { migrate } = await leaderWith(schema(), [
    `CREATE VIEW v AS SELECT date('now', 'localtime');
    CREATE TABLE zones (name CHECK (name IN ('CET', 'UTC')) /* not date(name, 'utc') */)`,
  ]);
  expect(migrate()).toEqual(inSqlite(schema()));
});
