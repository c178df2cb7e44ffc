// The thread that database-export.ts starts. It removes what an export must not show from `copy`, and writes the rest to `target`.
import { DatabaseSync } from "node:sqlite";
import { workerData } from "node:worker_threads";
import { moduleOf } from "../sqlite/sql-rules.ts";
import { quote } from "../sqlite/tables.ts";

const { copy, target } = workerData as { readonly copy: string; readonly target: string };
const db = new DatabaseSync(copy);
try {
  db.exec("PRAGMA synchronous = OFF; PRAGMA journal_mode = OFF");
  const tables = db.prepare("SELECT name, sql FROM sqlite_schema WHERE type = 'table'").all();
  for (const { name, sql } of tables) {
    const table = quote(String(name));
    if (String(name).startsWith("_dt_")) {
      db.exec(`DROP TABLE ${table}`);
    } else if (name === "sqlite_stat4") {
      // Its samples are copies of rows.
      db.exec(`DELETE FROM ${table}`);
    } else if (/^fts[345]$/u.test(moduleOf(String(sql)) ?? "")) {
      // A full-text index keeps the words of deleted rows until its segments are merged.
      db.exec(`INSERT INTO ${table} (${table}) VALUES ('optimize')`);
    }
  }
  // Unlike a plain VACUUM, this keeps the rowids.
  db.prepare("VACUUM INTO ?").run(target);
} finally {
  db.close();
}
