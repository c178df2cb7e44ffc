/** Exit codes of the server process. They are part of its interface and never change. */
export const ExitCode = {
  /** Graceful stop, after a signal or the exit of the launching process. */
  ok: 0,
  /** Unexpected error, logged with a stack trace. Report a bug. A restart is safe. */
  unexpected: 1,
  /** Invalid arguments or configuration. Fix the problems listed on standard error. */
  config: 2,
  /**
   * The data directory is in use, belongs to another node or cluster, is abandoned, or cannot be opened. Or it
   * is empty although the cluster exists, or began with other members. No data was modified. The message names the cause.
   */
  dataDirectory: 3,
  /**
   * The config group's log is corrupt, or failed at runtime, or a recovery has abandoned the node. A restart is safe and preserves the corrupt
   * file. Check the log with `dt log repair`.
   */
  group: 4,
  /** The node cannot bind an address. Check the listen addresses, or stop the process that uses the port. */
  listen: 5,
  /**
   * A graceful stop, including any startup that it interrupted, exceeded `stop.timeoutMs`. No acknowledged
   * write is lost.
   */
  stopTimeout: 6,
  /** The node cannot open its data directory, because no disk space, inode or file descriptor is free. It starts again once one is. */
  resources: 7,
} as const;

/** One of the values of `ExitCode`. */
export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];

const MEANINGS: Readonly<Record<number, string>> = {
  [ExitCode.ok]: "stopped cleanly",
  [ExitCode.unexpected]: "unexpected error",
  [ExitCode.config]: "invalid arguments or configuration",
  [ExitCode.dataDirectory]: "the data directory cannot be used",
  [ExitCode.group]: "a group failed",
  [ExitCode.listen]: "cannot listen on the address",
  [ExitCode.stopTimeout]: "shutdown timed out",
  [ExitCode.resources]: "out of disk space, inodes or file descriptors",
};

/** Describes an exit code of the server. */
export function describeExitCode(code: number): string {
  return MEANINGS[code] ?? "unknown exit code";
}
