import { CodedError, OptionChecker, errorCodeOf } from "@dt/codec/internal";
/** The code and details of a `LogError`. The error reference lists every code and how to handle it. */
export type LogFault =
  /**
   * Acknowledged data is corrupt or missing. `fault` names the file, offset and index. Nothing was changed.
   * Remedy: Restart, so that the group fetches the entries from its peers. If `open` fails, keep the files
   * and replace the replica.
   */
  | {
      readonly code: "DT_LOG_CORRUPT";
      readonly file: string;
      readonly offset: number;
      /** The first entry that cannot be trusted, or 0 if unknown. */
      readonly index: number;
      readonly reason: string;
    }
  /**
   * The file has a newer format version.
   * Remedy: Run the newer version.
   */
  | {
      readonly code: "DT_LOG_FORMAT";
      readonly file: string;
      readonly version: number;
      readonly supported: number;
    }
  /**
   * A file belongs to another group, incarnation or data directory.
   * Remedy: Find out how it got there. Remove the log of an earlier incarnation.
   */
  | {
      readonly code: "DT_LOG_FOREIGN_FILE";
      readonly file: string;
      readonly expected: string;
      readonly found: string;
    }
  /**
   * The directory belongs to another node or another cluster.
   * Remedy: Check the path and the ids.
   */
  | {
      readonly code: "DT_LOG_IDENTITY";
      readonly file: string;
      readonly expected: string;
      readonly found: string;
    }
  /**
   * The directory is a copy: its identity file is not the inode that it was written to.
   * Remedy: Delete it, and add a new node. If the original is gone permanently, use `dt log adopt` or
   * `adoptCopy`.
   */
  | {
      readonly code: "DT_LOG_CLONED";
      readonly directory: string;
      /** Inode numbers. */
      readonly expected: string;
      readonly found: string;
    }
  /**
   * The directory is open in another process or instance. `pid` is 0 if unknown.
   * Remedy: Stop that process.
   */
  | { readonly code: "DT_LOG_IN_USE"; readonly directory: string; readonly pid: number }
  /**
   * The lock cannot be created, because the file system lacks sockets or denies access.
   * Remedy: Use a local file system.
   */
  | { readonly code: "DT_LOG_LOCK"; readonly directory: string; readonly reason: string }
  /**
   * A write or sync failed, so the state on disk is unknown. All later writes fail, and so may reopening
   * the log.
   * Remedy: Check the disk, and restart the process.
   */
  | { readonly code: "DT_LOG_POISONED"; readonly file: string; readonly operation: string }
  /**
   * The disk is full, or the process is out of file descriptors (`lacks: "files"`). Neither this write nor
   * any queued after it was stored.
   * Remedy: Free space or raise `ulimit -n`, and retry.
   */
  | { readonly code: "DT_LOG_NO_SPACE"; readonly file: string; readonly lacks?: "files" }
  /**
   * The write does not follow the last entry.
   * Remedy: Fix the caller.
   */
  | { readonly code: "DT_LOG_GAP"; readonly expectedIndex: number; readonly index: number }
  /**
   * A record exceeds the maximum segment size.
   * Remedy: Write smaller entries.
   */
  | {
      readonly code: "DT_LOG_RECORD_TOO_LARGE";
      readonly index: number;
      readonly recordBytes: number;
      readonly maxRecordBytes: number;
    }
  /**
   * The requested entries are not in the log.
   * Remedy: Fix the range.
   */
  | {
      readonly code: "DT_LOG_NOT_FOUND";
      readonly wantedIndex: number;
      readonly firstIndex: number;
      readonly lastIndex: number;
    }
  /**
   * The entries were removed by compaction or replaced by a snapshot.
   * Remedy: Use a snapshot.
   */
  | { readonly code: "DT_LOG_COMPACTED"; readonly wantedIndex: number; readonly firstIndex: number }
  /**
   * A read-only operation, such as open, read or list, failed.
   * Remedy: Check the disk, and retry.
   */
  | {
      readonly code: "DT_LOG_IO";
      readonly file: string;
      readonly operation: string;
      /** For a read of entries: the first one that was wanted from the file. */
      readonly index?: number;
    }
  /**
   * The log or the directory is not open.
   * Remedy: Open it again.
   */
  | { readonly code: "DT_LOG_CLOSED"; readonly directory: string }
  /**
   * The options are invalid. Lists every problem with its path.
   * Remedy: Fix `fault.problems`.
   */
  | { readonly code: "DT_LOG_OPTIONS"; readonly problems: readonly string[] };

/**
 * An error of a log or data directory. Match on `code`. A system error that leaves no doubt about the
 * stored data, such as a denied permission, is passed through unchanged. Only DT_LOG_POISONED leaves the
 * outcome of a write unknown.
 */
export class LogError extends CodedError<LogFault> {
  override readonly name = "LogError" as const;

  constructor(fault: LogFault, options?: ErrorOptions) {
    super(fault, describe(fault), fault.code !== "DT_LOG_OPTIONS", options);
  }
}

function describe(fault: LogFault): string {
  switch (fault.code) {
    case "DT_LOG_CORRUPT":
      return `${fault.file} is corrupt at offset ${fault.offset} (index ${fault.index}): ${fault.reason}`;
    case "DT_LOG_FORMAT":
      return `${fault.file} has format version ${fault.version}, but this version supports only up to ${fault.supported}`;
    case "DT_LOG_FOREIGN_FILE":
      return `${fault.file} belongs to ${fault.found}, not to ${fault.expected}`;
    case "DT_LOG_IDENTITY":
      return `${fault.file} belongs to ${fault.found}, but expected ${fault.expected}`;
    case "DT_LOG_CLONED":
      return (
        `${fault.directory} is a copy of a node's data directory: its identity file was written to inode ${fault.expected} but is now inode ${fault.found}. ` +
        "A copy lacks the node's later votes and acknowledged writes. Remove it and let the node rejoin, or, " +
        `if the original is permanently lost, run "dt log adopt ${fault.directory}"`
      );
    case "DT_LOG_IN_USE":
      return `${fault.directory} is in use by process ${fault.pid}`;
    case "DT_LOG_LOCK":
      return `${fault.directory} cannot be locked: ${fault.reason}`;
    case "DT_LOG_POISONED":
      return `${fault.operation} of ${fault.file} failed and the write may or may not be stored; restart to recover the log`;
    case "DT_LOG_NO_SPACE":
      return `${fault.lacks === "files" ? "too many open files (ulimit -n)" : "no space"} for ${fault.file}; the write was not stored`;
    case "DT_LOG_GAP":
      return `the write at index ${fault.index} does not continue the log, which expects index ${fault.expectedIndex}`;
    case "DT_LOG_RECORD_TOO_LARGE":
      return `the record at index ${fault.index} is ${fault.recordBytes} bytes, which exceeds the limit of ${fault.maxRecordBytes}`;
    case "DT_LOG_NOT_FOUND":
      return `index ${fault.wantedIndex} is not in the log, which holds ${fault.firstIndex} to ${fault.lastIndex}`;
    case "DT_LOG_COMPACTED":
      return `index ${fault.wantedIndex} was compacted; the log starts at ${fault.firstIndex}`;
    case "DT_LOG_IO":
      return `${fault.operation} of ${fault.file} failed`;
    case "DT_LOG_CLOSED":
      return `${fault.directory} is not open`;
    case "DT_LOG_OPTIONS":
      return fault.problems.join("; ");
  }
}

/** A full device, an exceeded quota, or the open file limit. */
const NO_ROOM: readonly string[] = ["ENOSPC", "EDQUOT", "EMFILE", "ENFILE"];

/** True for resource exhaustion errors, after which the operation can be retried. */
export function isOutOfSpace(error: unknown): boolean {
  return NO_ROOM.includes(errorCodeOf(error));
}

/** True if the process or the system has reached its open file limit. */
export function isOutOfFiles(error: unknown): boolean {
  const code = errorCodeOf(error);
  return code === "EMFILE" || code === "ENFILE";
}

/** Throws DT_LOG_OPTIONS. */
export const checker: OptionChecker = new OptionChecker(
  (problems) => new LogError({ code: "DT_LOG_OPTIONS", problems }),
);

/** Returns a rejection handler that throws DT_LOG_IO. */
export function failIo(file: string, operation: string): (cause: unknown) => never {
  return (cause) => {
    throw new LogError({ code: "DT_LOG_IO", file, operation }, { cause });
  };
}
