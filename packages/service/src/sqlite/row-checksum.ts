// Hot path: per write, while the members run different versions of SQLite. Bench: apps/bench service.
import type { DatabaseSync, Session, SQLOutputValue, StatementSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import { quote, tablesOf } from "./tables.ts";

const TRIGGERS = "SELECT name FROM temp.sqlite_schema WHERE name GLOB '_dt_sum_*'";
const STORED_COLUMNS = "SELECT name FROM pragma_table_xinfo(?) WHERE hidden <> 2";
const SHADOWS = "SELECT name FROM pragma_table_list WHERE type = 'shadow' ORDER BY name";

/** Computes a checksum of the rows that one write changes, with the values that this version of SQLite gives them. */
export class RowChecksum {
  readonly #db: DatabaseSync;
  readonly #triggers: StatementSync;
  /** A rollback may have added or removed them. */
  #mayHaveTriggers = false;
  /** The tables that store virtual tables can have no triggers. */
  #shadows: string[] = [];
  #sessions: Session[] = [];
  #row = 0;
  #sum = 0;

  constructor(db: DatabaseSync) {
    this.#db = db;
    this.#triggers = db.prepare(TRIGGERS);
    db.function("_dt_sum", { useBigIntArguments: true }, (type, value) => this.#add(type, value));
    // SQLite may visit the rows in another order.
    db.function("_dt_sum_row", () => {
      this.#sum = (this.#sum + this.#row) >>> 0;
      return (this.#row = 0);
    });
  }

  /** Call it before each write. The triggers exist only for the entries that need them, and then on every replica. */
  start(isNeeded: boolean): void {
    if (!isNeeded && !this.#mayHaveTriggers) {
      return;
    }
    this.#closeSessions();
    this.#mayHaveTriggers = true;
    if (isNeeded !== (this.#triggers.get() !== undefined)) {
      this.#setTriggers(isNeeded);
    }
    this.#row = this.#sum = 0;
    if (isNeeded) {
      this.#sessions = this.#shadows.map((table) => this.#db.createSession({ table }));
    }
  }

  /** The checksum since `start`. */
  end(): number {
    const sum = this.#sessions.reduce((all, each) => crc32(each.changeset(), all), this.#sum);
    this.#closeSessions();
    return sum;
  }

  afterTransaction(): void {
    if (this.#mayHaveTriggers) {
      this.#closeSessions();
      this.#mayHaveTriggers = this.#triggers.get() !== undefined;
    }
  }

  #add(type: SQLOutputValue, value: SQLOutputValue): null {
    const data = value instanceof Uint8Array ? value : String(value);
    this.#row = crc32(data, crc32(`${String(type)} ${data.length}`, this.#row));
    return null;
  }

  #closeSessions(): void {
    this.#sessions.splice(0).forEach((session) => session.close());
  }

  #setTriggers(areNeeded: boolean): void {
    const db = this.#db;
    if (!areNeeded) {
      this.#triggers.all().forEach(({ name }) => db.exec(`DROP TRIGGER temp.${String(name)}`));
      return;
    }
    this.#shadows = db
      .prepare(SHADOWS)
      .all()
      .map(({ name }) => String(name));
    for (const [at, { name, hasRowid }] of tablesOf(db).entries()) {
      const columns = db.prepare(STORED_COLUMNS).all(name);
      const names = [
        ...columns.map((each) => quote(String(each["name"]))),
        ...(hasRowid ? ["_rowid_"] : []),
      ];
      // Versions of Node differ in how they read invalid text.
      const add = (value: string): string =>
        `SELECT _dt_sum('${at}' || typeof(${value}), iif(typeof(${value}) = 'text', CAST(${value} AS BLOB), ${value}));`;
      for (const [event, row] of Object.entries({ INSERT: "new", UPDATE: "new", DELETE: "old" })) {
        const body = names.map((column) => add(`${row}.${column}`)).join("");
        db.exec(
          `CREATE TEMP TRIGGER _dt_sum_${event}_${at} AFTER ${event} ON main.${quote(name)} BEGIN ${body} SELECT _dt_sum_row(); END`,
        );
      }
    }
  }
}
