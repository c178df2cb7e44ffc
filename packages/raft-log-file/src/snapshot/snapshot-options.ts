import { is } from "@dt/codec/internal";
import { checker } from "../log-error.ts";

/** Options of a `FileSnapshotStore`. */
export interface SnapshotStoreOptions {
  /** The number of newest snapshots to keep, 1 to 1000000. Default 1000000, which leaves removal to the caller. */
  readonly retain?: number;
  /** The maximum number of concurrent snapshot writers, 1 to 1024. Default 4. */
  readonly maxWriters?: number;
}

/** `SnapshotStoreOptions` with all defaults applied. */
export type ResolvedSnapshotStoreOptions = Readonly<Required<SnapshotStoreOptions>>;

/** The default snapshot store options. */
const DEFAULT_SNAPSHOT_STORE_OPTIONS: ResolvedSnapshotStoreOptions = Object.freeze({
  retain: 1_000_000,
  maxWriters: 4,
});

const RULES = { retain: is.integer(1, 1_000_000), maxWriters: is.integer(1, 1024) };

/** Validates the options and applies the defaults. Throws DT_LOG_OPTIONS, listing every problem. */
export function resolveSnapshotStoreOptions(
  input: SnapshotStoreOptions = {},
): ResolvedSnapshotStoreOptions {
  return checker.resolve(input, DEFAULT_SNAPSHOT_STORE_OPTIONS, RULES);
}
