import { EntryKind } from "../../command/numbers.ts";
import type { PartitionState } from "../../partition/partition-state.ts";
import { encodeWorkChange } from "../../partition/work-change.ts";
import { PLACEHOLDER_QUEUE } from "../../partition/work-queues.ts";
import type { PartitionGroup } from "../partition-group.ts";

/*
 * Retention keeps the jobs of existing queues. A delayed job may arrive before the first worker, so the leader then creates a queue
 * without workers. Replicas apply it like any other queue.
 */

/** A failed creation also fails the batch that follows it, and a failed removal is repeated by the next retention check. */
const UNOBSERVED = { succeed: (): void => {}, fail: (): void => {} };

/** Call it right before the batch with the delayed job is proposed. It has no effect if the placeholder exists by then. */
export function addPlaceholder(group: PartitionGroup, { nextOffset }: PartitionState): void {
  const payload = encodeWorkChange({
    queue: PLACEHOLDER_QUEUE,
    tags: [],
    version: 0,
    nextOffset,
    jobs: new Map(),
    ids: new Map(),
  });
  group.propose(EntryKind.work, payload, 0, payload.length, UNOBSERVED);
}

/** A real queue starts at the oldest message, so it holds everything that the placeholder held. */
export function removeObsoletePlaceholder(group: PartitionGroup, { queues }: PartitionState): void {
  if (queues.hasObsoletePlaceholder) {
    const payload = Buffer.from(PLACEHOLDER_QUEUE);
    group.propose(EntryKind.deleteQueue, payload, 0, payload.length, UNOBSERVED);
  }
}
