import type { DatabaseSync } from "node:sqlite";
import { messageOf } from "@dt/codec/internal";
import { CONSTRAINT, Rejection } from "../errors.ts";
import { keywordsOf, withoutComments } from "./sql-rules.ts";
import { quote } from "./tables.ts";

const TIME_ZONE =
  /\b(?:date|time|datetime|julianday|unixepoch|strftime)\s*\((?:[^()]|\([^()]*\))*,\s*'(?:localtime|utc)'/iu;
const OBJECTS = "SELECT type, name, tbl_name AS target, sql FROM sqlite_schema WHERE sql NOT NULL";

type SchemaObject = Record<"type" | "name" | "target" | "sql", string>;

/**
 * Throws DT_SERVICE_CONSTRAINT if `after` has an object that SQLite accepts, but that fails the calls which use it. An object that
 * has that fault in `before` too blocks no migration.
 */
export function checkAddedObjects(before: DatabaseSync, after: DatabaseSync): void {
  const problems = [...problemsOf(after)];
  const known = problems.length === 0 ? [] : [...problemsOf(before)];
  const added = problems.filter((each) => !known.includes(each));
  if (added.length > 0) {
    const remedy = "Correct the definition, or add a migration that recreates the object";
    throw new Rejection(CONSTRAINT, `${added.join("; ")}. ${remedy}`);
  }
}

function* problemsOf(db: DatabaseSync): Generator<string> {
  for (const object of db.prepare(OBJECTS).all() as SchemaObject[]) {
    const { type, name, sql } = object;
    // Reads may use the time zone.
    if (type !== "view" && TIME_ZONE.test(withoutComments(sql))) {
      yield `the ${type} ${name} uses the modifier localtime or utc, which fails each write that evaluates it`;
    }
    const text = type === "trigger" || type === "view" ? doubleQuotedString(db, object) : null;
    if (text !== null) {
      yield `the ${type} ${name} fails each call that uses it, because ${text} is not a column, and a string needs single quotes`;
    }
  }
}

/** Compiles a statement that uses the object. SQLite reports only the first error, which may belong to another trigger or view. */
function doubleQuotedString(db: DatabaseSync, { target, sql }: SchemaObject): string | null {
  const table = quote(target);
  const event = /\b(?:INSERT|UPDATE|DELETE)\b/iu.exec(keywordsOf(sql))?.[0].toUpperCase();
  try {
    const columns = db.prepare("SELECT name FROM pragma_table_info(?)").all(target);
    const statements: Record<string, string> = {
      INSERT: `INSERT INTO ${table} DEFAULT VALUES`,
      UPDATE: `UPDATE ${table} SET ${columns.map(({ name }) => `${quote(String(name))} = 0`).join()}`,
      DELETE: `DELETE FROM ${table}`,
    };
    db.prepare(statements[event ?? ""] ?? `SELECT * FROM ${table}`);
    return null;
  } catch (error) {
    const text = /no such column: "(.*)"/su.exec(messageOf(error))?.[1];
    return text !== undefined && sql.includes(quote(text)) ? quote(text) : null;
  }
}
