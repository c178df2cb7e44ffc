import type { JobSpan, UnfinishedState } from "../../../command/queue.ts";
import { offsetsOf } from "../../../partition/delayed-range.ts";
import type { OpenJob } from "../../../partition/work-change.ts";
import type { WorkQueue } from "../../../partition/work-queues.ts";

export function stateOf(job: OpenJob, nowMs: number): UnfinishedState {
  if (job.dueMs <= nowMs) {
    return "waiting";
  }
  if (job.isLeased === true) {
    return "running";
  }
  return job.tries > 0 && job.isPostponed !== true ? "retrying" : "delayed";
}

/** Ascending offsets. */
export interface OffsetPage {
  readonly offsets: Float64Array;
  /** Where the next page starts. */
  readonly nextOffset: number;
}

/**
 * Returns up to `count` offsets in [from, endOffset) that may be jobs in one of `states`, without reading the log.
 * `from` must not be before the partition's start. `delayed` can narrow down the unread messages that may be delayed.
 */
export function candidates(
  { open, ranges, control, nextOffset }: WorkQueue,
  states: JobSpan["states"],
  from: number,
  endOffset: number,
  count: number,
  nowMs: number,
  delayed?: { page(from: number, count: number): OffsetPage | null },
): OffsetPage {
  const hasWaiting = states.includes("waiting");
  const hasDelayed = states.includes("delayed");
  const found = hasWaiting && control !== null ? control.waiting.slice(from, count) : [];
  const lastOfFullPage = found.length < count ? undefined : found.at(-1);
  // Each source is complete before this offset.
  let end = Math.min(endOffset, (lastOfFullPage ?? Infinity) + 1);
  if (states.includes("failed") && control !== null) {
    const failed = control.failed.slice(from, count);
    end = Math.min(end, (failed[count - 1] ?? Infinity) + 1);
    failed.forEach((offset) => found.push(offset));
  }
  for (const [offset, job] of open) {
    if (offset >= from && states.includes(stateOf(job, nowMs))) {
      found.push(offset);
    }
  }
  const enough = found.length + count;
  for (const range of [...ranges.values()].toSorted((a, b) => a.firstOffset - b.firstOffset)) {
    if (found.length >= enough && range.firstOffset > from) {
      end = Math.min(end, range.firstOffset);
      break;
    }
    if (range.lastOffset >= from && (hasDelayed || (hasWaiting && range.dueMs <= nowMs))) {
      found.push(...offsetsOf(range).filter((offset) => offset >= from));
    }
  }
  const first = Math.max(from, nextOffset);
  const timed = hasDelayed && !hasWaiting ? delayed?.page(first, count) : null;
  if (timed) {
    end = Math.min(end, timed.nextOffset);
    timed.offsets.forEach((offset) => found.push(offset));
  } else if (hasWaiting || hasDelayed) {
    end = Math.min(end, first + count);
    for (let offset = first; offset < end; offset++) {
      found.push(offset);
    }
  }
  const offsets = Float64Array.from(found)
    .filter((offset) => offset < end)
    .sort();
  return { offsets: offsets.subarray(0, count), nextOffset: offsets[count] ?? end };
}
