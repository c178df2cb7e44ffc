import type { PartitionOptions } from "@dt/mq";
import { DEFAULT_PARTITION_OPTIONS } from "@dt/mq/internal";
import type { KafkaHost } from "../../kafka-host.ts";
import { ErrorCode, KafkaRejection, orFailure } from "../../protocol/error-code.ts";
import { MAX_TIMEOUT_MS } from "../groups/membership.ts";
import { MAX_METADATA_LENGTH } from "../groups/offsets.ts";
import {
  ADMIN_WAIT_MS,
  mapPaced,
  refreshTopics,
  reserve,
  type Caller,
  type Handler,
} from "../handler.ts";
import { describeDenial, mayCreate } from "../permissions.ts";
import {
  changeConfigs,
  CONFIGS_BYTES,
  ConfigType,
  DEFAULT_REPLICAS,
  rethrowAsConfigError,
  Source,
  topicConfigs,
  type Config,
  type ConfigChange,
} from "./topic-configs.ts";

/** Values from the Kafka protocol. */
const ResourceType = { topic: 2, broker: 4 } as const;

interface Resource {
  readonly resourceType: number;
  readonly resourceName: string;
}

interface DescribeRequest {
  readonly resources: readonly (Resource & { readonly names: readonly string[] | null })[];
  readonly includeSynonyms?: boolean;
}

export async function describeConfigs(
  host: KafkaHost,
  { resources, includeSynonyms = false }: DescribeRequest,
  { peer, memory }: Caller,
): Promise<object> {
  await reserve(memory, resources.length * CONFIGS_BYTES);
  await refreshTopics(host);
  const ofBroker = await brokerConfigs(host);
  const configsOf = ({ resourceType, resourceName }: Resource): readonly Config[] => {
    if (resourceType === ResourceType.topic) {
      if (!host.access.allows(peer, "read", resourceName)) {
        throw new KafkaRejection(ErrorCode.topicDenied, describeDenial(peer, "read", resourceName));
      }
      return topicConfigs(...settingsOf(host, resourceName));
    }
    if (resourceType !== ResourceType.broker || !["", String(host.nodeId)].includes(resourceName)) {
      throw new KafkaRejection(
        ErrorCode.invalidRequest,
        `this node describes only topics and broker ${host.nodeId}`,
      );
    }
    // The empty name stands for the cluster's dynamic defaults.
    return resourceName === "" ? [] : ofBroker;
  };
  const results = await mapPaced(resources, async (resource) => {
    const result = await orFailure(async () => {
      const all = configsOf(resource);
      const names = [...new Set(resource.names)];
      const wanted =
        names.length === 0
          ? all
          : names.flatMap((each) => all.find(({ name }) => name === each) ?? []);
      return { configs: includeSynonyms ? wanted.map(withSynonym) : wanted };
    });
    return { ...resource, ...result };
  });
  return { results };
}

function withSynonym(config: Config): object {
  const { name, value, configSource: source } = config;
  return { ...config, synonyms: [{ name, value, source }] };
}

function settingsOf(host: KafkaHost, topic: string): [options: PartitionOptions, replicas: number] {
  const [groupId] = host.topics.find(topic)?.groupIds ?? [];
  if (groupId === undefined) {
    throw new KafkaRejection(ErrorCode.unknownTopicOrPartition, `topic ${topic} does not exist`);
  }
  return [host.optionsOf(groupId), host.replicasOf?.(groupId).all.length ?? 1];
}

/** The configs of a Kafka broker that have a counterpart in dt. */
async function brokerConfigs(host: KafkaHost): Promise<readonly Config[]> {
  const brokers = await host.brokers();
  const replicas = Math.min(DEFAULT_REPLICAS, host.nodeCount ?? brokers.length);
  const { boolean, string, int } = ConfigType;
  const own = [
    ["broker.id", int, host.nodeId],
    ["node.id", int, host.nodeId],
    ["broker.rack", string, brokers.find(({ nodeId }) => nodeId === host.nodeId)?.rack],
    ["num.partitions", int, host.defaultPartitions ?? 1],
    ["default.replication.factor", int, replicas],
    ["auto.create.topics.enable", boolean, host.autoCreateTopics ?? true],
    ["delete.topic.enable", boolean, true],
    ["group.max.session.timeout.ms", int, MAX_TIMEOUT_MS],
    ["offset.metadata.max.bytes", int, MAX_METADATA_LENGTH],
  ] as const;
  return [
    ...own.map(([name, configType, value]) => ({
      name,
      value: value?.toString() ?? null,
      configType,
      configSource: Source.broker,
      isDefault: false,
      readOnly: true,
    })),
    ...topicConfigs(DEFAULT_PARTITION_OPTIONS, replicas).map((config) => ({
      ...config,
      name: config.brokerName ?? config.name,
      readOnly: true,
    })),
  ];
}

interface AlterRequest {
  readonly resources: readonly (Resource & { readonly configs: readonly ConfigChange[] })[];
  readonly validateOnly: boolean;
}

/** Resets the configs that the request omits. */
export const alterConfigs: Handler = (host, request, caller) => alter(host, request, caller, true);
export const incrementalAlterConfigs: Handler = (host, request, caller) =>
  alter(host, request, caller, false);

async function alter(
  host: KafkaHost,
  { resources, validateOnly }: AlterRequest,
  { peer }: Caller,
  isReplacing: boolean,
): Promise<object> {
  const isCurrent = await refreshTopics(host, ADMIN_WAIT_MS);
  const responses = await mapPaced(resources, async ({ resourceType, resourceName, configs }) => {
    const result = await orFailure(async () => {
      if (resourceType !== ResourceType.topic) {
        throw new KafkaRejection(
          ErrorCode.invalidRequest,
          "only topic configs can be changed; configure nodes in their configuration files",
        );
      }
      if (!mayCreate(host, peer, resourceName)) {
        throw new KafkaRejection(
          ErrorCode.topicDenied,
          describeDenial(peer, "create", resourceName),
        );
      }
      if (!isCurrent) {
        throw new KafkaRejection(ErrorCode.requestTimedOut, "the cluster metadata is unavailable");
      }
      const { options, ignored } = changeConfigs(
        ...settingsOf(host, resourceName),
        configs,
        isReplacing,
      );
      if (!validateOnly) {
        await host.alterTopic(resourceName, { options }, peer).catch(rethrowAsConfigError);
        if (ignored.length > 0) {
          host.onIgnoredConfigs?.(resourceName, ignored, peer.address);
        }
      }
    });
    return { resourceType, resourceName, ...result };
  });
  return { responses };
}
