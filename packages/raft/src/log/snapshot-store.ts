import { errorCodeOf } from "@dt/codec/internal";

/** The metadata of a snapshot. */
export interface SnapshotMeta {
  /** Identifies the contents. Snapshots with the same id have the same bytes on every member. */
  readonly id: string;
  /** The last entry that the snapshot covers. */
  readonly index: number;
  readonly term: number;
  /** The chain checksum of that entry, from which the log continues. */
  readonly chain: number;
  /** The timestamp of that entry, in milliseconds since the epoch. */
  readonly timestampMs: number;
  /** Payload of the newest CONFIG entry at or before `index`; empty for the initial configuration. */
  readonly membership: Buffer;
  /** Index of that CONFIG entry; 0 for none. */
  readonly membershipIndex: number;
  /** The size of the snapshot; 0 until it is finished. */
  readonly byteLength: number;
}

/** The error code for a snapshot id that is not, or no longer, in the store. */
export const SNAPSHOT_NOT_FOUND_CODE = "DT_SNAPSHOT_NOT_FOUND";
/** The error code for snapshot data that failed verification. The corrupt bytes are never returned. */
export const SNAPSHOT_DAMAGED_CODE = "DT_SNAPSHOT_DAMAGED";

/** Whether `error` has the code `SNAPSHOT_NOT_FOUND_CODE`. */
export function isSnapshotNotFound(error: unknown): boolean {
  return errorCodeOf(error) === SNAPSHOT_NOT_FOUND_CODE;
}

/** Whether `error` has the code `SNAPSHOT_DAMAGED_CODE`. */
export function isSnapshotDamaged(error: unknown): boolean {
  return errorCodeOf(error) === SNAPSHOT_DAMAGED_CODE;
}

/**
 * Stores the snapshots of one group and has a single owner. After a crash, each snapshot is either
 * complete and durable or absent. Only finished snapshots are listed.
 */
export interface SnapshotStore {
  /** Lists the snapshots, highest index first, and deletes the remains of unfinished ones. */
  open(): Promise<readonly SnapshotMeta[]>;
  /** Starts a snapshot. When finished, it replaces any snapshot with the same id. */
  create(meta: Omit<SnapshotMeta, "byteLength">): Promise<SnapshotWriter>;
  /**
   * Opens a snapshot. Rejects with `SNAPSHOT_NOT_FOUND_CODE`, or with `SNAPSHOT_DAMAGED_CODE` if
   * corruption is already evident.
   */
  read(id: string): Promise<SnapshotReader>;
  /** Rejects with `SNAPSHOT_DAMAGED_CODE` if the next `open` would not list the snapshot. @internal */
  verifyMeta?(id: string): Promise<void>;
  /** Deletes a snapshot. Open readers can continue to read it. Idempotent. */
  remove(id: string): Promise<void>;
  /** Aborts unfinished snapshots and closes the store. Idempotent. */
  close(): Promise<void>;
  /**
   * Deletes every snapshot after `close`. Idempotent. If a store does not implement it,
   * `RaftServer.removeGroup` leaves the deletion to the application.
   */
  removeAll?(): Promise<void>;
}

/** Writes one snapshot. Each call must settle before the next one is made. */
export interface SnapshotWriter {
  /** Bytes written so far. */
  readonly position: number;
  /**
   * Appends a chunk, whose buffer may be reused once the promise resolves. `isUrgent` means that the group's
   * writes are outpacing the snapshot or that a caller waits for it, so the store should not throttle it in favor of the logs.
   */
  write(chunk: Buffer, isUrgent?: boolean): Promise<void>;
  /** Completes the snapshot. It is durable and listed when the promise resolves. */
  finish(): Promise<SnapshotMeta>;
  /** Discards the snapshot. Idempotent; has no effect after `finish`. */
  abort(): Promise<void>;
}

/** Reads one finished snapshot. */
export interface SnapshotReader {
  readonly meta: SnapshotMeta;
  /**
   * Reads and verifies `length` bytes from `offset`, or fewer at the end. Rejects with `SNAPSHOT_DAMAGED_CODE` if they
   * are corrupt. The reader may return them in `memory`, which is large enough, instead of allocating a buffer.
   */
  read(offset: number, length: number, memory?: Buffer): Promise<Buffer>;
  close(): Promise<void>;
}

const VERIFY_BYTES = 1 << 20;

/** Reads a whole snapshot, and yields the size of each read. Rejects like the store. */
export async function* verifyContent(
  store: SnapshotStore,
  { id, byteLength }: SnapshotMeta,
): AsyncGenerator<number> {
  const reader = await store.read(id);
  try {
    for (let at = 0; at < byteLength; at += VERIFY_BYTES) {
      yield (await reader.read(at, VERIFY_BYTES)).length;
    }
  } finally {
    await reader.close();
  }
}

/** Runs a verification at full speed. */
export async function drain(reads: AsyncGenerator<number>): Promise<void> {
  while ((await reads.next()).done !== true) {
    // The sizes matter only for throttling.
  }
}

/** Returns the first of these snapshots that is not corrupt, or null. */
export async function firstIntact(
  store: SnapshotStore,
  metas: readonly SnapshotMeta[],
): Promise<SnapshotMeta | null> {
  for (const meta of metas) {
    try {
      await drain(verifyContent(store, meta));
      return meta;
    } catch (error) {
      if (!isSnapshotDamaged(error)) {
        throw error;
      }
    }
  }
  return null;
}
