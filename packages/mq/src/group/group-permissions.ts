import type { IncomingRequest } from "@dt/rpc";
import type { TopicSource } from "../server/topic-commands.ts";
import { readPartitionName } from "./assign.ts";
import type { ClassicMember } from "./classic-group.ts";
import type { GroupDescription } from "./group-request.ts";

/** Authorizes access to consumer groups. A client may use a group if it may read all of the group's topics. */
export interface GroupGuard {
  /** While false, all clients may use all groups. */
  readonly isOn: boolean;
  /** Whether the caller may read all the topics. Names may be patterns. */
  mayRead(request: IncomingRequest, topics: readonly string[]): boolean;
  /** Rejects the request of an unauthorized caller. */
  refuse(request: IncomingRequest): void;
}

/** A subscription that cannot be parsed is treated as a subscription to all topics. */
const ALL = ["*"];
/** So is a subscription to more topics than this. */
const MAX_SUBSCRIBED = 100_000;
export const CONSUMER = "consumer";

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

/**
 * Returns the topics that a Kafka client subscribes to when it joins. Protocol types other than
 * `consumer` have no topics.
 */
export function subscribedTopics(
  protocolType: string,
  { protocols }: Pick<ClassicMember, "protocols">,
): readonly string[] {
  return protocolType === CONSUMER
    ? protocols.flatMap(([, metadata]) => readSubscription(Buffer.from(metadata, "base64")))
    : [];
}

/** Layout: a 2-byte version, a 4-byte count, and each name with a 2-byte length prefix. */
function readSubscription(bytes: Buffer): readonly string[] {
  const names: string[] = [];
  try {
    const count = bytes.readInt32BE(2);
    let at = 6;
    if (count > MAX_SUBSCRIBED) {
      return ALL;
    }
    for (let read = 0; read < count; read++) {
      const start = at + 2;
      at = start + bytes.readUInt16BE(at);
      names.push(bytes.toString("utf8", start, at));
    }
    return at > bytes.length ? ALL : names;
  } catch {
    // The subscription is truncated.
    return ALL;
  }
}
