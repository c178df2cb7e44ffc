import type { DatabaseSync } from "node:sqlite";
import { CONSTRAINT, Rejection } from "../errors.ts";
import type { Change } from "./connection.ts";
import { quote } from "./tables.ts";

const FIND_ORPHAN = 'SELECT "table" AS child, parent FROM pragma_foreign_key_check LIMIT 1';
const FIND_CHILDREN = `SELECT child.name, "from" FROM sqlite_schema AS child, pragma_foreign_key_list(child.name)
  WHERE child.type = 'table' AND "table" = ? COLLATE NOCASE AND child.name <> "table" COLLATE NOCASE`;
/** A `REPLACE` deletes rows, and may be declared in the table. `rowid` can be another name of the key. */
const FIND_ACTION = `SELECT child.name FROM sqlite_schema AS child, pragma_foreign_key_list(child.name), sqlite_schema AS parent
  WHERE child.type = 'table' AND "table" = :table COLLATE NOCASE AND parent.name = :table AND parent.type = 'table' AND (
    on_delete NOT IN ('NO ACTION', 'RESTRICT') AND (:deletes OR parent.sql LIKE '%CONFLICT%REPLACE%')
    OR on_update NOT IN ('NO ACTION', 'RESTRICT') AND (:column = 'ROWID' OR :column COLLATE NOCASE IN (
      SELECT coalesce("to", name) FROM pragma_table_info(:table) WHERE pk OR "to" NOT NULL)))`;
const FIND_DEFERRED = "SELECT 1 FROM sqlite_schema WHERE type = 'table' AND sql LIKE '%DEFERRED%'";

/** The temporary tables that `checkDeferred` needs. */
export const PROBE_TABLES = `
  CREATE TEMP TABLE _dt_parent (id INTEGER PRIMARY KEY);
  CREATE TEMP TABLE _dt_child (id, parent AS (_dt_searched(id)) REFERENCES _dt_parent DEFERRABLE INITIALLY DEFERRED);
  INSERT INTO _dt_child VALUES (0)`;

/** Checks the foreign keys that SQLite does not check after each statement. Both checks throw DT_SERVICE_CONSTRAINT. */
export class ForeignKeys {
  /** The schema may have a deferred foreign key. */
  mayDefer = false;
  readonly #db: DatabaseSync;
  #searches = 0;

  constructor(db: DatabaseSync) {
    this.#db = db;
    db.function("_dt_searched", { deterministic: true, varargs: true }, () => {
      this.#searches++;
      return null;
    });
  }

  readSchema(): void {
    this.mayDefer = this.#db.prepare(FIND_DEFERRED).get() !== undefined;
  }

  /** The other tables whose rows refer to this one, directly or not. The names are those of the schema. */
  dependentsOf(table: string): string[] {
    const found = new Set([table]);
    for (const parent of found) {
      for (const { name, from } of this.#db.prepare(FIND_CHILDREN).all(parent)) {
        const find = `SELECT 1 FROM ${quote(String(name))} WHERE ${quote(String(from))} NOT NULL`;
        if (this.#db.prepare(find).get() !== undefined) {
          found.add(String(name));
        }
      }
    }
    return [...found].slice(1);
  }

  /** A table whose `ON DELETE` or `ON UPDATE` action this change may fire, or null. */
  childWithAction({ kind, table, column }: Change, replaces: boolean): string | null {
    const deletes = Number(kind === "delete" || replaces);
    const child = this.#db.prepare(FIND_ACTION).get({ table, column, deletes });
    return child === undefined ? null : String(child["name"]);
  }

  checkAllRows(hasDropped: boolean): void {
    const orphan = this.#db.prepare(FIND_ORPHAN).get();
    if (orphan !== undefined) {
      const { child, parent } = orphan;
      const message = `FOREIGN KEY constraint failed: a row of ${String(child)} has no parent in ${String(parent)}`;
      const hint =
        "; DROP TABLE turns off ON DELETE actions for its whole migration, so delete rows in a separate one";
      throw new Rejection(CONSTRAINT, hasDropped ? message + hint : message);
    }
  }

  /**
   * Throws if a commit would fail, in constant time. `node:sqlite` does not expose the count of deferred violations. But SQLite
   * searches for the children of a new parent row only while that count is not zero, and a generated column reports the search.
   */
  checkDeferred(): void {
    this.#db.exec("DELETE FROM _dt_parent");
    const before = this.#searches;
    this.#db.exec("INSERT INTO _dt_parent VALUES (0)");
    if (this.#searches !== before) {
      throw new Rejection(CONSTRAINT, "FOREIGN KEY constraint failed");
    }
  }
}
