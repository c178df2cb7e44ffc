import type { DatabaseSync, SQLOutputValue } from "node:sqlite";
import { loadSqlite } from "./connection.ts";
import type { Database } from "./database.ts";
import { quote } from "./tables.ts";

/** The rows of one INSERT have about this many values. */
const BATCH_VALUES = 1000;
/** Tables come first. Triggers must not run for the copied rows. A virtual table creates its shadow tables itself. */
const OBJECTS = `
  SELECT object.name, object.type, sql, wr FROM sqlite_schema AS object LEFT JOIN pragma_table_list AS list USING (name)
  WHERE sql NOT NULL AND list.type IS NOT 'shadow' AND name NOT GLOB 'sqlite_*' AND name NOT GLOB '_dt_*'
  ORDER BY object.type <> 'table', list.type = 'virtual', object.rowid`;

/**
 * Creates a migration that copies the schema and the rows of a SQLite file, for a service with `database`. Make it the first
 * one. Every node needs the file until the migration has run, and never opens it afterwards. Like any migration, it may log 64 MiB. Each
 * shard gets all rows.
 */
export function importDatabase(path: string): (db: Database) => void {
  return (db) => {
    // This text lets the rows arrive in any order. Their foreign keys are checked at the end.
    db.run("PRAGMA foreign_keys = OFF");
    const source = new (loadSqlite().DatabaseSync)(path, { readOnly: true, readBigInts: true });
    try {
      source.exec("BEGIN");
      for (const { name, type, sql, wr } of source.prepare(OBJECTS).all()) {
        if (/^CREATE VIRTUAL\b.*\bcontent\s*=\s*(?:''|"")/isu.test(String(sql))) {
          throw new Error(
            `${String(name)} is a contentless full-text table, which cannot be copied`,
          );
        }
        db.run(String(sql));
        if (type === "table") {
          copyRows(source, db, String(name), wr === 0n);
        }
      }
      if (db.get("SELECT 1 FROM sqlite_schema WHERE name = 'sqlite_sequence'") !== undefined) {
        db.run("DELETE FROM sqlite_sequence");
        copyRows(source, db, "sqlite_sequence", false);
      }
    } finally {
      source.close();
    }
  };
}

function copyRows(source: DatabaseSync, db: Database, table: string, hasRowid: boolean): void {
  const stored = source
    .prepare("SELECT name FROM pragma_table_xinfo(?) WHERE hidden = 0")
    .all(table);
  const columns = [
    ...(hasRowid ? ["_rowid_"] : []),
    ...stored.map(({ name }) => quote(String(name))),
  ];
  const select = source.prepare(`SELECT ${columns.join()} FROM ${quote(table)}`);
  select.setReturnArrays(true);
  const batch: SQLOutputValue[][] = [];
  const insert = (): void => {
    const rows = batch.splice(0);
    const tuples = rows.map((row) => `(${row.map((value) => placeholderOf(value)).join()})`);
    db.run(
      `INSERT INTO ${quote(table)} (${columns.join()}) VALUES ${tuples.join()}`,
      ...rows.flat(),
    );
  };
  for (const row of select.iterate()) {
    if (batch.push(Object.values(row)) * columns.length >= BATCH_VALUES) {
      insert();
    }
  }
  if (batch.length > 0) {
    insert();
  }
}

/** Integers are read as bigints, so a number is a real. A whole one would be bound as an integer. */
function placeholderOf(value: SQLOutputValue): string {
  return Number.isInteger(value) ? "?+0.0" : "?";
}
