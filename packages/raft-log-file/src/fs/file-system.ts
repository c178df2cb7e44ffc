/** Reports the completion of a read or write and the bytes transferred, which may be fewer than requested. */
export type Transferred = (error: Error | null, bytes: number) => void;
/** Reports the completion of an operation. `error` is null on success. */
export type Done = (error: Error | null) => void;

/** An open file. Positions are absolute; several operations may be in flight. */
export interface StoredFile {
  /** Reads into `[start, end)` of `into`. A result of 0 bytes means the end of the file. */
  read(into: Buffer, start: number, end: number, position: number, done: Transferred): void;
  /** Writes `[start, end)` of `from`; the bytes must not change until `done`. */
  write(from: Buffer, start: number, end: number, position: number, done: Transferred): void;
  writev(buffers: readonly Buffer[], position: number, done: Transferred): void;
  /** Makes all completed writes durable, with the metadata needed to read them (fdatasync). */
  sync(done: Done): void;
  /** Truncates the file, which needs no space. Optional, but without it more operations fail on a full disk. */
  truncate?(bytes: number, done: Done): void;
  size(): Promise<number>;
  /** The inode number, which identifies the file in its file system under any name. */
  fileNumber(): Promise<bigint>;
  close(): Promise<void>;
}

export type ReadableFile = Pick<StoredFile, "read" | "size">;

/**
 * How a file is opened.
 *
 * - `read`: read-only. The file must exist.
 * - `write`: read and write. The file must exist.
 * - `create`: read and write. The file must not exist.
 * - `durable`: like `write`, but each write is synced before it completes (O_DSYNC). Writes through
 *   other descriptors are not synced. An error may come from either the write or the sync.
 */
export type OpenMode = "read" | "write" | "create" | "durable";

/**
 * The file system operations that this package uses. Tests substitute a faulty disk. Links are not
 * used. Errors carry the errno name as `code`, as in Node.js.
 */
export interface FileSystem {
  open(path: string, mode: OpenMode): Promise<StoredFile>;
  /** Returns true if the directory was created and false if it existed. Its parent must exist. */
  makeDirectory(path: string): Promise<boolean>;
  /** Returns the names in a directory, in no particular order. */
  list(path: string): Promise<string[]>;
  /** Renames a file or directory within one directory. Replaces `to` if it exists. */
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** The directory must be empty. */
  removeDirectory(path: string): Promise<void>;
  /** Makes all completed creates, renames and removals in a directory durable. */
  syncDirectory(path: string): Promise<void>;
  /** The free space available to this directory. Optional: this package calls it only on the local file system. */
  freeBytes?(path: string): Promise<number>;
  /** The free and total space of the disk with this directory. Without it, a node measures and reserves space on the local file system. */
  diskSpace?(path: string): Promise<{ readonly freeBytes: number; readonly sizeBytes: number }>;
  /** The space that a file or directory takes, like `du`, or 0 if it is missing. Without it, a node measures the local file system. */
  diskUsage?(path: string): Promise<number>;
}
