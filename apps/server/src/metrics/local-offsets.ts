import { CONFIG_GROUP_ID } from "@dt/cluster";
import { KvStateMachine } from "@dt/kv";
import { LocalTopics } from "@dt/mq/broker";
import { CoordinatorState, lookupOf, offsetsOf, readPartitionName } from "@dt/mq/internal";
import type { RaftServer } from "@dt/raft";

type Groups = ReturnType<RaftServer["groups"]>;

/** A consumer group's committed offset in a partition. It is 0 if the members subscribe to it and have committed nothing. */
interface ConsumerOffset {
  readonly consumerGroup: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** Each one caches decoded entries. */
const topicsByTree = new WeakMap<KvStateMachine, LocalTopics>();

/** The topics in this node's replica of the cluster metadata, or null without that replica. */
export function localTopics(groups: Groups): LocalTopics | null {
  const tree = groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID)?.stateMachine;
  if (!(tree instanceof KvStateMachine)) {
    return null;
  }
  const topics = topicsByTree.get(tree) ?? new LocalTopics(tree);
  topicsByTree.set(tree, topics);
  return topics;
}

/** The offsets in this node's coordinator replicas. */
export function localOffsets(groups: Groups): ConsumerOffset[] {
  const topics = localTopics(groups) ?? lookupOf([]);
  return groups
    .flatMap(({ stateMachine }) =>
      stateMachine instanceof CoordinatorState ? [...stateMachine.groups] : [],
    )
    .flatMap(([consumerGroup, { members, classic, positions }]) => {
      const group = { members: [...members.values()], classic, positions };
      return Array.from(offsetsOf(group, topics), ([name, offset]) => ({
        consumerGroup,
        ...readPartitionName(name),
        offset: offset ?? 0,
      }));
    });
}
