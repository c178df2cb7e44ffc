import type { IncomingRequest } from "@dt/rpc";
import type { TopicSource } from "../server/topic-commands.ts";
import { readPartitionName } from "./assign.ts";
import type { GroupDescription } from "./group-request.ts";
import { subscribedTopics } from "./subscription.ts";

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
  {
    members,
    positions,
    classic,
  }: Pick<GroupDescription, "positions" | "classic"> & {
    readonly members: readonly { readonly topics: readonly string[] }[];
  },
  topics: TopicSource,
): readonly string[] {
  const read = positions.map(([name]) => readPartitionName(name).topic);
  // Most members of a group send the same subscription.
  const distinct = new Set(
    classic?.members.flatMap(({ protocols }) => protocols.map(([, text]) => text)),
  );
  const protocols = Array.from(distinct, (text) => ["", text] as const);
  const shared = subscribedTopics(classic?.protocolType ?? "", { protocols });
  return [
    ...new Set([
      ...members.flatMap((member) => member.topics),
      ...shared,
      ...read.filter((name) => topics.find(name) !== null),
    ]),
  ];
}
