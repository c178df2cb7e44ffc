import { randomUUID } from "node:crypto";
import { dirname, join } from "node:path";
import { defineService } from "@dt/service";
import * as z from "zod";

export const LEDGER_GROUP = 100;

const MIGRATIONS = [
  "CREATE TABLE entries (position INTEGER PRIMARY KEY, id INTEGER NOT NULL)",
  "ALTER TABLE entries ADD COLUMN note TEXT",
];

/** Version 2 adds a column, and fills it with a value that only the leader knows. */
export function ledgerOf(version: number) {
  return defineService({
    name: "ledger",
    groupId: LEDGER_GROUP,
    database: "sqlite",
    migrations: MIGRATIONS.slice(0, version),
    methods: ({ write, read }) => ({
      append: write(z.int(), (db, id) => {
        const { lastInsertRowid } =
          version === 1
            ? db.run`INSERT INTO entries (id) VALUES (${id})`
            : db.run`INSERT INTO entries (id, note) VALUES (${id}, ${randomUUID()})`;
        return Number(lastInsertRowid);
      }),
      count: read((db) => Number(db.get`SELECT count(*) AS n FROM entries`?.["n"])),
      entries: read(
        (db) =>
          db.all<{
            position: number;
            id: number;
            note?: string | null;
          }>`SELECT * FROM entries ORDER BY position`,
      ),
    }),
  });
}

/** The file with the version that a node runs from its next start on. Without it, the version is 1. */
export function versionFile(configFile: string): string {
  return join(dirname(configFile), "ledger-version");
}
