import type { StoredFile } from "../fs/file-system.ts";

/** The file to sync to make a flush and all earlier ones durable. */
export type Synced = Pick<StoredFile, "sync">;

/** A flush that was written to its segment or tail buffer and must be made durable. */
export interface WrittenFlush {
  /** The segment, which stays open until `settle`. Syncing it also writes out data that is only in the journal. */
  readonly file: Synced;
  /** Identify the segment: the crc of its header and the index in its name. */
  readonly seed: number;
  readonly segmentFirstIndex: number;
  /** The index range of the flush, and the chain of its last entry. */
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly lastChain: number;
  readonly position: number;
  /** The bytes of the flush, valid until they are synced. Null if they are not contiguous. */
  readonly bytes: Buffer | null;
}

export interface SyncListener {
  onSynced(error: Error | null): void;
}

/** A strategy for making a log's flushes durable, one at a time. */
export interface FlushSync {
  /** True while flushes go through the shared journal, which makes preallocation useless. */
  readonly isShared: boolean;
  /**
   * Returns true if the next flush should be written and synced directly in one call. The caller
   * then calls `ended`, and otherwise `expect`.
   */
  begin(bytes: number): boolean;
  ended(): void;
  /** Announces a flush that is being written. `sync` or `forgo` follows. */
  expect(): void;
  /** The write failed. */
  forgo(): void;
  /**
   * Makes a flush durable. An error is final, because the disk contents are unknown. The exception
   * is lack of space for buffered data.
   */
  sync(flush: WrittenFlush, listener: SyncListener): void;
  /** Makes all flushes durable in the segment itself. Call it between flushes, before moving to another segment. */
  settle(): Promise<void>;
  /** Like `settle`, but on close. Data that cannot be written to the segment stays in the journal. */
  leave(): Promise<void>;
}

/** Syncs the segment for each flush. Used by a log without a journal. */
export const DIRECT_SYNC: FlushSync = {
  isShared: false,
  begin: () => true,
  ended: () => {},
  expect: () => {},
  forgo: () => {},
  sync: (flush, listener) => flush.file.sync((error) => listener.onSynced(error)),
  settle: () => Promise.resolve(),
  leave: () => Promise.resolve(),
};
