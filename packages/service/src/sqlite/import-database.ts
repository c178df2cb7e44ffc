import { isUtf8 } from "node:buffer";
import { accessSync, constants, existsSync, statSync } from "node:fs";
import type { DatabaseSync, SQLOutputValue } from "node:sqlite";
import type { Logger } from "@dt/raft";
import { Rejection } from "../errors.ts";
import { loadSqlite } from "./connection.ts";
import type { Database } from "./database.ts";
import { timeZoneProblem } from "./schema-warnings.ts";
import { wordsOf } from "./sql-rules.ts";
import { quote } from "./tables.ts";

/** The rows of one INSERT have about this many values. Text and blobs count as one more value per `VALUE_BYTES`. */
const BATCH_VALUES = 1000;
const VALUE_BYTES = 64;
/** These virtual tables only show other data. */
const WITHOUT_ROWS = /^(?:fts5vocab|fts4aux|fts3tokenize)$/u;
/** CORRUPT, NOTADB and IOERR_SHORT_READ. */
const DAMAGED: ReadonlySet<unknown> = new Set([11, 26, 522]);
/** The file of each migration that `importDatabase` has created. */
const PATHS = new WeakMap<object, string>();
/** The logger of each state that a migration has received. */
export const MIGRATION_LOGGERS: WeakMap<object, Logger> = new WeakMap();
/** Tables come first. Triggers must not run for the copied rows. A virtual table creates its shadow tables itself. */
const OBJECTS = `
  SELECT object.name, object.type, sql, wr FROM sqlite_schema AS object LEFT JOIN pragma_table_list AS list USING (name)
  WHERE sql NOT NULL AND list.type IS NOT 'shadow' AND name NOT GLOB 'sqlite_*' AND name NOT GLOB '_dt_*'
  ORDER BY object.type <> 'table', list.type = 'virtual', object.rowid`;

/**
 * Creates a migration that copies the schema and the rows of a SQLite file, for a service with `database`. Make it the first
 * one. Every node needs the file until the migration has run, and never opens it afterwards. `simulateService` and a new cluster need it again.
 * The file may have any size. Each shard gets all rows.
 *
 * It keeps rowids, `AUTOINCREMENT` counters, indexes, views, triggers, and full-text tables with their settings. It fails, and the node
 * logs why, if the file breaks a foreign key or the rules for SQL in the service reference, or has a contentless
 * full-text table or text that is not UTF-8.
 *
 * A write fails when it reaches the modifier `localtime` or `utc`. The leader logs a warning for each table or trigger that has one.
 * With `rejectTimeZones`, the import fails instead.
 */
export function importDatabase(
  path: string,
  options: { readonly rejectTimeZones?: boolean | undefined } | undefined,
): (db: Database) => void;
/** Creates a migration that copies the schema and the rows of a SQLite file. It only warns of `localtime` and `utc`. */
export function importDatabase(path: string): (db: Database) => void;
export function importDatabase(
  path: string,
  options: { readonly rejectTimeZones?: boolean | undefined } = {},
): (db: Database) => void {
  const migration = (db: Database): void => {
    // This text lets the rows arrive in any order. Their foreign keys are checked at the end.
    db.run("PRAGMA foreign_keys = OFF");
    // SQLite's own error names neither the file nor the cause.
    accessSync(path, constants.R_OK);
    let source: DatabaseSync | undefined;
    let object: string | null = null;
    try {
      source = new (loadSqlite().DatabaseSync)(path, { readOnly: true, readBigInts: true });
      source.exec("BEGIN");
      const objects = source.prepare(OBJECTS).all();
      if (objects.length === 0) {
        MIGRATION_LOGGERS.get(db)?.warn({ path }, `${path} has no tables, so nothing is imported`);
      }
      for (const { name, type, sql, wr } of objects) {
        object = `${String(type)} ${String(name)}`;
        checkDefinition(String(name), String(sql), options.rejectTimeZones ?? false);
        db.run(String(sql));
        const module = /^CREATE VIRTUAL\b.*?\bUSING\s+(\w+)/isu
          .exec(wordsOf(String(sql)))?.[1]
          ?.toLowerCase();
        if (module === "fts5") {
          copySettings(source, db, String(name));
        }
        if (type === "table" && !WITHOUT_ROWS.test(module ?? "")) {
          const language =
            module === "fts4" ? /\blanguageid\s*=\W*(\w+)/iu.exec(String(sql)) : null;
          copyRows(source, db, String(name), wr === 0n, language?.[1]);
        }
      }
      object = null;
      if (db.get("SELECT 1 FROM sqlite_schema WHERE name = 'sqlite_sequence'") !== undefined) {
        db.run("DELETE FROM sqlite_sequence");
        copyRows(source, db, "sqlite_sequence", false);
      }
    } catch (error) {
      throw importError(error, path, object);
    } finally {
      source?.close();
    }
  };
  PATHS.set(migration, path);
  return migration;
}

/** The size of the file that a migration imports, or 0. */
export function importedBytes(migration: string | object): number {
  const path = PATHS.get(migration as object);
  return path !== undefined && existsSync(path) ? statSync(path).size : 0;
}

function checkDefinition(name: string, sql: string, rejectTimeZones: boolean): void {
  if (/^CREATE VIRTUAL\b.*\bcontent\s*=\s*(?:''|"")/isu.test(sql)) {
    throw new Error(`${name} is a contentless full-text table, which cannot be copied`);
  }
  const problem = rejectTimeZones ? timeZoneProblem(name, sql) : null;
  if (problem !== null) {
    throw new Error(`${problem}; remove the modifier from the file`);
  }
}

function importError(cause: unknown, path: string, object: string | null): Error {
  const { errcode, message } = cause as Error & { readonly errcode?: number };
  if (cause instanceof Rejection) {
    // Clients receive this message, so it omits the path.
    return new Rejection(cause.code, `${message} (importing ${object ?? "a file"})`, { cause });
  }
  const what = object === null ? path : `${object} of ${path}`;
  let remedy = "";
  if (DAMAGED.has(errcode)) {
    remedy = "; the file is truncated, damaged or not a SQLite database, so copy it again";
  } else if (message.startsWith('no such column: "')) {
    remedy = "; recreate it in the file with strings in single quotes";
  }
  return new Error(`${message} (importing ${what})${remedy}`, { cause });
}

function copySettings(source: DatabaseSync, db: Database, table: string): void {
  const settings = source.prepare(
    `SELECT k, v FROM ${quote(`${table}_config`)} WHERE k <> 'version'`,
  );
  for (const { k, v } of settings.all()) {
    db.run(`INSERT INTO ${quote(table)} (${quote(table)}, rank) VALUES (?, ?)`, k, v);
  }
}

function copyRows(
  source: DatabaseSync,
  db: Database,
  table: string,
  hasRowid: boolean,
  hiddenColumn: string | null = null,
): void {
  const stored = source
    .prepare("SELECT name FROM pragma_table_xinfo(?) WHERE hidden = 0 OR name = ?")
    .all(table, hiddenColumn);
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
  let size = 0;
  let hasReplacement = false;
  for (const row of select.iterate()) {
    const values = Object.values(row);
    hasReplacement ||= values.some(
      (value) => typeof value === "string" && value.includes("\uFFFD"),
    );
    batch.push(values);
    for (const value of values) {
      size +=
        1 +
        (typeof value === "string" || value instanceof Uint8Array ? value.length / VALUE_BYTES : 0);
    }
    if (size >= BATCH_VALUES) {
      size = 0;
      insert();
    }
  }
  if (batch.length > 0) {
    insert();
  }
  if (source.prepare("SELECT char(0) AS text").get()?.["text"] === "") {
    columns.forEach((column) => checkNul(source, quote(table), column));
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

/** Node 24.11 reads text only up to a NUL character. The names must be quoted. */
function checkNul(source: DatabaseSync, table: string, column: string): void {
  const sql = `SELECT 1 FROM ${table} WHERE typeof(${column}) = 'text' AND instr(${column}, char(0))`;
  if (source.prepare(sql).get() !== undefined) {
    throw new Error(`${table}.${column} has text with a NUL character; import it with Node 26`);
  }
}

/** Integers are read as bigints, so a number is a real. A whole one would be bound as an integer. */
function placeholderOf(value: SQLOutputValue): string {
  return Number.isInteger(value) ? "?+0.0" : "?";
}
