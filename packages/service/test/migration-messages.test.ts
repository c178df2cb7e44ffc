import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { QUICK } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { type Database, defineService, importDatabase } from "../src/index.ts";
import { loadSqlite } from "../src/sqlite/connection.ts";
import { Cluster, TIMEOUT } from "./cluster.kit.ts";
import { openSqlite } from "./replica.kit.ts";

type Migration = string | ((db: Database) => void);

const TABLES = `CREATE TABLE p (id INTEGER PRIMARY KEY); CREATE TABLE c (id REFERENCES p ON DELETE CASCADE);
  CREATE TABLE old (a, b, twice AS (2 * a)); INSERT INTO p VALUES (1); INSERT INTO c VALUES (1)`;

const shop = (...migrations: Migration[]) =>
  defineService({
    name: "shop",
    database: "sqlite",
    migrations,
    methods: ({ write }) => ({ run: write(z.string(), (db, sql) => db.values(sql)) }),
  });

const readiness = (cluster: Cluster, nodeId: number) => () =>
  cluster.nodes
    .get(nodeId)
    ?.ready({ timeoutMs: 0 })
    .catch(({ message, cause }) => `${message} | ${cause}`);

async function warningsOf(...migrations: Migration[]): Promise<string> {
  const cluster = await Cluster.start(shop(...migrations), 1);
  await (await cluster.connect(shop(...migrations))).run("SELECT 1");
  return String(cluster.warnings.get(1));
}

function fileWith(sql: string): string {
  const file = join(scratchDirectory(), "old.db");
  using db = new (loadSqlite().DatabaseSync)(file, { enableDoubleQuotedStringLiterals: true });
  db.exec(sql);
  return file;
}

describe("migrations", () => {
  test("name each object of the final schema that will fail calls", async () => {
    const file = fileWith(`${TABLES};
      CREATE TRIGGER added AFTER INSERT ON old BEGIN SELECT "x"; END;
      CREATE TRIGGER sound AFTER INSERT ON old BEGIN SELECT "id" FROM p; END;
      CREATE TRIGGER changed AFTER UPDATE OF b ON old BEGIN SELECT "y"; END;
      CREATE TRIGGER removed DELETE ON old WHEN old.a = "" BEGIN SELECT 1; END;
      CREATE VIEW shown AS SELECT "z";
      CREATE VIEW today AS SELECT date('now', 'localtime');
      CREATE TABLE fixed (at DEFAULT (date('now', 'utc')))`);
    const { upgraded } = await openSqlite("effects", [
      importDatabase(file),
      "DROP TABLE fixed; CREATE TABLE notes (at DEFAULT (datetime('now', 'localtime')))",
    ]);
    expect(
      String(upgraded)
        .match(/(?<=the (?:table|trigger|view) )\w+/gu)
        ?.toSorted()
        .join(),
    ).toBe("added,changed,notes,removed,shown");
  });

  test("warn of an empty file and of a slow trial", async () => {
    const file = fileWith("");
    const warnings = await warningsOf(importDatabase(file), () => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, QUICK.electionTimeoutMinMs);
    });
    expect(warnings).toContain(`${file} has no tables`);
    expect(warnings).toContain("the trial of the migrations has blocked");
    expect(warnings).toContain("all calls waited for the migrations");
  });

  test("give their error to ready but not to clients, and a rolling deploy repairs the first one", async () => {
    const Broken = shop(
      `${TABLES}; -- a backup\nCREATE TEMPORARY TABLE \`copy\` AS SELECT * FROM c; DROP TABLE copy`,
    );
    const cluster = await Cluster.start(Broken, 3);
    for (const nodeId of [1, 2, 3]) {
      await expect
        .poll(readiness(cluster, nodeId), { timeout: TIMEOUT.timeoutMs })
        .toMatch(
          /server's log \| .*use an ordinary one.*: CREATE TEMPORARY TABLE `copy` AS SELECT \* FROM c$/u,
        );
    }
    const client = await cluster.connect(Broken);
    await expect(client.run("SELECT 1")).rejects.toThrow(/see the server's log$/u);
    await cluster.deploy(shop(TABLES));
    expect(await client.run("SELECT * FROM c")).toEqual([[1]]);
  });

  test("explain that DROP TABLE turns cascades off", async () => {
    const { upgraded } = await openSqlite("effects", [
      `${TABLES}; DELETE FROM p WHERE id > 1; DROP TABLE p; CREATE TABLE p (id INTEGER PRIMARY KEY)`,
    ]);
    expect(upgraded).toContain("DROP TABLE turns off ON DELETE actions");
  });

  test("name the table whose imported row breaks a constraint", async () => {
    const sql =
      "CREATE TABLE z (a CHECK (a > 0)); PRAGMA ignore_check_constraints = 1; INSERT INTO z VALUES (0)";
    const { upgraded } = await openSqlite("effects", [importDatabase(fileWith(sql))]);
    expect(upgraded).toMatch(/DT_SERVICE_CONSTRAINT.*importing table z\)/u);
  });

  test("name the file and the object that an import cannot copy", async () => {
    const errorOf = async (path: string) =>
      String((await openSqlite("effects", [importDatabase(path)])).errors[0]?.["err"]);
    const file = fileWith('CREATE TABLE tasks (state CHECK (state <> "new"))');
    expect(await errorOf(file)).toContain(`single-quotes? (importing table tasks of ${file})`);
    const whole = readFileSync(fileWith("CREATE TABLE files AS SELECT zeroblob(9000)"));
    for (const bytes of [whole.subarray(0, 2000), whole.subarray(0, -100), "not a database"]) {
      writeFileSync(file, bytes);
      expect(await errorOf(file)).toMatch(
        /the file is truncated.*old\.db|old\.db\); the file is truncated/u,
      );
    }
    writeFileSync(file, readFileSync(fileWith("CREATE TABLE t AS SELECT 'pear'")).subarray(0, -2));
    const { errors } = await openSqlite("effects", [importDatabase(file)]);
    expect(String(errors[0]?.["err"])).toContain("the file is truncated");
    const directory = scratchDirectory();
    expect(await errorOf(directory)).toContain(`(importing ${directory})`);
  });
});
