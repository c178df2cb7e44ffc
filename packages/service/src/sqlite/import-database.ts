import { isUtf8 } from "node:buffer";
import { accessSync, constants, existsSync, realpathSync, statSync } from "node:fs";
import { pathToFileURL } from "node:url";
import type { DatabaseSync, SQLOutputValue } from "node:sqlite";
import { is } from "@dt/codec/internal";
import { checker, Rejection } from "../errors.ts";
import { type Connection, CONNECTIONS, loadSqlite } from "./connection.ts";
import type { Database } from "./database.ts";
import { moduleOf } from "./sql-rules.ts";
import { foldName, quote } from "./tables.ts";

/** The rows of one INSERT have about this many values. Text and blobs count as one more value per `VALUE_BYTES`. */
const BATCH_VALUES = 1000;
const VALUE_BYTES = 64;
/** These virtual tables only show other data. */
const WITHOUT_ROWS = /^(?:fts5vocab|fts4aux|fts3tokenize)$/u;
/** CORRUPT, NOTADB and IOERR_SHORT_READ. */
const DAMAGED: ReadonlySet<unknown> = new Set([11, 26, 522]);
/** CANTOPEN, READONLY_CANTINIT and READONLY_DIRECTORY. */
const NEEDS_WRITES: ReadonlySet<unknown> = new Set([14, 1288, 1544]);
/** The file of each migration that `importDatabase` has created. */
const PATHS = new WeakMap<object, string>();
/** Tables come first, including those that store a virtual table. Triggers must not run for the copied rows. */
const OBJECTS = `
  SELECT name, type, sql, rootpage, (SELECT wr FROM pragma_table_list(object.name)) AS wr FROM sqlite_schema AS object
  WHERE sql NOT NULL AND name NOT GLOB 'sqlite_*' AND name NOT GLOB '_dt_*' ORDER BY type <> 'table', type = 'table' AND NOT rootpage, rowid`;
/** The change of the schema makes a rollback and other connections reload it too. */
const RELOAD = "PRAGMA writable_schema = RESET; CREATE TABLE _dt_reload (a); DROP TABLE _dt_reload";
/** For the replay of a migration that `state: "sqlite"` logged below `EXACT_LEVEL`. A virtual table creates its shadow tables itself, and indexes its rows again. */
const OLD_OBJECTS = `
  SELECT object.name, object.type, sql, wr FROM sqlite_schema AS object LEFT JOIN pragma_table_list AS list USING (name)
  WHERE sql NOT NULL AND list.type IS NOT 'shadow' AND name NOT GLOB 'sqlite_*' AND name NOT GLOB '_dt_*'
  ORDER BY object.type <> 'table', list.type = 'virtual', object.rowid`;

/**
 * Creates a migration that copies the schema and the rows of a SQLite file, for a service with `database`. Make it the first
 * one. Every node needs the file until the migration has run, and never opens it afterwards. `simulateService` and a new cluster need it again.
 * The file may have any size. It may be in a read-only directory, with its `-wal` file if it has one. Each shard gets all rows.
 *
 * It keeps rowids, `AUTOINCREMENT` counters, indexes, views, triggers, statistics, and full-text and R-tree tables.
 * Every search gives the file's result, because full-text indexes are copied and not rebuilt.
 * It fails, and the node logs why, if the file breaks a constraint or the rules for SQL in the service reference, or has text that is not UTF-8.
 */
export function importDatabase(path: string): (db: Database) => void;
export function importDatabase(path: string, options: object = {}): (db: Database) => void {
  checker.check({ path }, { path: is.string });
  checker.checkOptions(options, {});
  const migration = (db: Database): void => {
    const connection = CONNECTIONS.get(db);
    const exact = connection?.hasExactLevel === true ? connection : null;
    // With `state: "sqlite"`, every replica ran the import itself. Its replay must rebuild the indexes, as 0.6.0 did.
    const isInput = connection?.recording === null;
    // This text lets the rows arrive in any order. Their foreign keys are checked at the end.
    db.run("PRAGMA foreign_keys = OFF");
    // SQLite's own error names neither the file nor the cause.
    accessSync(path, constants.R_OK);
    let source: DatabaseSync | undefined;
    let object: string | null = null;
    try {
      source = openSource(path);
      const objects = source.prepare(exact === null ? OLD_OBJECTS : OBJECTS).all();
      if (exact !== null) {
        checkLastPage(source, path);
      }
      if (objects.length === 0) {
        CONNECTIONS.get(db)?.logger?.warn(
          { path },
          `${path} has no tables, so nothing is imported`,
        );
      }
      for (const { name, type, sql, wr, rootpage } of objects) {
        object = `${String(type)} ${String(name)}`;
        if (exact !== null && type === "table" && rootpage === 0n) {
          declareVirtual(exact, String(name), String(sql));
        } else if (moduleOf(String(sql)) === undefined) {
          db.run(String(sql));
          if (type === "table") {
            copyRows(source, db, String(name), wr === 0n);
          }
        } else {
          rebuildVirtual(source, db, String(name), String(sql), wr === 0n);
        }
      }
      object = null;
      warnOfHeader(source, db, path);
      if (exact !== null && isInput) {
        for (const { name, sql } of objects) {
          refreshIndex(source, db, String(name), String(sql));
        }
      }
      if (exact !== null) {
        copyInternalTables(source, db);
      } else if (db.get(findTable("sqlite_sequence")) !== undefined) {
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

export function isImport(migration: object): boolean {
  return PATHS.has(migration);
}

/** The size of the file that a migration imports, or 0. */
export function importedBytes(migration: string | object): number {
  const path = PATHS.get(migration as object);
  return path !== undefined && existsSync(path) ? statSync(path).size : 0;
}

/** Starts a read transaction. In WAL mode, even a reader creates files, which a read-only directory prevents. */
function openSource(path: string): DatabaseSync {
  try {
    return startReading(path, "");
  } catch (error) {
    const real = realpathSync(path);
    // Ignoring a rollback journal would import half a transaction.
    if (
      !NEEDS_WRITES.has((error as { errcode?: number }).errcode) ||
      existsSync(`${real}-journal`)
    ) {
      throw error;
    }
    // With an exclusive lock, SQLite keeps the index of the log in memory. That VFS only pretends to lock.
    const query = existsSync(`${real}-wal`) ? "vfs=unix-none" : "immutable=1";
    return startReading(`${pathToFileURL(real).href}?${query}`, "PRAGMA locking_mode = EXCLUSIVE");
  }
}

function startReading(location: string, setup: string): DatabaseSync {
  const source = new (loadSqlite().DatabaseSync)(location, { readOnly: true, readBigInts: true });
  try {
    source.exec(`${setup}; BEGIN; SELECT count(*) FROM sqlite_schema`);
    return source;
  } catch (error) {
    source.close();
    throw error;
  }
}

/** SQLite reads the missing end of a page as zeros. */
function checkLastPage(source: DatabaseSync, path: string): void {
  const sql =
    "SELECT 1 FROM pragma_page_size, pragma_page_count WHERE :size % page_size AND :size < page_size * page_count";
  if (source.prepare(sql).get({ size: statSync(path).size }) !== undefined) {
    throw new Error("the file is truncated, so copy it again");
  }
}

function findTable(name: string): string {
  return `SELECT 1 FROM sqlite_schema WHERE name = '${name}'`;
}

/** Adds a virtual table whose shadow tables have been copied, as SQLite's `.dump` does. */
function declareVirtual(connection: Connection, name: string, sql: string): void {
  const { database } = connection;
  // This applies the rules for SQL, and rejects a name that is in use.
  database.all(`EXPLAIN ${sql}`);
  const [table, text] = [name, sql].map((each) => `'${each.replaceAll("'", "''")}'`);
  connection.runPrivileged(
    `INSERT INTO sqlite_schema VALUES ('table', ${table}, ${table}, 0, ${text}); ${RELOAD}`,
  );
  // These fail if the module or the tokenizer is missing.
  database.all(
    moduleOf(sql) === "fts5"
      ? `SELECT 1 FROM ${quote(name)} ('a') LIMIT 1`
      : `PRAGMA table_info(${table})`,
  );
}

/** Only for the replay of an import in a log of inputs. */
function refreshIndex(source: DatabaseSync, db: Database, name: string, sql: string): void {
  const module = moduleOf(sql) ?? "";
  if (!/^fts[345]$/u.test(module) || /\bcontent\s*=\s*(?:''|""|[,)])/iu.test(sql)) {
    return;
  }
  if (/\bcontent\s*=/iu.test(sql)) {
    if (module === "fts5") {
      // Its rebuild command cannot read a virtual table.
      db.run(`INSERT INTO ${quote(name)} (${quote(name)}) VALUES ('delete-all')`);
      copyRows(source, db, name, true);
      return;
    }
  }
  db.run(`INSERT INTO ${quote(name)} (${quote(name)}) VALUES ('rebuild')`);
}

function warnOfHeader(source: DatabaseSync, db: Database, path: string): void {
  for (const pragma of ["user_version", "application_id"]) {
    const value = Number(source.prepare(`PRAGMA ${pragma}`).get()?.[pragma]);
    if (value !== 0) {
      CONNECTIONS.get(db)?.logger?.warn(
        { path },
        `the import omits ${pragma} = ${value}, so an export has 0`,
      );
    }
  }
}

function rebuildVirtual(
  source: DatabaseSync,
  db: Database,
  name: string,
  sql: string,
  hasRowid: boolean,
): void {
  if (/\bcontent\s*=\s*(?:''|"")/iu.test(sql)) {
    throw new Error(
      `${name} is a contentless full-text table, which cannot be copied below feature level 6`,
    );
  }
  db.run(sql);
  const module = moduleOf(sql);
  if (module === "fts5") {
    copySettings(source, db, name);
  }
  if (!WITHOUT_ROWS.test(module ?? "")) {
    const language = module === "fts4" ? /\blanguageid\s*=\W*(\w+)/iu.exec(sql) : null;
    copyRows(source, db, name, hasRowid, language?.[1]);
  }
}

/** Copies the counters and the statistics. Those of earlier migrations stay. */
function copyInternalTables(source: DatabaseSync, db: Database): void {
  const counters = findTable("sqlite_sequence");
  if (source.prepare(counters).get() !== undefined && db.get(counters) !== undefined) {
    for (const { name } of source
      .prepare("SELECT name FROM sqlite_schema WHERE type = 'table'")
      .all()) {
      db.run("DELETE FROM sqlite_sequence WHERE name = ?", name);
    }
    copyRows(source, db, "sqlite_sequence", false);
  }
  if (source.prepare(findTable("sqlite_stat1")).get() !== undefined) {
    // This only creates the table.
    db.run("ANALYZE sqlite_schema");
    copyRows(source, db, "sqlite_stat1", false);
    CONNECTIONS.get(db)?.runPrivileged(RELOAD);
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
  const isExact = CONNECTIONS.get(db)?.hasExactLevel === true;
  const names = stored.map(({ name }) => String(name));
  const rowid = ["_rowid_", "rowid", "oid"].find(
    (alias) => !isExact || names.every((name) => foldName(name) !== alias),
  );
  const columns = [
    ...(hasRowid && rowid !== undefined ? [rowid] : []),
    ...names.map((name) => quote(name)),
  ];
  const select = source.prepare(`SELECT ${columns.join()} FROM ${quote(table)}`);
  select.setReturnArrays(true);
  const batch: SQLOutputValue[][] = [];
  const insert = (): void => {
    const rows = batch.splice(0);
    const tuples = rows.map(
      (row) => `(${row.map((value) => placeholderOf(value, isExact)).join()})`,
    );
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

/** Node 26.0 reads text only up to a NUL character. The names must be quoted. */
function checkNul(source: DatabaseSync, table: string, column: string): void {
  const sql = `SELECT 1 FROM ${table} WHERE typeof(${column}) = 'text' AND instr(${column}, char(0))`;
  if (source.prepare(sql).get() !== undefined) {
    throw new Error(
      `${table}.${column} has text with a NUL character; import it with the latest Node 26`,
    );
  }
}

/** Integers are read as bigints, so a number is a real. A whole one would be bound as an integer. */
function placeholderOf(value: SQLOutputValue, isExact: boolean): string {
  if (isExact && Object.is(value, -0)) {
    return "?*-1.0";
  }
  return Number.isInteger(value) ? "?+0.0" : "?";
}
