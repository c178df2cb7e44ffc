import type { DatabaseSync } from "node:sqlite";
import { messageOf } from "@dt/codec/internal";
import { keywordsOf } from "./sql-rules.ts";
import { quote } from "./tables.ts";

const TIME_ZONE =
  /\b(?:date|time|datetime|julianday|unixepoch|strftime)\s*\((?:[^()]|\([^()]*\))*,\s*'(?:localtime|utc)'/iu;
const OBJECTS = "SELECT type, name, tbl_name AS target, sql FROM sqlite_schema WHERE sql NOT NULL";

type SchemaObject = Record<"type" | "name" | "target" | "sql", string>;

/** Describes the objects that SQLite accepts, but that fail the calls which use them. */
export function* schemaWarnings(db: DatabaseSync): Generator<string> {
  for (const object of db.prepare(OBJECTS).all() as SchemaObject[]) {
    const { type, name, sql } = object;
    const remedy = `add a migration that recreates ${name}`;
    const problem = timeZoneProblem(name, sql);
    if (problem !== null) {
      yield `${problem}; ${remedy} without the modifier`;
    }
    const text = type === "trigger" || type === "view" ? doubleQuotedString(db, object) : null;
    if (text !== null) {
      yield `the ${type} ${name} fails each call that uses it, because ${text} is not a column; ${remedy} with strings in single quotes`;
    }
  }
}

export function timeZoneProblem(name: string, sql: string): string | null {
  // Reads may use the time zone.
  return !sql.startsWith("CREATE VIEW") && TIME_ZONE.test(sql)
    ? `${name} uses the modifier localtime or utc, which fails each write that evaluates it`
    : null;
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
