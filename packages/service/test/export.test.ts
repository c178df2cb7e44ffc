import { globSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { RaftClient } from "@dt/raft";
import { until } from "@dt/test-kit";
import { expect, test } from "vitest";
import { type Database, defineService, importDatabase } from "../src/index.ts";
import { DatabaseExport } from "../src/inspection/database-export.ts";
import { exportService } from "../src/internal.ts";
import { loadSqlite } from "../src/sqlite/connection.ts";
import { Cluster, TIMEOUT } from "./cluster.kit.ts";
import { openSqlite } from "./replica.kit.ts";

const TARGET = { name: "notes", groupId: 2 };

function notes(migration: string | ((db: Database) => void)) {
  return defineService({
    name: "notes",
    database: "sqlite",
    migrations: [migration],
    methods: ({ write, read }) => ({
      add: write((db) => void db.run`INSERT INTO notes VALUES ('ripe pear')`),
      grow: write((db) => void db.run`INSERT INTO files VALUES (zeroblob(8e6))`),
      find: read((db) => db.all`SELECT rowid FROM notes ('pear')`.length),
    }),
  });
}

test("an export has no trace of deleted rows, and keeps the rowids", async () => {
  const { directory, write } = await openSqlite("effects", [
    `CREATE TABLE cards (number); CREATE INDEX numbers ON cards (number);
    CREATE VIRTUAL TABLE new USING fts5 (number); CREATE VIRTUAL TABLE old USING fts4 (number);
    WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 500)
    INSERT INTO cards SELECT iif(i = 7, 'kept', 'secret' || i) FROM n;
    INSERT INTO new SELECT * FROM cards; INSERT INTO old SELECT * FROM cards; ANALYZE`,
  ]);
  for (const table of ["cards", "new", "old"]) {
    write((db) => db.run(`DELETE FROM ${table} WHERE number <> 'kept'`));
  }
  const bytes = await buffer(new DatabaseExport(join(directory, "state.db")).chunks());
  expect(["secret", "_dt_"].filter((text) => bytes.includes(text))).toEqual([]);
  await writeFile(join(directory, "out.db"), bytes);
  using db = new (loadSqlite().DatabaseSync)(join(directory, "out.db"), { returnArrays: true });
  expect(db.prepare("SELECT cards.rowid, new.rowid FROM cards, new ('kept')").all()).toEqual([
    [7, 7],
  ]);
});

test("the import accepts an export, and an export that is canceled or interrupted leaves no copy", async () => {
  const Notes = notes("CREATE VIRTUAL TABLE notes USING fts5 (text); CREATE TABLE files (bytes)");
  const cluster = await Cluster.start(Notes, 1);
  const client = await cluster.connect(Notes);
  await client.add();
  await using raft = new RaftClient({ endpoints: cluster.endpoints, ...TIMEOUT });
  const file = join(cluster.directory, "notes.db");
  await writeFile(file, exportService(raft, TARGET));
  const Imported = notes(importDatabase(file));
  expect(await (await (await Cluster.start(Imported, 1)).connect(Imported)).find()).toBe(1);

  const copies = (): string[] => globSync("**/*.export*", { cwd: cluster.directory });
  await client.grow();
  const canceled = exportService(raft, TARGET);
  await canceled.next();
  await client.add();
  await expect(exportService(raft, TARGET).next()).rejects.toThrow("one export at a time");
  expect(copies()).toHaveLength(1);
  await canceled.return(null);
  await expect.poll(copies).toEqual([]);

  const interrupted = await until("the next export", () => {
    const chunks = exportService(raft, TARGET);
    return chunks.next().then(
      () => chunks,
      () => null,
    );
  });
  await cluster.deploy(Notes);
  await expect(buffer(interrupted)).rejects.toThrow("the export was interrupted");
  expect(copies()).toEqual([]);
});
