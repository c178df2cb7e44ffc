import { execFile } from "node:child_process";
import { chmodSync, cpSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { defineService, importDatabase } from "../src/index.ts";
import { loadSqlite } from "../src/sqlite/connection.ts";
import { Cluster } from "./cluster.kit.ts";
import { openSqlite } from "./replica.kit.ts";

const SOURCE = `
  CREATE TABLE orders (id INTEGER PRIMARY KEY AUTOINCREMENT, user REFERENCES users DEFERRABLE INITIALLY DEFERRED, twice AS (2 * id));
  CREATE TABLE users (name TEXT PRIMARY KEY) WITHOUT ROWID;
  CREATE TABLE "odd ""values""" (value);
  CREATE VIRTUAL TABLE texts USING fts5 (body);
  CREATE TABLE log (id);
  CREATE TRIGGER logged AFTER INSERT ON orders BEGIN INSERT INTO log VALUES (new.id); END;
  CREATE INDEX by_user ON orders (user);
  CREATE VIEW names AS SELECT name FROM users;
  INSERT INTO users VALUES ('ann');
  WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1500) INSERT INTO orders (user) SELECT 'ann' FROM n;
  DELETE FROM orders WHERE id > 1400;
  INSERT INTO "odd ""values""" (rowid, value) VALUES (3, 1), (5, 1.0), (7, 9223372036854775807), (8, x'00ff'), (9, NULL), (10, 9e999);
  INSERT INTO texts (rowid, body) VALUES (42, 'hello world');
  INSERT INTO texts (texts, rank) VALUES ('rank', 'bm25(10.0)'), ('automerge', 8);
  CREATE VIRTUAL TABLE terms USING fts5vocab (texts, row);
  CREATE VIRTUAL TABLE old_texts USING fts4 (body, languageid="language");
  INSERT INTO old_texts (body, language) VALUES ('hallo', 2);
  CREATE TABLE files (bytes NOT NULL);
  INSERT INTO files VALUES (x''), (randomblob(2500000));
  INSERT INTO files SELECT zeroblob(40000) FROM orders`;
const QUERIES = [
  "SELECT sql FROM sqlite_schema WHERE name NOT GLOB '_dt_*' ORDER BY name",
  "SELECT * FROM orders",
  "SELECT * FROM sqlite_sequence",
  'SELECT rowid, quote(value) FROM "odd ""values"""',
  "SELECT rowid FROM texts WHERE texts MATCH 'hello'",
  "SELECT * FROM texts_config",
  "SELECT * FROM terms",
  "SELECT language FROM old_texts",
  "SELECT length(bytes), hex(substr(bytes, -9)) FROM files",
  "SELECT count(*) FROM log",
  "SELECT a.id, b.id FROM orders AS a JOIN orders AS b ON b.id = a.id + 1 LIMIT 2",
];

test("an existing file becomes the state of every replica, and is not needed afterwards", async () => {
  const file = join(scratchDirectory(), "old.db");
  const source = new (loadSqlite().DatabaseSync)(file, { returnArrays: true });
  source.exec(SOURCE);
  const expected = QUERIES.map((sql) => source.prepare(sql).all());
  source.close();
  const Shop = defineService({
    name: "shop",
    database: "sqlite",
    migrations: [importDatabase(file)],
    methods: ({ write, read }) => ({
      query: read(z.string(), (db, sql) => db.values(sql)),
      order: write((db) => {
        const sql = "INSERT INTO orders (user) VALUES ('ann') RETURNING id, twice";
        return [db.values(sql), db.all(sql)];
      }),
    }),
  });
  const cluster = await Cluster.start(Shop, 3);
  const client = await cluster.connect(Shop);
  await client.query("SELECT 1");
  await cluster.settled();
  rmSync(file);
  await cluster.deploy(Shop, [3]);
  await cluster.lead(3);
  expect(await Promise.all(QUERIES.map((sql) => client.query(sql)))).toEqual(expected);
  expect(await client.order()).toEqual([[[1501, 3002]], [{ id: 1502, twice: 3004 }]]);
});

test("an import names a missing file, and rejects text that it would change", () => {
  const file = join(scratchDirectory(), "old.db");
  const run = () => importDatabase(file)({ run() {}, get() {} } as never);
  expect(run).toThrow(file);
  expect(() => Reflect.apply(importDatabase, null, [file, { rebuild: true }])).toThrow("rebuild");
  using source = new (loadSqlite().DatabaseSync)(file);
  source.exec("CREATE TABLE users (name); INSERT INTO users VALUES (char(0xfffd)), (x'ff')");
  expect(run).not.toThrow();
  source.exec("INSERT INTO users VALUES (CAST(x'52656ee9' AS TEXT))");
  expect(run).toThrow('"users"."name" has text that is not UTF-8');
});

test.for(["is closed", "has a log", "has a log and its index"])(
  "a file in WAL mode that %s is imported from a read-only directory",
  async (state) => {
    const live = scratchDirectory();
    using source = new (loadSqlite().DatabaseSync)(join(live, "a b.db"));
    source.exec("PRAGMA journal_mode = WAL; CREATE TABLE t (a); INSERT INTO t VALUES ('logged')");
    if (state === "is closed") {
      source.close();
    }
    const filter = (path: string): boolean => state.endsWith("index") || !path.endsWith("-shm");
    const script = `
      import { importDatabase } from "${new URL("../src/index.js", import.meta.url).href}";
      const run = (...query) => console.log(...query);
      const migration = importDatabase(process.argv[1]);
      process.getBuiltinModule("node:sqlite");
      // Permissions do not restrict root.
      if (process.getuid() === 0) process.seteuid(65534);
      migration({ run, get() {} });`;
    // The other user may be unable to reach the scratch directory by its path.
    const shared = mkdtempSync("/tmp/dt-read-only-");
    onTestFinished(() => {
      chmodSync(shared, 0o755);
      rmSync(shared, { recursive: true });
    });
    cpSync(live, shared, { recursive: true, filter });
    readdirSync(shared).forEach((name) => chmodSync(join(shared, name), 0o444));
    chmodSync(shared, 0o555);
    const argv = ["--input-type=module", "-e", script, join(shared, "a b.db")];
    expect((await promisify(execFile)(process.execPath, argv)).stdout).toContain("logged");
  },
);

test("an import in a log of inputs rebuilds its index, as it did when it was logged", async () => {
  const file = join(scratchDirectory(), "old.db");
  using source = new (loadSqlite().DatabaseSync)(file);
  source.exec(`CREATE TABLE d (t); INSERT INTO d VALUES ('a');
    CREATE VIRTUAL TABLE s USING fts5 (t, content = d)`);
  for (const level of [5, 6]) {
    const { read } = await openSqlite("checked inputs", [importDatabase(file)], undefined, level);
    expect(read((db) => db.all("SELECT rowid FROM s ('a')"))).toEqual([{ rowid: 1 }]);
  }
});
