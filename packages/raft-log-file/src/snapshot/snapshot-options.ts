import { is } from "@dt/codec/internal";
import { checker } from "../log-error.ts";

export interface SnapshotStoreOptions {
  /** Finished snapshots that stay when another is finished, the newest; 1 to 1000000. Default 1000000: whoever uses the store removes them. */
  readonly retain?: number;
  /** Snapshots that may be written at a time, 1 to 1024. Default 4. */
  readonly maxWriters?: number;
}

export type ResolvedSnapshotStoreOptions = Readonly<Required<SnapshotStoreOptions>>;

export const DEFAULT_SNAPSHOT_STORE_OPTIONS: ResolvedSnapshotStoreOptions = Object.freeze({
  retain: 1_000_000,
  maxWriters: 4,
});

const RULES = { retain: is.integer(1, 1_000_000), maxWriters: is.integer(1, 1024) };

/** Checks and completes options. Throws DT_LOG_OPTIONS with every problem. */
export function resolveSnapshotStoreOptions(
  input: SnapshotStoreOptions = {},
): ResolvedSnapshotStoreOptions {
  return checker.resolve(input, DEFAULT_SNAPSHOT_STORE_OPTIONS, RULES);
}
