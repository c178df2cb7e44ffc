import type { NodeClient } from "@dt/cluster/internal";
import type { WorkQueue } from "@dt/console/answers";
import type { PartitionSummary } from "@dt/mq";
import { askEach } from "../ask-nodes.ts";

export interface PartitionResponses {
  /** By group id. Omits partitions that no node reports. */
  readonly summaries: ReadonlyMap<number, PartitionSummary>;
  readonly workQueues: readonly WorkQueue[];
}

/** Queries the partitions with one request to each node. The work queues of the `worked` partitions are summed. */
export async function askPartitions(
  { known, raft }: NodeClient,
  groupIds: readonly number[],
  worked: readonly number[] = [],
): Promise<PartitionResponses> {
  const summaries = new Map<number, PartitionSummary>();
  const workQueues = new Map<string, WorkQueue>();
  const question = { groupIds: [...groupIds], workedGroupIds: [...worked] };
  const replies =
    groupIds.length + worked.length === 0
      ? []
      : await askEach({ raft }, known.members, (monitor) => monitor.partitions(question));
  for (const reply of replies) {
    for (const { groupId, ...summary } of reply?.replicas ?? []) {
      // A replica may lag.
      if (summary.nextOffset >= (summaries.get(groupId)?.nextOffset ?? 0)) {
        summaries.set(groupId, summary);
      }
    }
    for (const { queue, left, open } of reply?.workQueues ?? []) {
      const sum = workQueues.get(queue) ?? { left: 0, open: 0 };
      workQueues.set(queue, { queue, left: sum.left + left, open: sum.open + open });
    }
  }
  const byName = [...workQueues.values()].toSorted((a, b) => (a.queue < b.queue ? -1 : 1));
  return { summaries, workQueues: byName };
}
