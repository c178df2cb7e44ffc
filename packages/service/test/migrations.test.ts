import { freePorts } from "@dt/raft/testing/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { type Database, defineService, serve } from "../src/index.ts";
import { loadSqlite } from "../src/sqlite/connection.ts";
import { Cluster, LEVEL_6, loggingInputs, errorLog } from "./cluster.kit.ts";
import { type Format, openSqlite } from "./replica.kit.ts";

const SHOP = `
  CREATE TABLE customers (id INTEGER PRIMARY KEY, email TEXT, joined TEXT) STRICT;
  CREATE TABLE invoices (id INTEGER PRIMARY KEY, customer NOT NULL REFERENCES customers ON DELETE CASCADE);
  INSERT INTO customers VALUES (1, 'ann@example.com', '2020-01-02 03:04:05');
  INSERT INTO invoices (customer) VALUES (1), (1), (1)`;
const REBUILD = `
  CREATE TABLE new_customers (id INTEGER PRIMARY KEY, email TEXT NOT NULL COLLATE NOCASE);
  INSERT INTO new_customers SELECT id, email FROM customers;
  DROP TABLE customers;
  ALTER TABLE new_customers RENAME TO customers;`;

const invoices = (db: Database) => db.get`SELECT count(*) AS count FROM invoices`?.["count"];

/** Creates the shop, and restarts it with one more migration. */
async function migrate(format: Format, migration: string | ((db: Database) => void)) {
  const { replica, directory } = await openSqlite(format, [SHOP]);
  replica.close();
  return await openSqlite(format, [SHOP, migration], directory);
}

const USUAL = [
  ["ALTER TABLE customers ADD paid INTEGER", "SELECT paid AS value FROM customers", null],
  [
    "ALTER TABLE invoices ADD total DEFAULT 1 CHECK (total > 0)",
    "SELECT total AS value FROM invoices",
    1,
  ],
  [
    "ALTER TABLE customers ADD loud TEXT AS (upper(email))",
    "SELECT loud AS value FROM customers",
    "ANN@EXAMPLE.COM",
  ],
  [
    "ALTER TABLE customers ADD day TEXT AS (date(joined))",
    "SELECT day AS value FROM customers",
    "2020-01-02",
  ],
  [
    "CREATE INDEX days ON customers (date(joined))",
    "SELECT id AS value FROM customers WHERE date(joined) = '2020-01-02'",
    1,
  ],
  [
    "CREATE INDEX owners ON invoices (customer); ANALYZE",
    "SELECT stat AS value FROM sqlite_stat1 WHERE idx = 'owners'",
    "3 3",
  ],
] as const;

describe.each(["checked inputs", "effects"] as const)("with %s in the log", (format) => {
  test.each(USUAL)("%s works, also after a restart", async (migration, query, value) => {
    const { upgraded, replica, directory, read } = await migrate(format, migration);
    expect(upgraded).toBeUndefined();
    expect(read((db) => db.get(query))).toEqual({ value });
    replica.close();
    const { write } = await openSqlite(format, [SHOP, migration], directory);
    expect(write((db) => db.get(query))).toEqual({ value });
  });

  test.each<[string, string | ((db: Database) => void)]>([
    [
      "SQLite's manual",
      `PRAGMA foreign_keys=OFF; BEGIN TRANSACTION; ${REBUILD} PRAGMA foreign_key_check; COMMIT; PRAGMA foreign_keys=ON;`,
    ],
    [
      "a schema tool",
      `PRAGMA defer_foreign_keys=ON; PRAGMA foreign_keys = 0;--> next\n${REBUILD} PRAGMA foreign_keys=ON; PRAGMA defer_foreign_keys=OFF`,
    ],
    [
      "a function",
      (db) =>
        ["PRAGMA foreign_keys = OFF", ...REBUILD.split(";").slice(0, -1)].forEach((sql) =>
          db.run(sql),
        ),
    ],
  ])(
    "the table rebuild of %s keeps child rows, and foreign keys apply again afterwards",
    async (_, migration) => {
      const { upgraded, write, read } = await migrate(format, migration);
      expect(upgraded).toBeUndefined();
      expect(read(invoices)).toBe(3);
      expect(write((db) => db.run`INSERT INTO invoices (customer) VALUES (2)`)).toContain(
        "FOREIGN KEY",
      );
      write((db) => db.run`DELETE FROM customers`);
      expect(read(invoices)).toBe(0);
    },
  );

  test("a rebuild without the pragma cascades only with state, as 0.3.0 documents", async () => {
    expect((await migrate(format, REBUILD)).read(invoices)).toBe(format === "effects" ? 3 : 0);
  });

  test("a rebuild that loses a parent fails, and changes nothing", async () => {
    const lossy = `PRAGMA foreign_keys=OFF; ${REBUILD.replace("FROM customers", "FROM customers WHERE id > 1")}`;
    const { upgraded, write, read } = await migrate(format, lossy);
    expect(upgraded).toContain("a row of invoices has no parent in customers");
    write((db) => db.run`DELETE FROM customers`);
    expect(read(invoices)).toBe(0);
  });

  test("no input can store the current time in an index", async () => {
    const { write, errors } = await migrate(
      format,
      "CREATE INDEX days ON customers (date(joined))",
    );
    const join = (time: string) =>
      write((db) => db.run`INSERT INTO customers (joined) VALUES (${time})`.changes);
    expect(join("2021-01-01")).toBe(1);
    expect(join("NOW")).toContain("DT_SERVICE_FAILED");
    expect(String(errors[0]?.["err"])).toContain("pass CURRENT_TIMESTAMP");
    expect(
      write((db) => db.get`SELECT date(CURRENT_TIMESTAMP) AS day, time('now') AS time`),
    ).toEqual({ day: "2030-01-02", time: "03:04:05" });
  });

  test.each(
    [
      "CREATE INDEX days ON customers (date(joined))",
      "CREATE INDEX days ON customers (id) WHERE date(joined) > '2000'",
      "ALTER TABLE customers ADD day TEXT AS (date(joined))",
    ].flatMap((sql) => [5, 6].map((level) => [level, sql] as const)),
  )("at level %i, %s rejects only a row that it would read as 'now'", async (level, sql) => {
    const visits = `CREATE TABLE visits (day DEFAULT (date('now'))); INSERT INTO visits DEFAULT VALUES;
        CREATE TABLE unused (day); CREATE INDEX recent ON unused (day) WHERE day > date('now');
        CREATE TRIGGER visited AFTER INSERT ON customers BEGIN INSERT INTO visits VALUES (date()); END`;
    const { write, errors } = await openSqlite(format, [SHOP, sql, visits], undefined, level);
    const run = (text: string) => write((db) => db.run(text).changes);
    expect(run("INSERT INTO visits DEFAULT VALUES")).toBe(1);
    expect(run("INSERT INTO customers (email, joined) VALUES ('now', date('now'))")).toBe(1);
    expect(run("INSERT OR IGNORE INTO customers (joined) VALUES ('NOW')")).toContain("FAILED");
    expect(String(errors[0]?.["err"])).toContain("pass CURRENT_TIMESTAMP");
    const caught = write((db) => {
      expect(() => db.run`UPDATE OR FAIL customers SET joined = 'now'`).toThrow("date()");
    });
    expect(caught).toBeUndefined();
    expect(run("DELETE FROM customers WHERE joined LIKE 'now'")).toBe(0);
    expect(run("DELETE FROM visits WHERE day = '2030-01-02'")).toBe(3);
  });

  test.each([
    "UPDATE customers SET email = '' WHERE joined < date('now')",
    "INSERT INTO customers (joined) VALUES (datetime('now'))",
  ])("%s copies no row to check a date index", async (sql) => {
    const { write } = await openSqlite(
      format,
      [SHOP, "CREATE INDEX days ON customers (date(joined))"],
      undefined,
      6,
    );
    const run = vi.spyOn(loadSqlite().StatementSync.prototype, "run");
    onTestFinished(() => run.mockRestore());
    expect(write((db) => db.run(sql).changes)).toBe(1);
    expect(run.mock.calls.filter((values) => values.length === 3)).toEqual([]);
  });

  test("a write cannot run ANALYZE", async () => {
    const { write, errors } = await openSqlite(format, [SHOP]);
    write((db) => db.run("ANALYZE"));
    expect(String(errors[0]?.["err"])).toContain("or run ANALYZE");
  });

  test("a row can have a 64-bit key", async () => {
    const { write, read } = await openSqlite(format, [SHOP]);
    const rowid = write(
      (db) => db.run`INSERT INTO customers (id) VALUES (${2n ** 60n})`.lastInsertRowid,
    );
    expect(rowid).toContain("DT_SERVICE_FAILED");
    expect(
      write((db) => db.run`INSERT INTO customers (id) VALUES (${1234567890123456789n})`.changes),
    ).toBe(1);
    expect(read((db) => db.get`SELECT CAST(max(id) AS TEXT) AS id FROM customers`)).toEqual({
      id: "1234567890123456789",
    });
  });
});

test.each([...USUAL.map(([sql]) => sql), `PRAGMA foreign_keys=OFF; ${REBUILD}`])(
  "%s still fails in an entry that 0.3.0 has logged",
  async (migration) => {
    expect((await migrate("inputs of 0.3.0", migration)).upgraded).toContain("DT_SERVICE_FAILED");
  },
);

test("several statements with a trigger in one call succeed or fail together", async () => {
  const trigger = "CREATE TRIGGER t AFTER UPDATE ON invoices BEGIN SELECT 1; END";
  const whole = await migrate("effects", (db) => {
    db.run(`${trigger}; DELETE FROM invoices WHERE id = 1`);
    expect(invoices(db)).toBe(2);
  });
  expect(whole.read(invoices)).toBe(2);
  const failing = `${trigger}; CREATE UNIQUE INDEX one ON invoices (customer)`;
  const { upgraded } = await migrate("effects", (db) =>
    expect(() => db.run(failing)).toThrow("UNIQUE"),
  );
  expect(upgraded).toContain("DT_SERVICE_CONSTRAINT: UNIQUE");
});

describe("a release", () => {
  const shop = (format: "database" | "state", ...later: (string | ((db: Database) => void))[]) => {
    const service = defineService({
      name: "shop",
      database: "sqlite",
      migrations: [SHOP, ...later],
      methods: ({ write }) => ({ run: write(z.string(), (db, sql) => db.values(sql)) }),
    });
    return format === "state" ? loggingInputs(service) : service;
  };
  const inFunction = (script: string) => (db: Database) =>
    script
      .split(";")
      .slice(0, -1)
      .forEach((sql) => db.run(sql));
  const remove = inFunction(
    `DELETE FROM customers WHERE id = 2 /* no DROP TABLE */; CREATE TABLE junk (a); DROP TABLE main.junk;
    CREATE TABLE "a-""b" (id PRIMARY KEY, up REFERENCES "a-""b"); INSERT INTO [a-"b] VALUES (1, 1); DROP TABLE "a-""b";
    CREATE TABLE é (id PRIMARY KEY); CREATE TABLE b (id REFERENCES é ON DELETE CASCADE);
    INSERT INTO é VALUES (1); INSERT INTO b VALUES (1); DROP TABLE IF EXISTS é; DROP INDEX IF EXISTS i; DROP TABLE /* x */ [B];`,
  );

  test.each([
    ["database", ""],
    ["state", "PRAGMA main.foreign_keys = 'off';"],
  ] as const)(
    "with %s chooses foreign key actions by the SQL that each migration runs",
    async (format, pragma) => {
      const cluster = await Cluster.start(shop(format), 1, LEVEL_6);
      const client = await cluster.connect(shop(format));
      await client.run("INSERT INTO customers (id, email) VALUES (2, 'bob')");
      await client.run("INSERT INTO invoices (customer) VALUES (2)");
      await cluster.deploy(shop(format, inFunction(pragma + REBUILD), remove));
      expect(await client.run("SELECT customer FROM invoices")).toEqual([[1], [1], [1]]);
      expect(await client.run("SELECT * FROM customers")).toEqual([[1, "ann@example.com"]]);
      expect(cluster.logs.get(1)).toEqual([]);
    },
  );

  test.each(['"a""b"', "main.[a b]", "`main`.`É`"])(
    "keeps child rows if a function rebuilds %s",
    async (table) => {
      const name = table.split(".").at(-1);
      const create = `CREATE TABLE ${table} (id PRIMARY KEY); INSERT INTO ${table} VALUES (1);`;
      const child = `CREATE TABLE c (id REFERENCES ${name} ON DELETE CASCADE); INSERT INTO c VALUES (1)`;
      const Shop = shop("database", create + child, inFunction(`DROP TABLE ${table}; ${create}`));
      const client = await (await Cluster.start(Shop, 1)).connect(Shop);
      expect(await client.run("SELECT * FROM c")).toEqual([[1]]);
    },
  );

  test("ends the wait for readiness if a migration fails", async () => {
    const service = defineService({
      name: "bad",
      database: "sqlite",
      migrations: ["DROP TABLE none"],
      methods: () => ({}),
    });
    const members = `127.0.0.1:${(await freePorts(1)).join()}`;
    await using node = await serve(service, {
      members,
      dataDir: scratchDirectory(),
      logger: errorLog().logger,
    });
    await expect(node.ready()).rejects.toThrow("a migration failed");
    const patient = node.ready({ failFast: false });
    await Promise.all([expect(patient).rejects.toThrow("it is closing"), node.close()]);
  });

  test.each([1, 3])("applies nothing on %i nodes if its last migration fails", async (count) => {
    const cluster = await Cluster.start(shop("database"), count);
    const client = await cluster.connect(shop("database"));
    await client.run("INSERT INTO customers (id) VALUES (2)");
    await cluster.run(
      1,
      shop("database", "ALTER TABLE invoices RENAME TO bills", inFunction(REBUILD)),
    );
    await expect
      .poll(() => cluster.nodes.get(1)?.ready({ timeoutMs: 0 }).catch(String))
      .toContain("NOT NULL constraint failed: new_customers.email (migration 3)");
    expect(await client.run("SELECT count(*) FROM invoices")).toEqual([[3]]);
  });
});
