import { randomUUID } from "node:crypto";
import * as z from "zod";
import { type Database, defineService, type StateBuilders } from "../src/index.ts";
import { loggingInputs } from "./cluster.kit.ts";

export const TABLE = "CREATE TABLE notes (id INTEGER PRIMARY KEY, text TEXT) STRICT";
export const COLUMN = "ALTER TABLE notes ADD token TEXT";
/** Fails as soon as two notes have one text. */
export const FAILING = "CREATE UNIQUE INDEX texts ON notes (text)";
export const CORRECTED = `UPDATE notes SET text = 'note ' || id; ${FAILING}`;

type Add = (db: Database, id: number) => number;
export const addSame: Add = (db, id) =>
  db.run`INSERT INTO notes (id, text) VALUES (${id}, 'note')`.changes;
export const addUnique: Add = (db, id) =>
  db.run`INSERT INTO notes (id, text) VALUES (${id}, ${`note ${id}`})`.changes;
/** Needs `COLUMN`. */
export const addWithToken: Add = (db, id) =>
  db.run`INSERT INTO notes (id, text, token) VALUES (${id}, ${`note ${id}`}, ${randomUUID()})`
    .changes;

/** One version of a service of notes, whose log has effects or inputs. */
export function notes(log: "effects" | "inputs", migrations: readonly string[], add: Add) {
  const hasToken = migrations.includes(COLUMN);
  const methods = ({ write, read }: StateBuilders<Database>) => ({
    add: write(z.int(), add),
    count: read((db) => db.get<{ count: number }>`SELECT count(*) AS count FROM notes`?.count),
    tokens: read((db) =>
      hasToken && log === "effects"
        ? db.get`SELECT count(token) AS count FROM notes`?.["count"]
        : null,
    ),
    schema: read((db) =>
      db.all<{ sql: string }>`SELECT sql FROM sqlite_schema WHERE tbl_name = 'notes'`
        .map(({ sql }) => sql)
        .join(),
    ),
  });
  const service = defineService({ name: "notes", database: "sqlite", migrations, methods });
  return log === "effects" ? service : loggingInputs(service);
}
