// Hot path: per write. Bench: apps/bench service.
import { join } from "node:path";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import type { StateStore, StoreRecord, StoreRecords } from "@dt/raft";
import { ServiceError, Status } from "@dt/rpc";
import { CONSTRAINT, Rejection, UNAVAILABLE } from "../errors.ts";
import type { Backend, Migration, Storage, WriteStart } from "../replica/backend.ts";
import { EntryKind } from "../replica/entries.ts";
import type { Progress } from "../replica/progress.ts";
import { Connection } from "./connection.ts";
import type { Database } from "./database.ts";
import { EffectParts } from "./effect-parts.ts";
import type { Recording, Step } from "./recording.ts";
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

const FIND_ORPHAN = 'SELECT "table" AS child, parent FROM pragma_foreign_key_check LIMIT 1';

const STATEMENTS = {
  begin: "BEGIN IMMEDIATE",
  commit: "COMMIT",
  rollback: "ROLLBACK",
  savepoint: "SAVEPOINT call",
  release: "RELEASE call",
  undo: "ROLLBACK TO call",
  // The last inserted rowid and the count of changes belong to the connection, so a restart would change them.
  resetRowid: "REPLACE INTO _dt_rowid VALUES (0)",
  put: "REPLACE INTO _dt_raft VALUES (?, ?)",
  remove: "DELETE FROM _dt_raft WHERE key = ?",
  save: "REPLACE INTO _dt_service VALUES ('progress', ?)",
};

/** Keeps the state in a SQLite file. A batch of entries is one transaction, and each run of a method is a savepoint in it. */
export class SqliteBackend implements Backend {
  readonly state: Database;
  readonly canSave = true;
  readonly remedy: string;
  readonly parts: EffectParts;
  readonly path: string;
  readonly #writer: Connection;
  /** Sees only committed batches, and cannot write. */
  readonly #reader: Connection;
  readonly #functions: ReplicatedFunctions;
  readonly #sql: Readonly<Record<keyof typeof STATEMENTS, StatementSync>>;
  #isRestoring = false;
  /** The open transaction may have changed the schema. */
  #hasMigrated = false;
  #hasForeignKeys = true;

  constructor(directory: string) {
    this.path = join(directory, "state.db");
    removeCopies(this.path);
    this.#writer = new Connection(this.path, false);
    const { db } = this.#writer;
    try {
      this.#functions = new ReplicatedFunctions(db);
      this.#writer.random = this.#functions;
      db.exec(SETUP);
      this.#functions.readSchema();
      addRowidGuards(db);
      // `run` returns the last rowid, which an input can make too large for a number.
      const prepared = Object.entries(STATEMENTS).map(
        ([name, sql]) => [name, db.prepare(sql)] as const,
      );
      prepared.forEach(([, statement]) => statement.setReadBigInts(true));
      this.#sql = Object.fromEntries(prepared) as never;
      this.#reader = new Connection(this.path, true);
    } catch (error) {
      db.close();
      throw error;
    }
    this.state = this.#writer.database;
    this.parts = new EffectParts(db);
    this.remedy = `If another replica is right, stop this node and delete ${directory}, which the next start rebuilds`;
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
        this.#rollBack();
        progress.load(progressOf(db));
      },
      sync: () => db.exec(`PRAGMA synchronous = FULL; ${SYNC}; PRAGMA synchronous = NORMAL`),
    };
    return {
      appliesAsync: true,
      // It may have to start its transaction again, without foreign keys.
      isolatedBizType: EntryKind.migration,
      store,
      streamSnapshot: () => streamDatabase(this.path),
      restoreSnapshot: async (chunks) => {
        this.#isRestoring = true;
        dropRowidGuards(db);
        await restoreDatabase(this.path, chunks, (received) => {
          received.exec("BEGIN; DELETE FROM _dt_raft");
          const put = received.prepare(STATEMENTS.put);
          recordsOf(db).forEach((record) => put.run(...record));
          received.exec("COMMIT");
        });
        progress.load(progressOf(db));
        addRowidGuards(db);
        this.#readSchema();
        this.#isRestoring = false;
      },
    };
  }

  tryOut(work: () => void, foreignKeys: boolean): boolean {
    if (this.#writer.db.isTransaction || this.#isRestoring) {
      return false;
    }
    try {
      this.#setForeignKeys(foreignKeys);
      this.#sql.begin.run();
      work();
    } finally {
      this.#rollBack();
    }
    return true;
  }

  /** Within `tryOut`: the next write adds its changing statements to `recording`. */
  record(recording: Recording): void {
    this.#writer.recording = recording;
  }

  /** Runs logged statements. They need no savepoint, because an error stops the replica or repeats the batch. */
  replay(
    start: WriteStart,
    texts: readonly string[],
    steps: readonly Step[],
    isMigration: boolean,
    onDifference: (what: string, cause?: unknown) => void,
  ): void {
    const writer = this.#writer;
    if (steps.length === 0) {
      return;
    }
    this.#start(start, isMigration);
    writer.access = isMigration ? "replayed migration" : null;
    for (const step of steps) {
      writer.replay(texts[step[0]] as string, step, onDifference);
    }
    writer.access = null;
    if (isMigration) {
      addRowidGuards(writer.db);
    }
  }

  suspendForeignKeys(): void {
    // The pragma has no effect inside a transaction.
    this.#sql.rollback.run();
    this.#setForeignKeys(false);
    this.#sql.begin.run();
  }

  beginWrite(start: WriteStart, isMigration: boolean): void {
    const writer = this.#writer;
    this.#sql.savepoint.run();
    this.#start(start, isMigration);
    writer.isOldEntry = typeof start.seed === "number";
    const migration = writer.isOldEntry ? "old migration" : "migration";
    writer.access = isMigration ? migration : "write";
  }

  migrate(migrations: Iterable<Migration>): void {
    const writer = this.#writer;
    const { isOldEntry } = writer;
    // A schema that already has such an index could not be read without the permission.
    const restricts = isOldEntry && !this.#functions.isIndexed;
    try {
      if (restricts) {
        this.#functions.allowInIndexes(false);
      }
      for (const migration of migrations) {
        if (typeof migration === "string") {
          writer.script(migration);
        } else {
          migration(this.state as never);
        }
      }
    } finally {
      if (restricts) {
        this.#functions.allowInIndexes(true);
      }
    }
    this.#functions.checkMigration();
    const orphan = this.#hasForeignKeys ? undefined : writer.db.prepare(FIND_ORPHAN).get();
    if (orphan !== undefined) {
      const { child, parent } = orphan;
      const message = `FOREIGN KEY constraint failed: a row of ${String(child)} has no parent in ${String(parent)}`;
      throw new Rejection(CONSTRAINT, message);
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
    } else if (access !== "write") {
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
    this.#afterTransaction();
  }

  #rollBack(): void {
    const writer = this.#writer;
    writer.access = null;
    writer.recording = null;
    if (writer.db.isTransaction) {
      this.#sql.rollback.run();
    }
    this.#afterTransaction();
  }

  #afterTransaction(): void {
    this.#setForeignKeys(true);
    if (this.#hasMigrated) {
      this.#hasMigrated = false;
      this.#readSchema();
    }
  }

  #start(start: WriteStart, isMigration: boolean): void {
    const writer = this.#writer;
    this.#sql.resetRowid.run();
    if (isMigration) {
      writer.forgetStatements();
      this.#hasMigrated = true;
      dropRowidGuards(writer.db);
    }
    this.#functions.reset(start);
    writer.fault = null;
    writer.checksum = 0;
  }

  #readSchema(): void {
    this.#functions.readSchema();
    this.#writer.forgetStatements();
    this.#reader.forgetStatements();
    // A connection learns of a new schema only when a statement runs.
    this.#reader.db.exec("SELECT count(*) FROM sqlite_schema");
  }

  #setForeignKeys(isOn: boolean): void {
    if (this.#hasForeignKeys !== isOn) {
      this.#writer.db.exec(`PRAGMA foreign_keys = ${isOn}`);
      this.#hasForeignKeys = isOn;
    }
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
