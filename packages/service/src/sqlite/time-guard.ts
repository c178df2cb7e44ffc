import type { DatabaseSync, SQLOutputValue, StatementSync } from "node:sqlite";
import { loadSqlite } from "./connection.ts";
import { foldName, quote } from "./tables.ts";

const DEFINITIONS = `SELECT sql FROM sqlite_schema
  WHERE tbl_name = ? AND type IN ('table', 'index') AND sql NOT NULL ORDER BY type DESC`;

/**
 * Keeps the current time out of indexes and generated columns. Only SQLite's own date functions know whether they run for one of
 * those. So once a write has read the clock, its rows are also inserted into an empty database that has these functions.
 */
export class TimeGuard {
  readonly #db: DatabaseSync;
  readonly #findTrigger: StatementSync;
  readonly #row: SQLOutputValue[] = [];
  #plain: DatabaseSync | null = null;
  /** `values` are calls that pass a row named `new` one column at a time, because a function has fewer arguments than a table. */
  #tables: {
    name: string;
    values: string[];
    changed: string;
    insert: StatementSync;
    clear: StatementSync;
  }[] = [];

  /** `hasChanged` is false for an update that affects no index and no generated column. */
  constructor(db: DatabaseSync, needsCheck: (hasChanged: boolean) => boolean) {
    this.#db = db;
    this.#findTrigger = db.prepare("SELECT 1 FROM temp.sqlite_schema WHERE name GLOB '_dt_time_*'");
    db.function("_dt_timed", (changed) => Number(needsCheck(changed === 1)));
    db.function("_dt_value", { useBigIntArguments: true }, (at, value) => {
      this.#row.length = Number(at);
      return this.#row.push(value);
    });
    db.function("_dt_check", (table) => this.#check(Number(table)));
  }

  /** Names the tables in which an index or a generated column uses a date function. */
  watch(names: readonly string[]): void {
    this.#plain?.close();
    this.#plain = null;
    this.#tables = names.map((name) => {
      const plain = (this.#plain ??= new (loadSqlite().DatabaseSync)(":memory:", {
        readBigInts: true,
      }));
      plain.exec("PRAGMA foreign_keys = OFF; PRAGMA ignore_check_constraints = ON");
      this.#db
        .prepare(DEFINITIONS)
        .all(name)
        .forEach(({ sql }) => plain.exec(String(sql)));
      const columns = plain.prepare("SELECT name FROM pragma_table_info(?)").all(name);
      return {
        name: quote(name),
        values: columns.map((each, at) => `_dt_value(${at}, new.${quote(String(each["name"]))})`),
        changed: changeCondition(plain, name),
        insert: plain.prepare(
          `INSERT INTO ${quote(name)} VALUES (${columns.map(() => "?").join()})`,
        ),
        clear: plain.prepare(`DELETE FROM ${quote(name)}`),
      };
    });
  }

  /** Triggers change query plans, so they exist only for the entries that need them. A rollback may have added or removed them. */
  setTriggers(areNeeded: boolean): void {
    if (this.#tables.length === 0 || areNeeded === (this.#findTrigger.get() !== undefined)) {
      return;
    }
    for (const [at, { name, values, changed }] of this.#tables.entries()) {
      for (const event of ["INSERT", "UPDATE"]) {
        const trigger = `TRIGGER temp._dt_time_${event}_${at}`;
        const body = `WHEN _dt_timed(${event === "UPDATE" ? changed : 1}) BEGIN SELECT ${values.join()}; SELECT _dt_check(${at}); END`;
        this.#db.exec(
          areNeeded
            ? `CREATE ${trigger} AFTER ${event} ON main.${name} ${body}`
            : `DROP ${trigger}`,
        );
      }
    }
  }

  /** For a migration, which runs without the triggers. */
  checkAllRows(): void {
    for (const [at, { name, values }] of this.#tables.entries()) {
      this.#db.exec(`SELECT ${values.join()}, _dt_check(${at}) FROM ${name} AS new`);
    }
  }

  #check(at: number): null {
    const table = this.#tables[at];
    try {
      table?.insert.run(...this.#row);
    } catch (cause) {
      throw new Error(`${(cause as Error).message}; pass CURRENT_TIMESTAMP instead of 'now'`, {
        cause,
      });
    }
    table?.clear.run();
    return null;
  }
}

/** SQL that is 1 if an update may have changed the input of an index or a generated column. */
function changeCondition(db: DatabaseSync, table: string): string {
  const [, ...indexes] = db.prepare(DEFINITIONS).all(table);
  const text = foldName(indexes.map(({ sql }) => String(sql)).join());
  const columns = db.prepare("SELECT name, hidden FROM pragma_table_xinfo(?)").all(table);
  const used = columns
    .map(({ name }) => foldName(String(name)))
    .filter((name) => /\W/u.test(name) || text.includes(name));
  const [before, after] = ["old", "new"].map((row) =>
    used.map((name) => `${row}.${quote(name)} COLLATE BINARY`).join(),
  );
  const isUnknown =
    used.length === 0 || /rowid|\boid\b/u.test(text) || columns.some(({ hidden }) => hidden !== 0n);
  return isUnknown ? "1" : `(${before}) IS NOT (${after})`;
}
