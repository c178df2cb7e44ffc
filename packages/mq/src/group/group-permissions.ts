import type { IncomingRequest } from "@dt/rpc";
import type { TopicSource } from "../server/topic-commands.ts";
import { readPartitionName } from "./assign.ts";
import type { GroupDescription } from "./group-request.ts";
import { subscribedTopics, subscriptionsOf, type Subscribers } from "./subscription.ts";

export { subscribedTopics };

/** Authorizes access to consumer groups. A client may use a group if it may read all of the group's topics. */
export interface GroupGuard {
  /** While false, all clients may use all groups. */
  readonly isOn: boolean;
  /** Whether the caller may read all the topics. Names may be patterns. */
  mayRead(request: IncomingRequest, topics: readonly string[]): boolean;
  /** Rejects the request of an unauthorized caller. */
  refuse(request: IncomingRequest): void;
}

/**
 * Returns the topics and patterns that a group subscribes to, and the existing topics in which it
 * has committed offsets.
 */
export function topicsOfGroup(
  group: Subscribers & Pick<GroupDescription, "positions">,
  topics: TopicSource,
): readonly string[] {
  const read = group.positions.map(([name]) => readPartitionName(name).topic);
  const existing = read.filter((name) => topics.find(name) !== null);
  return [...new Set([...subscriptionsOf(group), ...existing])];
}
