import { is } from "@dt/codec/internal";
import { checker } from "../errors.ts";

/** What a topic says of its partitions. */
export interface PartitionOptions {
  /** Largest batch, compressed or not. Default 1 MiB; below `maxEntryBytes` of the group. */
  readonly maxBatchBytes: number;
  /** Messages older than this may go, by the time of their arrival; null keeps them. Default 7 days. */
  readonly retentionMs: number | null;
  /** Beyond so many bytes of a partition the oldest messages may go; null for no limit. Default null. */
  readonly retentionBytes: number | null;
}

export const DEFAULT_PARTITION_OPTIONS: PartitionOptions = Object.freeze({
  maxBatchBytes: 1 << 20,
  retentionMs: 7 * 24 * 3_600_000,
  retentionBytes: null,
});

/** Smallest and largest of each; where null is allowed, it stands for no limit. */
const RULES = {
  maxBatchBytes: is.integer(1024, 8 << 20),
  retentionMs: is.nullable(is.integer(1000)),
  retentionBytes: is.nullable(is.integer(1 << 20)),
};

/** Throws DT_MQ_OPTIONS with every problem. */
export function resolvePartitionOptions(input: Partial<PartitionOptions>): PartitionOptions {
  return checker.resolve(input ?? {}, DEFAULT_PARTITION_OPTIONS, RULES);
}
