import { randomBytes } from "node:crypto";
import { decodeFetchReply, encodeFetch, MqCommand, type SeekTarget } from "@dt/mq";
import { findMessageTime } from "@dt/mq/internal";
import { pace } from "@dt/rpc/internal";
import { codeOf, ErrorCode } from "../protocol/error-code.ts";
import type { Broker, KafkaHost, KafkaPeer } from "../kafka-host.ts";
import {
  eachPartition,
  findOffset,
  forEachPaced,
  groupOf,
  mapPaced,
  type Caller,
  type TopicPart,
} from "./handler.ts";
import { BUDGET_EXHAUSTED, ProtocolError } from "../protocol/protocol-error.ts";
import { clusterOperations, NOT_ASKED, topicOperations } from "./operations.ts";
import { readTopicConfigs, type TopicConfig } from "./topic-configs.ts";

interface MetadataRequest {
  readonly topics: readonly { readonly name: string }[] | null;
  readonly allowAutoTopicCreation?: boolean;
  readonly includeTopicAuthorizedOperations?: boolean;
  readonly includeClusterAuthorizedOperations?: boolean;
}

/** Kafka's rule for topic names. */
const NAME = /^[A-Za-z0-9._-]{1,249}$/u;
/** The most topics that one Metadata request creates. The client's retry creates the next ones. */
const MAX_CREATED_TOPICS = 100;
/** The estimated heap of one partition in a Metadata response. */
const PARTITION_BYTES = 300;
/** A lookup by time reads a batch, so fewer of them run concurrently. */
const LOOKUP_WIDTH = 32;
const LATEST = -1;
const EARLIEST = -2;
const NO_BATCH = Buffer.alloc(0);

export async function metadata(
  host: KafkaHost,
  request: MetadataRequest,
  { version, peer, memory }: Caller,
): Promise<object> {
  const { topics, allowAutoTopicCreation = true } = request;
  const isAll = topics === null || (version === 0 && topics.length === 0);
  const distinct = new Set<string>();
  await forEachPaced(isAll ? host.topics.all() : topics, ({ name }) => distinct.add(name));
  const names = [...distinct];
  const brokers = await host.brokers();
  let createdCount = 0;
  const found = await mapPaced(names, async (name) => {
    const errorCode = checkTopic(host, peer, name, allowAutoTopicCreation);
    const mayCreate = errorCode === null && createdCount++ < MAX_CREATED_TOPICS;
    return {
      name,
      errorCode: mayCreate
        ? await autoCreate(host, name)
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
  if (!memory.tryGrow(count * PARTITION_BYTES) && !(await memory.grow(count * PARTITION_BYTES))) {
    throw new ProtocolError(BUDGET_EXHAUSTED);
  }
  await pace(count);
  // If nodes report different leaders, a client fetches from both and receives duplicates.
  await host.findLeaders(groupIds);
  await pace(count);
  const placed = await eachPartition(listed, (_, groupId, index) =>
    partitionOf(host, brokers, groupId, index),
  );
  let at = 0;
  const described = await mapPaced(found, ({ name, errorCode }) => ({
    name,
    errorCode,
    authorizedOperations:
      request.includeTopicAuthorizedOperations === true
        ? topicOperations(host, peer, name)
        : NOT_ASKED,
    partitions: placed[at++]?.partitions,
  }));
  return {
    brokers: brokers.map((broker) => ({ ...broker, rack: null })),
    clusterId: host.clusterId,
    controllerId: host.nodeId,
    topics: described,
    clusterAuthorizedOperations:
      request.includeClusterAuthorizedOperations === true
        ? clusterOperations(host, peer)
        : NOT_ASKED,
  };
}

/** Every node forwards requests to the leader, so this node can be reported when the leader is unknown. */
function partitionOf(
  host: KafkaHost,
  brokers: readonly Broker[],
  groupId: number,
  index: number,
): object {
  const leader = host.leaderOf(groupId);
  const isBroker = brokers.some(({ nodeId }) => nodeId === leader);
  const leaderId = isBroker ? leader : host.nodeId;
  return {
    errorCode: 0,
    index,
    leaderId,
    leaderEpoch: -1,
    replicaNodes: [leaderId],
    isrNodes: [leaderId],
  };
}

/** Returns the error code of a topic, or null if the topic should be created. */
function checkTopic(
  host: KafkaHost,
  peer: KafkaPeer,
  name: string,
  mayCreate: boolean,
): ErrorCode | null {
  if (!NAME.test(name)) {
    return ErrorCode.invalidTopic;
  }
  if (host.topics.find(name) !== null) {
    return ErrorCode.none;
  }
  if (!mayCreate) {
    return ErrorCode.unknownTopicOrPartition;
  }
  return host.access.allows(peer, "admin", name) ? null : ErrorCode.topicDenied;
}

async function autoCreate(host: KafkaHost, name: string): Promise<ErrorCode> {
  try {
    await host.createTopic({ name, partitions: 1, replicas: undefined });
    return host.topics.find(name) === null ? ErrorCode.leaderNotAvailable : ErrorCode.none;
  } catch (error) {
    // Another client is creating the topic concurrently.
    return codeOf(error) === ErrorCode.topicExists ? ErrorCode.leaderNotAvailable : codeOf(error);
  }
}

interface OffsetsRequest {
  readonly topics: readonly TopicPart<{ readonly index: number; readonly timestamp: number }>[];
}

export async function listOffsets(
  host: KafkaHost,
  { topics }: OffsetsRequest,
  { peer }: Caller,
): Promise<object> {
  return {
    topics: await eachPartition(
      topics,
      async (topic, { index, timestamp }) => {
        const groupId = groupOf(host, topic, index);
        const nothing = { index, timestamp: -1, offset: -1, leaderEpoch: -1 };
        if (!host.access.allows(peer, "read", topic)) {
          return { ...nothing, errorCode: ErrorCode.topicDenied };
        }
        if (groupId === null) {
          return { ...nothing, errorCode: ErrorCode.unknownTopicOrPartition };
        }
        try {
          const target = toSeekTarget(timestamp);
          const offset = await findOffset(host, groupId, target);
          if (typeof target === "string") {
            return { ...nothing, offset, errorCode: ErrorCode.none };
          }
          const { parts } = await host.channel.call(
            MqCommand.fetch,
            groupId,
            encodeFetch,
            { maxBytes: 1, waitMs: 0, parts: [{ groupId, offset }] },
            decodeFetchReply,
            { idempotent: true },
          );
          const batch = parts[0]?.bytes ?? NO_BATCH;
          // An empty batch means that no message has this timestamp or a later one.
          return batch.length === 0
            ? { ...nothing, errorCode: ErrorCode.none }
            : {
                ...nothing,
                timestamp: await findMessageTime(batch, offset),
                offset,
                errorCode: ErrorCode.none,
              };
        } catch (error) {
          return { ...nothing, errorCode: codeOf(error) };
        }
      },
      LOOKUP_WIDTH,
    ),
  };
}

function toSeekTarget(timestamp: number): SeekTarget {
  if (timestamp === LATEST) {
    return "latest";
  }
  return timestamp === EARLIEST ? "earliest" : { timestampMs: Math.max(0, timestamp) };
}

interface CreateRequest {
  readonly topics: readonly {
    readonly name: string;
    readonly partitions: number;
    readonly replicationFactor: number;
    readonly assignments: readonly { readonly brokerIds: readonly number[] }[];
    readonly configs: readonly TopicConfig[];
  }[];
  readonly validateOnly: boolean;
}

export async function createTopics(
  host: KafkaHost,
  { topics, validateOnly }: CreateRequest,
  { peer }: Caller,
): Promise<object> {
  const created = mapPaced(topics, async (wanted) => {
    const { name, assignments } = wanted;
    // Assignments only determine the number of partitions and replicas. The cluster decides the placement.
    const partitions = wanted.partitions === -1 ? assignments.length || 1 : wanted.partitions;
    const replicas =
      wanted.replicationFactor > 0 ? wanted.replicationFactor : assignments[0]?.brokerIds.length;
    const respond = (
      errorCode: ErrorCode,
      errorMessage: string | null,
      replicationFactor: number = replicas ?? -1,
    ): object => {
      return { name, errorCode, errorMessage, partitions, replicationFactor, configs: null };
    };
    if (!host.access.allows(peer, "admin", name)) {
      return respond(ErrorCode.topicDenied, "creating a topic requires the admin permission");
    }
    if (partitions < 1) {
      return respond(ErrorCode.invalidPartitions, "a topic must have at least one partition");
    }
    if (host.topics.find(name) !== null) {
      return respond(ErrorCode.topicExists, `topic ${name} already exists`);
    }
    const options = readTopicConfigs(wanted.configs);
    if (typeof options === "string") {
      return respond(ErrorCode.invalidConfig, options);
    }
    if (validateOnly) {
      return respond(NAME.test(name) ? ErrorCode.none : ErrorCode.invalidTopic, null);
    }
    try {
      return respond(
        ErrorCode.none,
        null,
        await host.createTopic({ name, partitions, replicas, options }),
      );
    } catch (error) {
      return respond(codeOf(error), error instanceof Error ? error.message : null);
    }
  });
  return { topics: await created };
}

interface DeleteRequest {
  readonly names?: readonly string[];
  readonly topics?: readonly { readonly name: string | null }[];
}

export async function deleteTopics(
  host: KafkaHost,
  { names = [], topics = [] }: DeleteRequest,
  { peer }: Caller,
): Promise<object> {
  const wanted = [...names, ...topics.map(({ name }) => name)];
  const responses = mapPaced(wanted, async (name) => {
    if (!host.access.allows(peer, "admin", name ?? "")) {
      const errorMessage = "deleting a topic requires the admin permission";
      return { name, errorCode: ErrorCode.topicDenied, errorMessage };
    }
    try {
      // Topic IDs are not supported.
      await (name === null ? Promise.reject(unknownTopic()) : host.deleteTopic(name));
      return { name, errorCode: ErrorCode.none, errorMessage: null };
    } catch (error) {
      const errorMessage = error instanceof Error ? error.message : null;
      return { name, errorCode: codeOf(error), errorMessage };
    }
  });
  return { responses: await responses };
}

function unknownTopic(): Error {
  return Object.assign(new Error("topic IDs are not supported; use the topic name"), {
    code: "DT_MQ_TOPIC_UNKNOWN",
  });
}

/** Assigns a producer ID of 53 random bits. */
export function initProducerId(
  _host: KafkaHost,
  { transactionalId }: { readonly transactionalId: string | null },
): object {
  if (transactionalId !== null) {
    return { errorCode: ErrorCode.transactionsDenied, producerId: -1, producerEpoch: -1 };
  }
  const bytes = randomBytes(8);
  const producerId = (bytes.readUInt32BE(0) >>> 11) * 0x1_0000_0000 + bytes.readUInt32BE(4);
  return { errorCode: ErrorCode.none, producerId, producerEpoch: 0 };
}
