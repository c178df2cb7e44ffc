import { is } from "@dt/codec/internal";
import { checker } from "../errors.ts";

/** The settings of a topic, which apply to each of its partitions. */
export interface PartitionOptions {
  /**
   * The maximum size of a batch as sent, compressed or not. Must be below the group's `maxEntryBytes`. Default 1 MiB.
   */
  readonly maxBatchBytes: number;
  /**
   * Messages may be deleted this long after they were appended. Null keeps them indefinitely. Retention
   * pauses while a partition cannot confirm its settings with the config group. On a nearly full disk, a
   * partition that was never compacted uses its last known settings. Default 7 days.
   */
  readonly retentionMs: number | null;
  /** The oldest messages may be deleted when a partition exceeds this size. Null means no limit. Default null. */
  readonly retentionBytes: number | null;
  /**
   * `delete` applies the retention limits. `compact` ignores them and keeps the latest message of each key.
   * `compact,delete` does both. Default `delete`.
   */
  readonly cleanup?: "delete" | "compact" | "compact,delete";
  /** How long a tombstone, a message with a null value, stays after its first compaction. Default 1 day. */
  readonly tombstoneRetentionMs?: number;
  /** Compaction ignores messages for this long after they were appended. Default 0. */
  readonly minCompactionLagMs?: number;
}

/** The defaults of the settings that require feature level 2. */
export const COMPACTION_DEFAULTS = {
  cleanup: "delete",
  tombstoneRetentionMs: 86_400_000,
  minCompactionLagMs: 0,
} as const;

/** The most that a log entry of compaction adds to the size of its messages. */
export const CHUNK_OVERHEAD_BYTES = 128;

export function isCompacted({ cleanup = "delete" }: PartitionOptions): boolean {
  return cleanup !== "delete";
}

/** The default topic settings. */
export const DEFAULT_PARTITION_OPTIONS: Required<PartitionOptions> = Object.freeze({
  maxBatchBytes: 1 << 20,
  retentionMs: 7 * 24 * 3_600_000,
  retentionBytes: null,
  ...COMPACTION_DEFAULTS,
});

const RULES = {
  maxBatchBytes: is.integer(1024, 8 << 20),
  retentionMs: is.nullable(is.integer(1000)),
  retentionBytes: is.nullable(is.integer(1 << 20)),
  cleanup: is.oneOf("delete", "compact", "compact,delete"),
  tombstoneRetentionMs: is.integer(0),
  minCompactionLagMs: is.integer(0),
};

/** Validates the options and applies the defaults. Throws DT_MQ_OPTIONS, listing every problem. */
export function resolvePartitionOptions(
  input: Partial<PartitionOptions>,
): Required<PartitionOptions> {
  return checker.resolve(input ?? {}, DEFAULT_PARTITION_OPTIONS, RULES);
}
