import type { PartitionState } from "../../partition/partition-state.ts";
import type { PartitionOptions } from "../partition-options.ts";

const MIN_DIRTY_BYTES = 1 << 20;
/** The mean rate at which a partition with few new messages may be copied. */
const SLOW_BYTES_PER_MS = 16;
/** When disk space is short, a pass starts at this ratio of new to compacted data. */
const SHORT_DIRTY_RATIO = 1 / 4;

/**
 * Whether a pass is worth its cost, which is a copy of all surviving messages. No dirty message was appended before
 * `deferredStampMs`. With `isSpaceShort`, a later pass might not fit on the disk.
 */
export function isCompactionDue(
  state: PartitionState,
  { minCompactionLagMs, tombstoneRetentionMs }: Required<PartitionOptions>,
  deferredStampMs: number,
  nowMs: number,
  isSpaceShort: boolean = false,
): boolean {
  const { compacted, marks } = state;
  const appendedByMs = minCompactionLagMs === 0 ? Infinity : nowMs - minCompactionLagMs;
  const [first] = marks.all;
  const isDirty = first !== undefined && Math.max(first.stampMs, deferredStampMs) <= appendedByMs;
  if (isDirty) {
    const last =
      state.stampMs <= appendedByMs
        ? state
        : marks.all.findLast(({ stampMs }) => stampMs <= appendedByMs);
    // Until the lag has passed, the previous copy cannot be dropped.
    const ratio = isSpaceShort && compacted.lastStampMs <= appendedByMs ? SHORT_DIRTY_RATIO : 1;
    if ((last ?? first).bytes - first.bytes >= Math.max(compacted.bytes * ratio, MIN_DIRTY_BYTES)) {
      return true;
    }
  }
  // The messages within the lag retain the log, including the copies that were written after them.
  const pauseMs = Math.max(compacted.bytes / SLOW_BYTES_PER_MS, minCompactionLagMs / 2);
  return (
    (isDirty || compacted.hasTombstones(nowMs - tombstoneRetentionMs)) &&
    Math.abs(nowMs - compacted.lastStampMs) >= pauseMs
  );
}
