/** The commands that a shard serves for administrators, and `slowCall` for its members. `export` streams a file, and the others use JSON. */
export const InspectCommand = { status: 128, sql: 129, export: 130, slowCall: 131 } as const;

/** The result of a query. A blob is a string such as `x'00ff'`, and so is a number that JSON cannot represent. */
export interface QueryResult {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | number | null)[])[];
}

export const QUERY_LIMITS = { ms: 5000, resultBytes: 4 << 20, memoryBytes: 512 << 20 } as const;

/** What one replica says about itself. */
export interface ReplicaReport {
  readonly shard: number;
  readonly state: "memory" | "sqlite";
  readonly appliedIndex: number;
  /** The number of migrations that the replica has applied. */
  readonly appliedMigrations: number;
  /** The number of migrations in the node's code. */
  readonly migrations: number;
  /** The migrations and methods in the node's code that are not enabled yet, such as `write book`. */
  readonly pending: readonly string[];
  /** Why the replica cannot apply entries, or on the leader, why something is pending. Otherwise empty. */
  readonly obstacle: string;
  /** On the leader, each timer that fails or stays due, with the cause. Otherwise empty. */
  readonly timerProblems: readonly string[];
  /** The entry at which the replica was found to differ from the others, or 0. */
  readonly divergedIndex: number;
}
