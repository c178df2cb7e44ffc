import type { PartitionState } from "../partition/partition-state.ts";
import type { PartitionOptions } from "./partition-options.ts";

/**
 * The offset at which a partition may start: retention deletes expired messages up to the first unfinished job of a work queue.
 * `nowMs` is the time according to the log's timestamps.
 */
export function retainedOffset(
  state: PartitionState,
  options: PartitionOptions,
  nowMs: number,
): number {
  const { startOffset, queues } = state;
  const expired = expiredOffset(state, options, nowMs);
  return expired > startOffset
    ? Math.max(startOffset, Math.min(expired, queues.firstUnfinishedOffset()))
    : startOffset;
}

/** True when the messages that some work queue has not read yet exceed `retentionBytes`. */
export function isBacklogFull(
  { queues, marks, bytes }: PartitionState,
  { retentionBytes }: PartitionOptions,
): boolean {
  const unread = queues.firstUnreadOffset();
  const mark = marks.all.find(({ offset }) => offset > unread);
  return mark !== undefined && bytes - mark.bytes >= (retentionBytes ?? Infinity);
}

/** Messages before this offset are beyond a retention limit. The sparse index rounds it down. */
function expiredOffset(
  state: PartitionState,
  { retentionMs, retentionBytes }: PartitionOptions,
  nowMs: number,
): number {
  const oldestMs = retentionMs === null ? -Infinity : nowMs - retentionMs;
  const mostBytes = retentionBytes ?? Infinity;
  if (state.stampMs < oldestMs) {
    return state.nextOffset;
  }
  const last = state.marks.all.findLast(
    ({ bytes, stampMs }) => stampMs < oldestMs || state.bytes - bytes >= mostBytes,
  );
  return last?.offset ?? 0;
}
