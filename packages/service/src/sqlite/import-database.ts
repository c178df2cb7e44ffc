import { isUtf8 } from "node:buffer";
import { accessSync, constants } from "node:fs";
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
 * one. Every node needs the file until the migration has run, and never opens it afterwards. `simulateService` and a new cluster need it again.
 * Like any migration, it may log 64 MiB. Each shard gets all rows.
 *
 * It keeps rowids, `AUTOINCREMENT` counters, indexes, views, triggers and full-text tables. It fails, and the node
 * logs why, if the file breaks a foreign key or the rules for SQL in the service reference, or has a contentless
 * full-text table or text that is not UTF-8.
 */
export function importDatabase(path: string): (db: Database) => void {
  return (db) => {
    // This text lets the rows arrive in any order. Their foreign keys are checked at the end.
    db.run("PRAGMA foreign_keys = OFF");
    // SQLite's own error names neither the file nor the cause.
    accessSync(path, constants.R_OK);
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
  let hasReplacement = false;
  for (const row of select.iterate()) {
    const values = Object.values(row);
    hasReplacement ||= values.some(
      (value) => typeof value === "string" && value.includes("\uFFFD"),
    );
    batch.push(values);
    if (batch.length * columns.length >= BATCH_VALUES) {
      insert();
    }
  }
  if (batch.length > 0) {
    insert();
  }
  if (hasReplacement && source.prepare("PRAGMA encoding").get()?.["encoding"] === "UTF-8") {
    columns.forEach((column) => checkText(source, quote(table), column));
  }
}

/** SQLite stores any bytes as text, and Node reads the invalid ones as U+FFFD. The names must be quoted. */
function checkText(source: DatabaseSync, table: string, column: string): void {
  const select = source.prepare(
    `SELECT CAST(${column} AS BLOB) AS bytes FROM ${table} WHERE typeof(${column}) = 'text'`,
  );
  for (const { bytes } of select.iterate()) {
    if (bytes instanceof Uint8Array && !isUtf8(bytes)) {
      throw new Error(
        `${table}.${column} has text that is not UTF-8; convert it, or store it as a blob`,
      );
    }
  }
}

/** Integers are read as bigints, so a number is a real. A whole one would be bound as an integer. */
function placeholderOf(value: SQLOutputValue): string {
  return Number.isInteger(value) ? "?+0.0" : "?";
}
