/** Frame commands of this package, 32 to 63. */
export const KvCommand = {
  put: 32,
  get: 33,
  delete: 34,
  list: 35,
  cas: 36,
  batchPut: 37,
  batchGet: 38,
  mkdir: 39,
  watch: 40,
  txn: 41,
  range: 42,
  lease: 43,
  /** These three of the users' tree alone. */
  compact: 44,
  keep: 45,
  joinedPuts: 46,
} as const;

/**
 * What the payload of a log entry is. The payload of each is the body of the request, byte for byte. A new kind, or a
 * new meaning of one, begins with a level: see CONTRIBUTING.md.
 */
export const EntryKind = {
  put: 1,
  delete: 2,
  cas: 3,
  batchPut: 4,
  mkdir: 5,
  txn: 6,
  lease: 7,
  /** `u64 revision`: the history forgets what is below. */
  compact: 8,
  /** What the history keeps from now on: `command/keep.ts`. */
  keep: 9,
} as const;

const LAST_DIRECTORY_COMMAND = 87;

/** The number of a command on the directory: 72 to 79 and 84 to 95, among those for administrators. */
export function directoryCommand(command: number): number {
  return command + (command < KvCommand.watch ? 40 : 44);
}

export function isDirectoryCommand(command: number): boolean {
  return command >= directoryCommand(KvCommand.put) && command <= LAST_DIRECTORY_COMMAND;
}

/** Added to the kind of an entry: the same on the directory, 17 to 21. */
export const DIRECTORY_KINDS = 16;
/** The level of the group that entries of the directory begin with, and its place in snapshots. */
export const DIRECTORY_LEVEL = 1;
/** The level of the group that the history of its trees begins with. */
export const HISTORY_LEVEL = 1;
/** The level that values of more than 1 MiB begin with. */
export const LARGE_VALUE_LEVEL = 1;
/** From this level on every member knows joined puts. */
export const JOINED_PUTS_LEVEL = 1;
/** The level that entries from EntryKind.txn on begin with. */
export const TXN_LEVEL = 1;

/** Set in the flags of a read that any replica may answer from what it has, without asking for the latest. */
export const FLAG_STALE = 1;
/** Set in the flags of a read that any replica may answer as a linearizable one, by way of the leader. */
export const FLAG_REPLICA = 16;
/** Set in the flags of a read by who knows that a record may be followed by a lease. */
export const FLAG_LEASES = 64;
/** Set in the flags of a stale read whose answer begins with what it stands on: `u64 applied index · u64 age in ms`. */
export const FLAG_FRESHNESS = 32;
