// Hot path: per write. Bench: apps/bench service.
import { join } from "node:path";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import type { StateStore, StoreRecord, StoreRecords } from "@dt/raft";
import { ServiceError, Status } from "@dt/rpc";
import { UNAVAILABLE } from "../errors.ts";
import type { Backend, Progress, Storage } from "../replica/backend.ts";
import { Connection } from "./connection.ts";
import type { Database } from "./database.ts";
import { ReplicatedFunctions } from "./replicated-functions.ts";
import { removeCopies, restoreDatabase, streamDatabase } from "./snapshots.ts";
import { addRowidGuards, checksumTables, dropRowidGuards } from "./tables.ts";

/** `_dt_raft` has the group's records, which belong to this replica. `_dt_service` has the `Progress`, which snapshots carry. */
const SETUP = `
  PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA temp_store = MEMORY; PRAGMA journal_size_limit = 16777216;
  CREATE TABLE IF NOT EXISTS _dt_raft (key TEXT PRIMARY KEY, value BLOB) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS _dt_service (key TEXT PRIMARY KEY, value) WITHOUT ROWID;
  CREATE TEMP TABLE _dt_rowid (id INTEGER PRIMARY KEY)`;
/** One synced change also makes all earlier commits durable. */
const SYNC =
  "INSERT INTO _dt_service VALUES ('syncs', 1) ON CONFLICT DO UPDATE SET value = value + 1";

const STATEMENTS = {
  begin: "BEGIN IMMEDIATE",
  commit: "COMMIT",
  savepoint: "SAVEPOINT call",
  release: "RELEASE call",
  undo: "ROLLBACK TO call",
  // The last inserted rowid and the count of changes belong to the connection, so a restart would change them.
  resetRowid: "REPLACE INTO _dt_rowid VALUES (0)",
  put: "REPLACE INTO _dt_raft VALUES (?, ?)",
  remove: "DELETE FROM _dt_raft WHERE key = ?",
  save: "REPLACE INTO _dt_service VALUES ('progress', ?)",
};

/** Keeps the state in a SQLite file. A batch of entries is one transaction, and each entry is a savepoint in it. */
export class SqliteBackend implements Backend {
  readonly state: Database;
  readonly #path: string;
  readonly #writer: Connection;
  /** Sees only committed batches, and cannot write. */
  readonly #reader: Connection;
  readonly #functions: ReplicatedFunctions;
  readonly #sql: Readonly<Record<keyof typeof STATEMENTS, StatementSync>>;

  constructor(directory: string) {
    this.#path = join(directory, "state.db");
    removeCopies(this.#path);
    this.#writer = new Connection(this.#path, false);
    const { db } = this.#writer;
    try {
      this.#functions = new ReplicatedFunctions(db);
      db.exec(SETUP);
      addRowidGuards(db);
      // `run` returns the last rowid, which an input can make too large for a number.
      const prepared = Object.entries(STATEMENTS).map(
        ([name, sql]) => [name, db.prepare(sql)] as const,
      );
      prepared.forEach(([, statement]) => statement.setReadBigInts(true));
      this.#sql = Object.fromEntries(prepared) as never;
      this.#reader = new Connection(this.#path, true);
    } catch (error) {
      db.close();
      throw error;
    }
    this.state = this.#writer.database;
  }

  attach(progress: Progress): Storage {
    const { db } = this.#writer;
    const store: StateStore = {
      load: () => {
        progress.load(progressOf(db));
        return recordsOf(db);
      },
      begin: () => void this.#sql.begin.run(),
      commit: (records) => this.#commit(records, progress),
      rollback: () => {
        this.#writer.access = null;
        if (db.isTransaction) {
          db.exec("ROLLBACK");
        }
        progress.load(progressOf(db));
      },
      sync: () => db.exec(`PRAGMA synchronous = FULL; ${SYNC}; PRAGMA synchronous = NORMAL`),
    };
    return {
      appliesAsync: true,
      store,
      streamSnapshot: () => streamDatabase(this.#path),
      restoreSnapshot: async (chunks) => {
        dropRowidGuards(db);
        await restoreDatabase(this.#path, chunks, (received) => {
          received.exec("BEGIN; DELETE FROM _dt_raft");
          const put = received.prepare(STATEMENTS.put);
          recordsOf(db).forEach((record) => put.run(...record));
          received.exec("COMMIT");
        });
        progress.load(progressOf(db));
        addRowidGuards(db);
      },
    };
  }

  beginWrite(
    entry: { readonly index: number; readonly timestampMs: number },
    isMigration: boolean,
  ): void {
    const writer = this.#writer;
    this.#sql.savepoint.run();
    this.#sql.resetRowid.run();
    if (isMigration) {
      dropRowidGuards(writer.db);
    }
    this.#functions.reset(entry);
    writer.fault = null;
    writer.checksum = 0;
    writer.access = isMigration ? "migration" : "write";
  }

  migrate(state: unknown, migration: string | ((state: never) => void)): void {
    if (typeof migration === "string") {
      this.#writer.script(migration);
    } else {
      migration(state as never);
    }
  }

  throwIfFaulty(): void {
    const writer = this.#writer;
    if (writer.fault !== null) {
      writer.access = null;
      throw writer.fault;
    }
  }

  endWrite(failed: string | null, checksum: number): number {
    const writer = this.#writer;
    const { access } = writer;
    this.throwIfFaulty();
    writer.access = null;
    if (failed !== null) {
      this.#sql.undo.run();
    } else if (access === "migration") {
      addRowidGuards(writer.db);
    }
    this.#sql.release.run();
    return failed === null ? (checksum + writer.checksum) >>> 0 : checksum;
  }

  read<T>(method: (state: unknown) => T): T {
    const reader = this.#reader;
    reader.fault = null;
    reader.access = "read";
    try {
      return method(reader.database);
    } finally {
      reader.access = null;
      throwIfUnreadable(reader);
    }
  }

  checksum(budget: number, seed: number): number {
    return checksumTables(this.#reader.db, budget, seed);
  }

  /** An open transaction is rolled back. */
  close(): void {
    this.#reader.db[Symbol.dispose]();
    this.#writer.db[Symbol.dispose]();
  }

  #commit(records: StoreRecords, progress: Progress): void {
    const sql = this.#sql;
    for (const [key, value] of records) {
      if (value === null) {
        sql.remove.run(key);
      } else {
        sql.put.run(key, value);
      }
    }
    sql.save.run(progress.save());
    sql.commit.run();
  }
}

/** The status makes the client try again, so the fault replaces whatever the method made of it. */
function throwIfUnreadable({ fault }: Connection): void {
  if (fault !== null) {
    throw new ServiceError(Status.notReady, UNAVAILABLE, "this replica cannot read its database", {
      cause: fault,
    });
  }
}

function recordsOf(db: DatabaseSync): StoreRecord[] {
  const rows = db.prepare("SELECT key, value FROM _dt_raft").all();
  return rows.map(({ key, value }) => [key as string, value as Uint8Array]);
}

function progressOf(db: DatabaseSync): string | null {
  const row = db.prepare("SELECT value FROM _dt_service WHERE key = 'progress'").get();
  return (row?.["value"] as string | undefined) ?? null;
}
