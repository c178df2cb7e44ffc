import { DatabaseSync, type StatementSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import type { AsyncStateMachine, EntryCursor, StateStore } from "@dt/raft";

export const ROW_BYTES = 4000;
const CHUNK_ROWS = 16;

/** Keeps the records of a group in the table `raft`. */
export function sqliteStore(db: DatabaseSync): StateStore {
  db.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
    CREATE TABLE IF NOT EXISTS raft (key TEXT PRIMARY KEY, value BLOB)`);
  const put = db.prepare("REPLACE INTO raft VALUES (?, ?)");
  const remove = db.prepare("DELETE FROM raft WHERE key = ?");
  return {
    load: () =>
      db
        .prepare("SELECT * FROM raft")
        .all()
        .map(({ key, value }) => [key as string, value as Uint8Array] as const),
    begin: () => db.exec("BEGIN"),
    commit: (records) => {
      records.forEach((value, key) => (value === null ? remove.run(key) : put.run(key, value)));
      db.exec("COMMIT");
    },
    sync: () =>
      db.exec(`PRAGMA synchronous = FULL; REPLACE INTO raft SELECT * FROM raft LIMIT 1;
        PRAGMA synchronous = NORMAL`),
  };
}

/** Appends each entry to a table as one row of `ROW_BYTES`. */
export class SqliteRows implements AsyncStateMachine<null> {
  readonly appliesAsync = true;
  readonly store: StateStore;
  restores = 0;
  readonly #path: string;
  readonly #db: DatabaseSync;
  readonly #insert: StatementSync;

  constructor(path: string) {
    const db = new DatabaseSync(path);
    this.store = sqliteStore(db);
    db.exec("CREATE TABLE IF NOT EXISTS items (value BLOB)");
    this.#path = path;
    this.#db = db;
    this.#insert = db.prepare("INSERT INTO items VALUES (?)");
  }

  applyBatch(entries: EntryCursor, results: null[]): void {
    while (entries.next()) {
      this.#insert.run(entries.buf.subarray(entries.start, entries.end));
      results.push(null);
    }
  }

  *streamSnapshot(): Generator<Buffer> {
    using view = new DatabaseSync(this.#path, { readOnly: true });
    const rows: Uint8Array[] = [];
    for (const { value } of view.prepare("SELECT value FROM items ORDER BY rowid").iterate()) {
      if (rows.push(value as Uint8Array) === CHUNK_ROWS) {
        yield Buffer.concat(rows.splice(0));
      }
    }
    yield Buffer.concat(rows);
  }

  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    this.#db.exec("DELETE FROM items");
    for await (const chunk of chunks) {
      this.#db.exec("BEGIN");
      for (let at = 0; at < chunk.length; at += ROW_BYTES) {
        this.#insert.run(chunk.subarray(at, at + ROW_BYTES));
      }
      this.#db.exec("COMMIT");
    }
    this.restores++;
  }

  digest(): { bytes: number; crc: number } {
    const digest = { bytes: 0, crc: 0 };
    for (const chunk of this.streamSnapshot()) {
      digest.bytes += chunk.length;
      digest.crc = chunk.length === 0 ? digest.crc : crc32(chunk, digest.crc);
    }
    return digest;
  }
}
