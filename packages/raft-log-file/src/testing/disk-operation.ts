/** The file system calls into which faults can be injected. */
export type OperationKind =
  | "open"
  | "read"
  | "write"
  | "sync"
  | "truncate"
  | "close"
  | "makeDirectory"
  | "list"
  | "rename"
  | "remove"
  | "syncDirectory";

/** One call to a file system. */
export interface Operation {
  readonly kind: OperationKind;
  /** For a rename, the old path. */
  readonly path: string;
  /** Set for reads and writes, otherwise 0. */
  readonly position: number;
  readonly bytes: number;
}

/** A fault to inject into an operation. */
export type Fault =
  /**
   * A system error, by errno name. A write may transfer `afterBytes` first. With `forgets`, a sync
   * drops the dirty pages as Linux does: they are clean in the cache but not on disk.
   */
  | { readonly error: string; readonly afterBytes?: number; readonly forgets?: boolean }
  /** A short read or write. */
  | { readonly shortTo: number }
  /** A power loss. A write first transfers this many bytes to the cache. */
  | { readonly powerCutAfterBytes: number }
  /** A write or a sync that reports success and does nothing. */
  | { readonly isLost: true }
  /** A write that lands at another offset of the file. */
  | { readonly misdirectedTo: number }
  /** Flips one bit of the data that is read or written, counted from the first bit transferred. */
  | { readonly flippedBit: number };

/** What an open file requires of its disk. */
export interface OperationGate {
  readonly isOff: boolean;
  readonly usedBytes: number;
  readonly capacityBytes: number;
  readonly copiesOnWrite: boolean;
  openFiles: number;
  /**
   * Records an operation. Resolves when it may proceed, rejects with its fault, or never settles after a power loss.
   */
  begin(operation: Operation): Promise<void>;
  /** Records an operation and returns its fault. */
  enter(operation: Operation): Fault | null;
  /** Calls `end` asynchronously, after the operation's latency. */
  complete(operation: Operation, end: () => void): void;
}

export function systemError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: '${path}'`), { code });
}
