import { CONFIG_GROUP_ID } from "@dt/cluster";
import { KvStateMachine } from "@dt/kv";
import { CoordinatorState, PartitionState, readPartitionName } from "@dt/mq";
import { LocalTopics } from "@dt/mq/broker";
import type { RaftServer } from "@dt/raft";
import { counter, gauge, type Family, type Labels, type Value } from "./family.ts";

type Groups = ReturnType<RaftServer["groups"]>;

/** What this node's replicas of partitions and consumer groups say: all replicas of one count the same. */
export class QueueMetrics {
  /** Made from the directory of the cluster, and kept for what it has decoded. */
  #topics: LocalTopics | null = null;

  collect(groups: Groups): Family[] {
    const partitions = this.#partitions(groups);
    const of = (value: (state: PartitionState) => number): Value[] =>
      partitions.map(({ labels, state }) => ({ labels, value: value(state) }));
    const consumers = groups.flatMap(({ stateMachine }) =>
      stateMachine instanceof CoordinatorState ? [...stateMachine.groups] : [],
    );
    return [
      counter(
        "dt_mq_messages_total",
        "Messages that a partition ever got.",
        of(({ nextOffset }) => nextOffset),
      ),
      counter(
        "dt_mq_message_bytes_total",
        "Bytes of them, as they are stored.",
        of(({ bytes }) => bytes),
      ),
      gauge(
        "dt_mq_retained_messages",
        "Messages that readers can get.",
        of(({ startOffset, nextOffset }) => nextOffset - startOffset),
      ),
      gauge(
        "dt_mq_retained_bytes",
        "About what they take on the disk.",
        of(({ retainedBytes }) => retainedBytes),
      ),
      gauge(
        "dt_mq_consumer_offset",
        "Messages of a partition that a consumer group has behind it.",
        consumers.flatMap(([name, { positions }]) =>
          Array.from(positions, ([partition, { offset }]) => ({
            labels: { consumer_group: name, ...readPartitionName(partition) },
            value: offset,
          })),
        ),
      ),
      gauge(
        "dt_mq_consumer_members",
        "Members of a consumer group.",
        consumers.map(([name, { members, classic }]) => ({
          labels: { consumer_group: name },
          value: members.size + (classic?.members.length ?? 0),
        })),
      ),
    ];
  }

  #partitions(groups: Groups): { readonly labels: Labels; readonly state: PartitionState }[] {
    const tree = groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID)?.stateMachine;
    if (this.#topics === null && tree instanceof KvStateMachine) {
      this.#topics = new LocalTopics(tree);
    }
    const topics = this.#topics;
    return groups.flatMap(({ groupId, stateMachine: state }) => {
      const topic = topics?.find(topics.nameOf(groupId)) ?? null;
      // One that was just deleted is still here for a moment.
      return topic === null || !(state instanceof PartitionState)
        ? []
        : [{ labels: { topic: topic.name, partition: topic.groupIds.indexOf(groupId) }, state }];
    });
  }
}
