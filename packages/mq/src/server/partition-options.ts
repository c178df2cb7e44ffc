import { is } from "@dt/codec/internal";
import { checker } from "../errors.ts";

/** The settings of a topic, which apply to each of its partitions. */
export interface PartitionOptions {
  /**
   * The maximum size of a batch as sent, compressed or not. Must be below the group's `maxEntryBytes`. Default 1 MiB.
   */
  readonly maxBatchBytes: number;
  /** Messages may be deleted this long after they were appended. Null keeps them indefinitely. Default 7 days. */
  readonly retentionMs: number | null;
  /** The oldest messages may be deleted when a partition exceeds this size. Null means no limit. Default null. */
  readonly retentionBytes: number | null;
}

/** The default topic settings. */
export const DEFAULT_PARTITION_OPTIONS: PartitionOptions = Object.freeze({
  maxBatchBytes: 1 << 20,
  retentionMs: 7 * 24 * 3_600_000,
  retentionBytes: null,
});

const RULES = {
  maxBatchBytes: is.integer(1024, 8 << 20),
  retentionMs: is.nullable(is.integer(1000)),
  retentionBytes: is.nullable(is.integer(1 << 20)),
};

/** Validates the options and applies the defaults. Throws DT_MQ_OPTIONS, listing every problem. */
export function resolvePartitionOptions(input: Partial<PartitionOptions>): PartitionOptions {
  return checker.resolve(input ?? {}, DEFAULT_PARTITION_OPTIONS, RULES);
}
