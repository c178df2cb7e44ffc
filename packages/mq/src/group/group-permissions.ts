import type { IncomingRequest } from "@dt/rpc";
import type { TopicSource } from "../server/topic-commands.ts";
import { readPartitionName } from "./assign.ts";
import type { ClassicMember } from "./classic-group.ts";
import type { GroupDescription } from "./group-request.ts";

/** Decides who may use consumer groups: whoever may read all that a group reads. */
export interface GroupGuard {
  /** While it is not, everybody may use all of them. */
  readonly isOn: boolean;
  /** Names may be patterns. */
  mayRead(request: IncomingRequest, topics: readonly string[]): boolean;
  /** Answers a request of somebody who may not. */
  refuse(request: IncomingRequest): void;
}

/** What members read whose subscription makes no sense: it could be anything. */
const ALL = ["*"];
const CONSUMER = "consumer";

/** The topics that a group reads, patterns as well, and those where it has a position. One that is deleted has none. */
export function topicsOfGroup(
  { members, positions, classic }: GroupDescription,
  topics: TopicSource,
): readonly string[] {
  const read = positions.map(([name]) => readPartitionName(name).topic);
  const shared = classic?.members.flatMap((member) =>
    subscribedTopics(classic.protocolType, member),
  );
  return [
    ...new Set([
      ...members.flatMap((member) => member.topics),
      ...(shared ?? []),
      ...read.filter((name) => topics.find(name) !== null),
    ]),
  ];
}

/** What a client of Kafka asks for when it joins. Groups that are no consumers share out other things than topics. */
export function subscribedTopics(
  protocolType: string,
  { protocols }: Pick<ClassicMember, "protocols">,
): readonly string[] {
  return protocolType === CONSUMER
    ? protocols.flatMap(([, metadata]) => readSubscription(Buffer.from(metadata, "base64")))
    : [];
}

/** The version in 2 bytes, how many names in 4, and each name behind its length in 2. */
function readSubscription(bytes: Buffer): readonly string[] {
  const names: string[] = [];
  try {
    const count = bytes.readInt32BE(2);
    let at = 6;
    for (let read = 0; read < count; read++) {
      const start = at + 2;
      at = start + bytes.readUInt16BE(at);
      names.push(bytes.toString("utf8", start, at));
    }
    return at > bytes.length ? ALL : names;
  } catch {
    // The bytes end too early.
    return ALL;
  }
}
