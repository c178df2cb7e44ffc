import { MqCommand, type SeekTarget } from "@dt/mq";
import {
  partitionName,
  readPartitionName,
  type CommitReply,
  type GroupDescription,
} from "@dt/mq/internal";
import type { KafkaHost } from "../../kafka-host.ts";
import { ErrorCode, KafkaRejection } from "../../protocol/error-code.ts";
import {
  eachPartition,
  findOffset,
  groupOf,
  mapPaced,
  refreshTopics,
  type Caller,
  type TopicPart,
} from "../handler.ts";
import { isFenced, knownHistoryTerm } from "../leader-epochs.ts";
import { isTopicName, MAX_PARTITIONS } from "../topic-identity.ts";
import {
  callCoordinator,
  deleteFor,
  checkUse,
  codeOfDeletion,
  codeOfGroup,
  describe,
  DESCRIBE_WIDTH,
  mayRead,
} from "./coordinator.ts";
import { heartbeat } from "./membership.ts";

/** The coordinator's limit for the metadata of an offset. */
export const MAX_METADATA_LENGTH = 4096;
/** The most offsets in one call to the coordinator. */
const COMMIT_POSITIONS = 10_000;

interface CommitRequest {
  readonly groupId: string;
  readonly generationId: number;
  readonly memberId: string;
  readonly topics: readonly TopicPart<{
    readonly index: number;
    readonly offset: number;
    readonly leaderEpoch?: number;
    readonly metadata: string | null;
  }>[];
}

/** The offset to commit for one partition. */
interface Commit {
  readonly name: string;
  /** The partition's raft group. */
  readonly partition: number;
  readonly offset: number;
  readonly about: object;
  readonly result: { readonly index: number; errorCode: ErrorCode };
}

/** Special offsets for the end and the start of a partition. */
const SEEK_TARGETS: ReadonlyMap<number, SeekTarget> = new Map([
  [-1, "latest"],
  [-2, "earliest"],
]);

export async function offsetCommit(
  host: KafkaHost,
  request: CommitRequest,
  { peer }: Caller,
): Promise<object> {
  const { groupId, generationId, topics } = request;
  // A client that assigns its own partitions has no generation, whatever member ID it sends.
  const memberId = generationId < 0 ? "" : request.memberId;
  const isKnown = topics.every(({ name, partitions }) =>
    partitions.every(({ index }) => groupOf(host, name, index) !== null),
  );
  const isCurrent = isKnown || (await refreshTopics(host));
  /** The last offset of a repeated partition wins. */
  const commits = new Map<string, Commit>();
  const checked = await eachPartition(
    topics,
    (topic, { index, offset, leaderEpoch = -1, metadata }) => {
      const partition = groupOf(host, topic, index);
      if (!mayRead(host, peer, [topic])) {
        return { index, errorCode: ErrorCode.topicDenied };
      }
      if (partition === null) {
        return {
          index,
          errorCode: isCurrent ? ErrorCode.unknownTopicOrPartition : ErrorCode.notCoordinator,
        };
      }
      if (!SEEK_TARGETS.has(offset) && !(offset >= 0 && Number.isSafeInteger(offset))) {
        return { index, errorCode: ErrorCode.offsetOutOfRange };
      }
      if ((metadata?.length ?? 0) > MAX_METADATA_LENGTH) {
        return { index, errorCode: ErrorCode.offsetMetadataTooLarge };
      }
      const historyTerm = knownHistoryTerm(host, partition);
      if (historyTerm > 0 && generationId > 0 && memberId === "") {
        // librdkafka commits once more after its eviction. That would undo the lowering of the offset.
        return { index, errorCode: ErrorCode.unknownMember };
      }
      const name = partitionName(topic, index);
      const result = commits.get(name)?.result ?? { index, errorCode: ErrorCode.none };
      const about = {
        metadata: metadata ?? "",
        ...(leaderEpoch < 0 ? {} : { leaderEpoch }),
        ...(isFenced(leaderEpoch, historyTerm) && { historyTerm: leaderEpoch }),
      };
      commits.set(name, { name, partition, offset, about, result });
      return result;
    },
  );
  const pending = [...commits.values()];
  try {
    if (memberId === "") {
      await checkUse(host, peer, groupId);
    }
    const generation = memberId === "" ? {} : { generation: generationId };
    while (pending.length > 0) {
      const positions = await mapPaced(
        pending.slice(0, COMMIT_POSITIONS),
        async ({ partition, name, offset, about }) => {
          const target = SEEK_TARGETS.get(offset);
          return target === undefined
            ? [name, { ...about, offset }]
            : [
                name,
                { ...about, offset: await findOffset(host, partition, target), sentAs: offset },
              ];
        },
      );
      const commit = { group: groupId, memberId, positions, ...generation };
      await callCoordinator<CommitReply>(host, groupId, MqCommand.commit, commit);
      pending.splice(0, COMMIT_POSITIONS);
    }
  } catch (error) {
    const errorCode = await codeOfCommit(host, request, error);
    pending.forEach(({ result }) => (result.errorCode = errorCode));
  }
  return { topics: checked };
}

async function codeOfCommit(
  host: KafkaHost,
  request: CommitRequest,
  error: unknown,
): Promise<ErrorCode> {
  const code = codeOfGroup(error);
  if (code === ErrorCode.illegalGeneration || code === ErrorCode.unknownMember) {
    // The log learns of a generation only with its assignment. These codes would make its members drop their partitions.
    const { errorCode } = await heartbeat(host, request);
    return errorCode === ErrorCode.none || errorCode === ErrorCode.rebalancing
      ? ErrorCode.rebalancing
      : code;
  }
  return code === ErrorCode.messageTooLarge ? ErrorCode.commitTooLarge : code;
}

interface WantedOffsets {
  readonly groupId: string;
  readonly topics: readonly { readonly name: string; readonly indexes: readonly number[] }[] | null;
}

export async function offsetFetch(
  host: KafkaHost,
  request: Partial<WantedOffsets> & { readonly groups?: readonly WantedOffsets[] },
  caller: Caller,
): Promise<object> {
  const { groupId = "", topics = null, groups } = request;
  if (groups !== undefined) {
    return {
      groups: await mapPaced(groups, (group) => offsetsOf(host, group, caller), DESCRIBE_WIDTH),
    };
  }
  return offsetsOf(host, { groupId, topics }, caller);
}

async function offsetsOf(
  host: KafkaHost,
  { groupId, topics }: WantedOffsets,
  { peer, memory, version }: Caller,
): Promise<object> {
  try {
    const found = await describe(host, groupId, memory, namesOf(topics));
    const isValid = ([name, position]: GroupDescription["positions"][number]): boolean => {
      const { topic, partition } = readPartitionName(name);
      const raftGroup = groupOf(host, topic, partition);
      return raftGroup !== null && raftGroup === (position.groupId ?? raftGroup);
    };
    // With outdated topics, a committed offset would look absent, and the consumer would reset its position.
    if (found?.positions.every(isValid) === false && !(await refreshTopics(host))) {
      throw new KafkaRejection(ErrorCode.notCoordinator);
    }
    // A recreated topic has a different raft group, where the old offset is meaningless.
    const positions = new Map(found?.positions.filter(isValid));
    // An offset before the first retained message would make the consumer reset its position.
    const lost = [...positions].filter(([, { isLost }]) => isLost === true);
    await mapPaced(lost, async ([name]) => {
      const { topic, partition } = readPartitionName(name);
      const offset = await findOffset(host, groupOf(host, topic, partition) ?? 0, "earliest");
      positions.set(name, { offset, metadata: "" });
    });
    const wanted =
      topics ??
      [...Map.groupBy([...positions.keys()].map(readPartitionName), ({ topic }) => topic)]
        .filter(([name]) => mayRead(host, peer, [name]))
        .map(([name, parts]) => ({ name, indexes: parts.map(({ partition }) => partition) }));
    return {
      groupId,
      errorCode: ErrorCode.none,
      topics: await eachPartition(
        wanted.map(({ name, indexes }) => ({ name, partitions: indexes })),
        (name, index) => {
          const isAllowed = mayRead(host, peer, [name]);
          const errorCode = isAllowed ? ErrorCode.none : ErrorCode.topicDenied;
          const position = isAllowed ? positions.get(partitionName(name, index)) : undefined;
          const { offset = -1, sentAs = offset, leaderEpoch = -1, metadata = "" } = position ?? {};
          return { index, offset: sentAs, leaderEpoch, metadata, errorCode };
        },
      ),
    };
  } catch (error) {
    const errorCode = codeOfGroup(error);
    // Version 1 has no error code for the group, and a missing partition means that nothing was committed.
    const listed = version < 2 ? (topics ?? []) : [];
    const failed = await eachPartition(
      listed.map(({ name, indexes }) => ({ name, partitions: indexes })),
      (_, index) => ({ index, offset: -1, metadata: "", errorCode }),
    );
    return { groupId, topics: failed, errorCode };
  }
}

/** Returns the names of the possible partitions, or undefined if the request is for all or too many. */
function namesOf(topics: WantedOffsets["topics"]): string[] | undefined {
  if (
    topics === null ||
    topics.reduce((sum, { indexes }) => sum + indexes.length, 0) > COMMIT_POSITIONS
  ) {
    return undefined;
  }
  return topics.flatMap(({ name, indexes }) =>
    indexes
      .filter((index) => isTopicName(name) && index >= 0 && index < MAX_PARTITIONS)
      .map((index) => partitionName(name, index)),
  );
}

/** Deletes committed offsets, except those of topics that the group's members subscribe to. */
export async function offsetDelete(
  host: KafkaHost,
  { groupId, topics }: { readonly groupId: string; readonly topics: readonly TopicPart<number>[] },
  { peer }: Caller,
): Promise<object> {
  await refreshTopics(host);
  const results = new Map<string, Commit["result"]>();
  const checked = await eachPartition(topics, (topic, index) => {
    if (!mayRead(host, peer, [topic])) {
      return { index, errorCode: ErrorCode.topicDenied };
    }
    if (groupOf(host, topic, index) === null) {
      return { index, errorCode: ErrorCode.unknownTopicOrPartition };
    }
    const name = partitionName(topic, index);
    const result = results.get(name) ?? { index, errorCode: ErrorCode.none };
    results.set(name, result);
    return result;
  });
  const pending = [...results.keys()];
  try {
    await checkUse(host, peer, groupId);
    do {
      const request = { group: groupId, partitions: pending.splice(0, COMMIT_POSITIONS) };
      const reply = await deleteFor<CommitReply | null>(
        host,
        peer,
        groupId,
        MqCommand.deleteOffsets,
        request,
      );
      if (reply === null) {
        return { errorCode: ErrorCode.unknownGroup };
      }
      for (const result of reply.refused.flatMap((name) => results.get(name) ?? [])) {
        result.errorCode = ErrorCode.groupSubscribed;
      }
    } while (pending.length > 0);
    return { topics: checked };
  } catch (error) {
    return { errorCode: codeOfDeletion(error) };
  }
}
