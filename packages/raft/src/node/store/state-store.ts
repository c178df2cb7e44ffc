/** Changes to the group's records, by key. Null deletes a record. The store may keep the buffers. */
export type StoreRecords = ReadonlyMap<string, Buffer | null>;

/** A record as `StateStore.load` returns it. */
export type StoreRecord = readonly [key: string, value: Uint8Array];

/**
 * The database of a state machine whose state survives a restart. Next to that state, it holds the group's *records*: opaque
 * values with the applied index, the members, the feature level and the client sessions.
 *
 * For each batch, the group calls `begin`, then `applyBatch` one or more times, then `commit`. These calls never overlap with each
 * other, with `sync` or with `restoreSnapshot`. An error stops the group. Close the database after the group has closed.
 * If a call hangs, or is much slower than on other members, a leader transfers leadership.
 *
 * A batch has up to about 128 KiB of entries, and is split after each session call. Closing a group waits
 * for the call in flight. Reopen the database after a failure.
 */
export interface StateStore {
  /** Returns all committed records, in any order. Called first when the group opens. No transaction may be left open by then. */
  load(): Iterable<StoreRecord> | Promise<Iterable<StoreRecord>>;

  /** Starts a transaction. `applyBatch` must see the transaction's earlier writes. */
  begin?(): void | Promise<void>;

  /**
   * Writes `records` and the changes of `applyBatch` atomically. It need not sync: a crash may lose the latest commits, but never
   * part of one, and never one before a commit that survives.
   */
  commit(records: StoreRecords): void | Promise<void>;

  /**
   * Undoes the open transaction, if there is one, and whatever `applyBatch` has changed in memory since the last commit. With this
   * method, a full disk does not stop the group. The group calls `rollback` and `load`, and retries the batch or the sync every second.
   * A full disk is an error with the `code` ENOSPC or EDQUOT, SQLite's SQLITE_FULL, PostgreSQL's 53100, or an error with such a `cause`.
   */
  rollback?(): void | Promise<void>;

  /** Makes all commits and the writes of `restoreSnapshot` survive a power failure. The log is compacted only up to the last sync. */
  sync(): void | Promise<void>;
}
