import type { QueueDescription, QueueSummary } from "../command/work.ts";
import type { OffsetIndex } from "./offset-index.ts";
import {
  firstUndelivered,
  firstUnfinished,
  isAbandoned,
  isTentative,
  newQueue,
  PLACEHOLDER_QUEUE,
  RETRIED_QUEUE,
  type WorkQueue,
  type WorkQueues,
} from "./work-queues.ts";

/** The fields of `PartitionState` that describe its queues. */
interface QueuePartition {
  readonly queues: WorkQueues;
  readonly marks: OffsetIndex;
  readonly startOffset: number;
  readonly nextOffset: number;
  readonly stampMs: number;
}

/** Counts the jobs of each work queue of a partition. */
export function summarizeQueues(state: QueuePartition): QueueSummary[] {
  return listed(state).map(([name, queue]) => summarize(state, name, queue));
}

/** Describes each work queue of a partition. This visits every open job. */
export function describeQueues(state: QueuePartition, nowMs: number): QueueDescription[] {
  return listed(state).map(([name, queue]) => {
    const summary = summarize(state, name, queue);
    const hasUnread = summary.left > 0 && name !== PLACEHOLDER_QUEUE;
    let oldestMs = hasUnread ? arrivalMs(state, firstUnread(state, queue)) : Infinity;
    let running = 0;
    let retrying = 0;
    for (const { tries, dueMs, isLeased, isPostponed } of queue.open.values()) {
      oldestMs = Math.min(oldestMs, dueMs);
      if (isLeased === true && dueMs > nowMs) {
        running++;
      } else if (tries > 0 && isPostponed !== true) {
        retrying++;
      }
    }
    for (const { dueMs } of queue.ranges.values()) {
      oldestMs = Math.min(oldestMs, dueMs);
    }
    const isHolding = !isAbandoned(queue, state.startOffset) || name === PLACEHOLDER_QUEUE;
    const firstFailed = queue.control?.failed.firstSince(0) ?? Infinity;
    const firstHeld = Math.max(Math.min(firstUnfinished(queue), firstFailed), state.startOffset);
    return {
      ...summary,
      delayed: summary.open - running - retrying,
      running,
      retrying,
      failed: queue.control?.failed.size ?? 0,
      oldestDueAgeMs: Math.max(0, nowMs - oldestMs),
      retries: queue.retries,
      deadLetters: queue.deadLetters,
      heldMessages: isHolding ? state.nextOffset - firstHeld : 0,
    };
  });
}

const NOTHING: Omit<QueueDescription, "queue"> = {
  left: 0,
  open: 0,
  delayed: 0,
  running: 0,
  retrying: 0,
  failed: 0,
  oldestDueAgeMs: 0,
  retries: 0,
  deadLetters: 0,
  heldMessages: 0,
};

/** Combines the descriptions of several partitions by queue name. A missing figure counts as 0. */
export function sumQueues(
  parts: readonly (QueueSummary & Partial<QueueDescription>)[],
): QueueDescription[] {
  return Array.from(
    Map.groupBy(parts, ({ queue }) => queue),
    ([queue, all]) => {
      const sum = { queue, ...NOTHING };
      for (const key of Object.keys(NOTHING) as (keyof typeof NOTHING)[]) {
        for (const { [key]: value = 0 } of all) {
          sum[key] = key === "oldestDueAgeMs" ? Math.max(sum[key], value) : sum[key] + value;
        }
      }
      return sum;
    },
  );
}

/** The open jobs of the placeholder are holds and not jobs, so it is listed without them. */
function listed({ queues, startOffset }: QueuePartition): (readonly [string, WorkQueue])[] {
  return [...queues.all].flatMap(([name, queue]) => {
    if (name !== PLACEHOLDER_QUEUE) {
      return name === RETRIED_QUEUE || isTentative(queue) ? [] : [[name, queue] as const];
    }
    const empty = { ...newQueue([]), nextOffset: queue.nextOffset };
    return queues.hasObsoletePlaceholder(startOffset) ? [] : [[name, empty] as const];
  });
}

function summarize(state: QueuePartition, name: string, queue: WorkQueue): QueueSummary {
  let open = queue.open.size;
  queue.ranges.forEach(({ count }) => (open += count));
  const left = state.nextOffset - Math.max(queue.nextOffset, state.startOffset);
  return {
    queue: name,
    left: left - queue.canceled.size + (queue.control?.waiting.size ?? 0),
    open,
  };
}

function firstUnread({ startOffset }: QueuePartition, queue: WorkQueue): number {
  let offset = Math.max(firstUndelivered(queue), startOffset);
  while (queue.canceled.has(offset)) {
    offset++;
  }
  return offset;
}

/** Each of the three sources is at or after the arrival, so an age is never overestimated. */
function arrivalMs({ queues, marks, stampMs }: QueuePartition, offset: number): number {
  const markMs = marks.all.find((mark) => mark.offset >= offset)?.stampMs ?? Infinity;
  return Math.min(queues.arrivals.latestMsOf(offset), markMs, stampMs);
}
