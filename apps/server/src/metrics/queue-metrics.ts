import { CONFIG_GROUP_ID } from "@dt/cluster";
import { type QueueDescription } from "@dt/mq";
import { describeQueues, CoordinatorState, PartitionState } from "@dt/mq/internal";
import type { RaftServer } from "@dt/raft";
import { metric } from "./definitions.ts";
import type { Family, Labels, Value } from "./family.ts";
import { localOffsets, localTopics } from "./local-offsets.ts";

type Groups = ReturnType<RaftServer["groups"]>;

/** Metrics of this node's partition and coordinator replicas. All replicas of a group report the same values. */
export function queueMetrics(groups: Groups): Family[] {
  const partitions = partitionsOf(groups);
  const of = (value: (state: PartitionState) => number): Value[] =>
    partitions.map(({ labels, state }) => ({ labels, value: value(state) }));
  const nowMs = groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID)?.timeMs() ?? 0;
  const queues = partitions.flatMap(({ labels, state }) =>
    describeQueues(state, nowMs).map((queue) => ({
      labels: { ...labels, queue: queue.queue },
      queue,
    })),
  );
  const ofQueues = (value: (queue: QueueDescription) => number, more: Labels = {}): Value[] =>
    queues.map(({ labels, queue }) => ({ labels: { ...labels, ...more }, value: value(queue) }));
  const consumers = groups.flatMap(({ stateMachine }) =>
    stateMachine instanceof CoordinatorState ? [...stateMachine.groups] : [],
  );
  return [
    metric(
      "dt_mq_messages_total",
      of(({ nextOffset }) => nextOffset),
    ),
    metric(
      "dt_mq_message_bytes_total",
      of(({ bytes }) => bytes),
    ),
    metric(
      "dt_mq_retained_messages",
      of(({ messageCount }) => messageCount),
    ),
    metric(
      "dt_mq_retained_bytes",
      of(({ retainedBytes }) => retainedBytes),
    ),
    metric("dt_mq_queue_jobs", [
      ...ofQueues(({ left }) => left, { state: "unread" }),
      ...ofQueues(({ delayed }) => delayed, { state: "delayed" }),
      ...ofQueues(({ running }) => running, { state: "running" }),
      ...ofQueues(({ retrying }) => retrying, { state: "retrying" }),
    ]),
    metric(
      "dt_mq_queue_failed_jobs",
      ofQueues(({ failed }) => failed),
    ),
    metric(
      "dt_mq_queue_oldest_due_seconds",
      ofQueues(({ oldestDueAgeMs }) => oldestDueAgeMs / 1000),
    ),
    metric(
      "dt_mq_queue_retries_total",
      ofQueues(({ retries }) => retries),
    ),
    metric(
      "dt_mq_queue_dead_letters_total",
      ofQueues(({ deadLetters }) => deadLetters),
    ),
    metric(
      "dt_mq_queue_held_messages",
      ofQueues(({ heldMessages }) => heldMessages),
    ),
    metric(
      "dt_mq_consumer_offset",
      localOffsets(groups).map(({ consumerGroup, offset, ...partition }) => ({
        labels: { consumer_group: consumerGroup, ...partition },
        value: offset,
      })),
    ),
    metric(
      "dt_mq_consumer_members",
      consumers.map(([name, { members, classic }]) => ({
        labels: { consumer_group: name },
        value: members.size + (classic?.members.length ?? 0),
      })),
    ),
  ];
}

function partitionsOf(
  groups: Groups,
): { readonly labels: Labels; readonly state: PartitionState }[] {
  const topics = localTopics(groups);
  return groups.flatMap(({ groupId, stateMachine: state }) => {
    const topic = topics?.find(topics.nameOf(groupId)) ?? null;
    // The replica of a deleted topic remains for a moment.
    return topic === null || !(state instanceof PartitionState)
      ? []
      : [{ labels: { topic: topic.name, partition: topic.groupIds.indexOf(groupId) }, state }];
  });
}
