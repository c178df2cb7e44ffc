/** Exit codes of `dt`. `dt server` uses the server's exit codes. */
export const CliExit = {
  /** Success. */
  ok: 0,
  /** The command failed or was rejected. */
  failed: 1,
  /** Invalid arguments or input. Nothing was changed. */
  usage: 2,
  /** The key does not exist, or there was no such permission to revoke. */
  notFound: 3,
  /**
   * A comparison of `cas` or `txn` failed, a release conflicted with another change, or `--no-wait` found
   * the lock held.
   */
  compareFailed: 4,
  /** No leader, no connection, or no response to a read. Nothing was changed. */
  unavailable: 5,
  /** The outcome of a write is unknown. Read the key before you retry, or use `--exactly-once`. */
  outcomeUnknown: 6,
  /** Interrupted, for example by Ctrl-C. `import` and `produce` report what they stored. */
  interrupted: 130,
} as const;

export type CliExit = (typeof CliExit)[keyof typeof CliExit];
