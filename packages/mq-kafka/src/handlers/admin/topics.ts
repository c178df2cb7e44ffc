import { DEFAULT_PARTITION_OPTIONS } from "@dt/mq/internal";
import type { KafkaHost, KafkaPeer } from "../../kafka-host.ts";
import { ErrorCode, KafkaRejection, orFailure } from "../../protocol/error-code.ts";
import { ADMIN_WAIT_MS, mapPaced, refreshTopics, reserve, type Caller } from "../handler.ts";
import { describeDenial, mayCreate } from "../permissions.ts";
import {
  isTopicName,
  MAX_PARTITIONS,
  namesById,
  NO_TOPIC_ID,
  topicIdOf,
} from "../topic-identity.ts";
import {
  changeConfigs,
  CONFIGS_BYTES,
  DEFAULT_REPLICAS,
  rethrowAsConfigError,
  topicConfigs,
  type ConfigChange,
} from "./topic-configs.ts";

interface NewTopic {
  readonly name: string;
  /** -1 for the default, like `replicationFactor`. */
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly assignments: readonly { readonly brokerIds: readonly number[] }[];
  readonly configs: readonly ConfigChange[];
}

export async function createTopics(
  host: KafkaHost,
  {
    topics,
    validateOnly = false,
  }: { readonly topics: readonly NewTopic[]; readonly validateOnly?: boolean },
  { peer, memory }: Caller,
): Promise<object> {
  await reserve(memory, topics.length * CONFIGS_BYTES);
  await refreshTopics(host);
  const nodeCount = host.nodeCount ?? (await host.brokers()).length;
  const created = await mapPaced(
    [...Map.groupBy(topics, ({ name }) => name)],
    async ([name, [wanted, repeated]]) => {
      const result = await orFailure(async () => {
        if (!mayCreate(host, peer, name)) {
          throw new KafkaRejection(ErrorCode.topicDenied, describeDenial(peer, "create", name));
        }
        if (wanted === undefined || repeated !== undefined) {
          throw new KafkaRejection(ErrorCode.invalidRequest, "the request names the topic twice");
        }
        return create(host, peer, wanted, nodeCount, validateOnly);
      });
      return { name, partitions: -1, replicationFactor: -1, ...result };
    },
  );
  return { topics: created };
}

async function create(
  host: KafkaHost,
  peer: KafkaPeer,
  wanted: NewTopic,
  nodeCount: number,
  validateOnly: boolean,
): Promise<object> {
  const { name, assignments } = wanted;
  // Assignments only determine the number of partitions and replicas. The cluster decides the placement.
  const partitions =
    wanted.partitions === -1
      ? assignments.length || (host.defaultPartitions ?? 1)
      : wanted.partitions;
  const replicas =
    wanted.replicationFactor === -1 ? assignments[0]?.brokerIds.length : wanted.replicationFactor;
  let replicationFactor = replicas ?? Math.min(DEFAULT_REPLICAS, nodeCount);
  if (!isTopicName(name)) {
    throw new KafkaRejection(
      ErrorCode.invalidTopic,
      "a topic name must be 1 to 249 letters, digits, dots, dashes or underscores",
    );
  }
  if (host.topics.find(name) !== null) {
    throw new KafkaRejection(ErrorCode.topicExists, `topic ${name} already exists`);
  }
  if (partitions < 1 || partitions > MAX_PARTITIONS) {
    throw new KafkaRejection(
      ErrorCode.invalidPartitions,
      `a topic must have 1 to ${MAX_PARTITIONS} partitions`,
    );
  }
  if (replicationFactor < 1 || replicationFactor > nodeCount) {
    throw new KafkaRejection(
      ErrorCode.invalidReplicas,
      `the replication factor must be between 1 and the number of nodes (${nodeCount})`,
    );
  }
  const { options, ignored } = changeConfigs(
    DEFAULT_PARTITION_OPTIONS,
    replicationFactor,
    wanted.configs,
  );
  if (!validateOnly) {
    replicationFactor = await host
      .createTopic({ name, partitions, replicas, options }, peer)
      .catch(rethrowAsConfigError);
    if (ignored.length > 0) {
      host.onIgnoredConfigs?.(name, ignored, peer.address);
    }
  }
  const configs = topicConfigs({ ...DEFAULT_PARTITION_OPTIONS, ...options }, replicationFactor);
  return {
    topicId: topicIdOf(host, host.topics.find(name)),
    partitions,
    replicationFactor,
    configs,
  };
}

interface DeleteRequest {
  readonly names?: readonly string[];
  readonly topics?: readonly { readonly name: string | null; readonly topicId: string }[];
}

export async function deleteTopics(
  host: KafkaHost,
  { names = [], topics }: DeleteRequest,
  { peer }: Caller,
): Promise<object> {
  const wanted = topics ?? names.map((name) => ({ name, topicId: NO_TOPIC_ID }));
  const isCurrent = await refreshTopics(host, ADMIN_WAIT_MS);
  const byId = await namesById(host, wanted);
  const responses = await mapPaced(wanted, async ({ name: given, topicId }) => {
    const name = topicId === NO_TOPIC_ID ? given : (byId.get(topicId) ?? null);
    const result = await orFailure(async () => {
      if (!host.access.allows(peer, "admin", name ?? "")) {
        throw new KafkaRejection(
          ErrorCode.topicDenied,
          `deleting the topic ${JSON.stringify(given?.slice(0, 249) ?? topicId)} requires a cluster administrator, which ${peer.identity.kind}:${peer.identity.name} is not`,
        );
      }
      if (topicId !== NO_TOPIC_ID && !isCurrent) {
        // The name may belong to a new topic by now.
        throw new KafkaRejection(ErrorCode.requestTimedOut, "the cluster metadata is unavailable");
      }
      if (name === null || !isTopicName(name)) {
        const code = name === null ? ErrorCode.unknownTopicId : ErrorCode.unknownTopicOrPartition;
        throw new KafkaRejection(code, "the topic does not exist");
      }
      await host.deleteTopic(name, peer);
    });
    return { name, topicId, ...result };
  });
  return { responses };
}
