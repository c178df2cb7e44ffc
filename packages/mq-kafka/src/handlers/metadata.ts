import { pace } from "@dt/rpc/internal";
import type { Broker, KafkaHost, KafkaPeer } from "../kafka-host.ts";
import { codeOf, ErrorCode } from "../protocol/error-code.ts";
import {
  brokerIdOf,
  eachPartition,
  forEachPaced,
  isOffline,
  mapPaced,
  refreshTopics,
  reserve,
  type Caller,
  type TopicPart,
} from "./handler.ts";
import { knownEpoch } from "./leader-epochs.ts";
import { clusterOperations, NOT_ASKED, topicOperations } from "./operations.ts";
import { mayCreate } from "./permissions.ts";
import { isTopicName, namesById, NO_TOPIC_ID, topicIdOf } from "./topic-identity.ts";

interface ClusterRequest {
  readonly includeClusterAuthorizedOperations?: boolean;
  readonly endpointType?: number;
}

interface MetadataRequest extends ClusterRequest {
  readonly topics: readonly { readonly name: string | null; readonly topicId?: string }[] | null;
  readonly allowAutoTopicCreation?: boolean;
  readonly includeTopicAuthorizedOperations?: boolean;
}

/** The most topics that one Metadata request creates. The client's retry creates the next ones. */
const MAX_CREATED_TOPICS = 100;
/** The estimated heap of one partition in a Metadata response. */
const PARTITION_BYTES = 400;
const BROKER_ENDPOINT = 1;
/** Monitoring tools ask for Kafka's internal topics, which dt does not have. */
const INTERNAL_TOPICS = new Set(["__consumer_offsets", "__transaction_state"]);

export async function describeCluster(
  host: KafkaHost,
  request: ClusterRequest,
  { peer }: Caller,
): Promise<object> {
  const { endpointType = BROKER_ENDPOINT } = request;
  return endpointType === BROKER_ENDPOINT
    ? { brokers: await host.brokers(), ...clusterOf(host, request, peer), endpointType }
    : {
        errorCode: ErrorCode.wrongEndpointType,
        errorMessage: "dt has no controller endpoint; use bootstrap.servers",
      };
}

/** Every node accepts administrative requests, so each names itself as the controller unless it is cut off. */
function clusterOf(host: KafkaHost, request: ClusterRequest, peer: KafkaPeer): object {
  return {
    clusterId: host.clusterId,
    controllerId: host.standInId ?? host.nodeId,
    clusterAuthorizedOperations:
      request.includeClusterAuthorizedOperations === true
        ? clusterOperations(host, peer)
        : NOT_ASKED,
  };
}

export async function metadata(
  host: KafkaHost,
  request: MetadataRequest,
  { version, peer, memory }: Caller,
): Promise<object> {
  const { allowAutoTopicCreation = true } = request;
  const topics = version === 0 && request.topics?.length === 0 ? null : request.topics;
  // The client may have just changed a topic through another node.
  const isCurrent = topics?.length === 0 || (await refreshTopics(host));
  const { names, unknownIds } = await namesOf(host, topics ?? visibleTopics(host, peer), version);
  const isAutomatic = allowAutoTopicCreation && host.autoCreateTopics !== false;
  let createdCount = 0;
  const found = await mapPaced(names, async (name) => {
    const errorCode = checkTopic(host, peer, name, isCurrent, isAutomatic);
    const isCreated = errorCode === null && createdCount++ < MAX_CREATED_TOPICS;
    return {
      name,
      errorCode: isCreated
        ? await autoCreate(host, peer, name)
        : (errorCode ?? ErrorCode.leaderNotAvailable),
    };
  });
  const listed: TopicPart<number>[] = [];
  const groupIds: number[] = [];
  await forEachPaced(names, (name) => {
    const partitions = host.topics.find(name)?.groupIds ?? [];
    listed.push({ name, partitions });
    partitions.forEach((groupId) => groupIds.push(groupId));
  });
  const count = names.length + groupIds.length;
  await reserve(memory, count * PARTITION_BYTES);
  await pace(count);
  // If nodes report different leaders, a client fetches from both and receives duplicates.
  await host.findLeaders(groupIds);
  const brokers = await host.brokers();
  await pace(count);
  const placed = await eachPartition(listed, (_, groupId, index) =>
    partitionOf(host, brokers, groupId, index),
  );
  let at = 0;
  const described = await mapPaced(found, ({ name, errorCode }) => ({
    name,
    topicId: topicIdOf(host, host.topics.find(name)),
    errorCode,
    authorizedOperations:
      request.includeTopicAuthorizedOperations === true
        ? topicOperations(host, peer, name)
        : NOT_ASKED,
    partitions: placed[at++]?.partitions,
  }));
  const unknown = unknownIds.map((topicId) => ({
    topicId,
    errorCode: ErrorCode.unknownTopicId,
    authorizedOperations: NOT_ASKED,
  }));
  return { ...clusterOf(host, request, peer), brokers, topics: [...described, ...unknown] };
}

/** As in Kafka, the list of all topics omits the forbidden ones, so that a pattern does not subscribe to them. */
function visibleTopics({ topics, access }: KafkaHost, peer: KafkaPeer): { name: string }[] {
  return topics.all().filter(({ name }) => access.shows?.(peer, name) ?? true);
}

/** Returns each name once. From version 12, a request may identify topics by ID. */
async function namesOf(
  host: KafkaHost,
  topics: NonNullable<MetadataRequest["topics"]>,
  version: number,
): Promise<{ names: string[]; unknownIds: string[] }> {
  const byId = await namesById(host, topics);
  const names = new Set<string>();
  const unknownIds: string[] = [];
  await forEachPaced(topics, ({ name, topicId = NO_TOPIC_ID }) => {
    const found = topicId === NO_TOPIC_ID || version < 12 ? (name ?? "") : byId.get(topicId);
    if (found === undefined) {
      unknownIds.push(topicId);
    } else {
      names.add(found);
    }
  });
  return { names: [...names], unknownIds };
}

function partitionOf(
  host: KafkaHost,
  brokers: readonly Broker[],
  groupId: number,
  index: number,
): object {
  const leader = host.leaderOf(groupId);
  const leaderId = brokerIdOf(host, brokers, groupId);
  const { all = [leaderId], inSync = all, offline = [] } = host.replicasOf?.(groupId) ?? {};
  const isLost = offline.length > 0 && host.standInId === undefined && isOffline(host, groupId);
  return {
    errorCode: isLost ? ErrorCode.leaderNotAvailable : ErrorCode.none,
    index,
    leaderId: isLost ? -1 : leaderId,
    leaderEpoch: knownEpoch(host, groupId),
    // Tools take the first replica for the preferred leader.
    replicaNodes: all.toSorted((a, b) => Number(b === leader) - Number(a === leader)),
    isrNodes: inSync,
    offlineReplicas: offline,
  };
}

/** Returns the error code of a topic, or null if the topic should be created. */
function checkTopic(
  host: KafkaHost,
  peer: KafkaPeer,
  name: string,
  isCurrent: boolean,
  isAutomatic: boolean,
): ErrorCode | null {
  if (!isTopicName(name)) {
    return ErrorCode.invalidTopic;
  }
  if (host.topics.find(name) !== null) {
    return ErrorCode.none;
  }
  if (!isCurrent) {
    return ErrorCode.leaderNotAvailable;
  }
  if (!isAutomatic || INTERNAL_TOPICS.has(name)) {
    return ErrorCode.unknownTopicOrPartition;
  }
  return mayCreate(host, peer, name) ? null : ErrorCode.topicDenied;
}

async function autoCreate(host: KafkaHost, peer: KafkaPeer, name: string): Promise<ErrorCode> {
  try {
    await host.createTopic(
      { name, partitions: host.defaultPartitions ?? 1, replicas: undefined },
      peer,
    );
    return host.topics.find(name) === null ? ErrorCode.leaderNotAvailable : ErrorCode.none;
  } catch (error) {
    const code = codeOf(error, ErrorCode.leaderNotAvailable);
    // Another client is creating the topic concurrently.
    return code === ErrorCode.topicExists ? ErrorCode.leaderNotAvailable : code;
  }
}
