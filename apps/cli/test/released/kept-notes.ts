// A service of dt/service at feature level 6. Its migrations import a contentless index, and defer a foreign key.
import { DatabaseSync } from "node:sqlite";
import { freePorts } from "@dt/raft/testing/internal";
import { connect, defineService, importDatabase, serve } from "@dt/service";

/** Writes the file that a new data directory imports. */
export function writeNotes(dataDir: string): void {
  using db = new DatabaseSync(`${dataDir}.db`);
  db.exec(`CREATE TABLE notes (id INTEGER PRIMARY KEY); CREATE TABLE tags (note REFERENCES notes, name);
    CREATE VIRTUAL TABLE words USING fts5 (text, content = ''); INSERT INTO words (rowid, text) VALUES (7, 'plum'); ANALYZE`);
}

/** Serves a data directory, and returns the tags of the notes that a search finds. */
export async function searchNotes(dataDir: string): Promise<unknown> {
  const Notes = defineService({
    name: "notes",
    database: "sqlite",
    migrations: [
      importDatabase(`${dataDir}.db`),
      "PRAGMA defer_foreign_keys = ON; INSERT INTO tags VALUES (7, 'fruit'); INSERT INTO notes VALUES (7)",
    ],
    methods: ({ read }) => ({
      search: read((db) => db.all`SELECT name FROM words ('plum') JOIN tags ON note = words.rowid`),
    }),
  });
  const members = `127.0.0.1:${String(await freePorts(1))}`;
  await using replica = await serve(Notes, {
    members,
    dataDir,
    storage: { segmentBytes: 65_536 },
    group: { maxEntryBytes: 16_384 },
  });
  await using notes = await connect(Notes, replica.endpoint, { timeoutMs: 60_000 });
  return await notes.search();
}
