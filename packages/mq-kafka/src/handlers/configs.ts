import { DEFAULT_PARTITION_OPTIONS, type PartitionOptions } from "@dt/mq";
import { codeOf, ErrorCode } from "../protocol/error-code.ts";
import type { KafkaHost } from "../kafka-host.ts";
import { BUDGET_EXHAUSTED, ProtocolError } from "../protocol/protocol-error.ts";
import { mapPaced, type Caller } from "./handler.ts";
import { changeTopicConfigs, OPTIONS, type ConfigChange } from "./topic-configs.ts";

/** Values from the Kafka protocol. */
const ResourceType = { topic: 2, broker: 4 } as const;
const Source = { topic: 1, default: 5 } as const;
const ConfigType = { string: 2, long: 5, list: 7 } as const;

/** The estimated heap of one described topic. */
const RESOURCE_BYTES = 2000;

interface Resource {
  readonly resourceType: number;
  readonly resourceName: string;
}

interface Config {
  readonly name: string;
  readonly value: string;
  readonly configSource: number;
  readonly configType: number;
  readonly readOnly?: boolean;
}

/** Read-only configs that are the same for every topic. */
const FIXED: readonly Config[] = [
  { name: "cleanup.policy", value: "delete", configType: ConfigType.list },
  { name: "compression.type", value: "producer", configType: ConfigType.string },
  { name: "message.timestamp.type", value: "CreateTime", configType: ConfigType.string },
].map((config) => ({ ...config, configSource: Source.default, readOnly: true }));

interface DescribeRequest {
  readonly resources: readonly (Resource & { readonly names: readonly string[] | null })[];
  readonly includeSynonyms?: boolean;
}

/** Describes topic configs. Broker configs are empty, because nodes are configured through files. */
export async function describeConfigs(
  host: KafkaHost,
  { resources, includeSynonyms = false }: DescribeRequest,
  { peer, memory }: Caller,
): Promise<object> {
  const bytes = resources.length * RESOURCE_BYTES;
  if (!memory.tryGrow(bytes) && !(await memory.grow(bytes))) {
    throw new ProtocolError(BUDGET_EXHAUSTED);
  }
  const results = await mapPaced(resources, ({ resourceType, resourceName, names }) => {
    const respond = (errorCode: ErrorCode, configs: readonly Config[]): object => ({
      errorCode,
      errorMessage: null,
      resourceType,
      resourceName,
      configs: (names === null || names.length === 0
        ? configs
        : [...new Set(names)].flatMap((wanted) => configs.find(({ name }) => name === wanted) ?? [])
      ).map((config) => ({
        ...config,
        isDefault: config.configSource === Source.default,
        documentation: null,
        synonyms: includeSynonyms
          ? [{ name: config.name, value: config.value, source: config.configSource }]
          : [],
      })),
    });
    if (resourceType === ResourceType.broker) {
      return respond(ErrorCode.none, []);
    }
    if (resourceType !== ResourceType.topic) {
      return respond(ErrorCode.invalidRequest, []);
    }
    if (!host.access.allows(peer, "read", resourceName)) {
      return respond(ErrorCode.topicDenied, []);
    }
    const [groupId] = host.topics.find(resourceName)?.groupIds ?? [];
    return groupId === undefined
      ? respond(ErrorCode.unknownTopicOrPartition, [])
      : respond(ErrorCode.none, [...configsOf(host.optionsOf(groupId)), ...FIXED]);
  });
  return { results };
}

function configsOf(options: PartitionOptions): readonly Config[] {
  return Object.entries(OPTIONS).map(([name, option]) => {
    const isDefault = options[option] === DEFAULT_PARTITION_OPTIONS[option];
    return {
      name,
      value: String(options[option] ?? -1),
      configSource: isDefault ? Source.default : Source.topic,
      configType: ConfigType.long,
    };
  });
}

interface AlterRequest {
  readonly resources: readonly (Resource & { readonly configs: readonly ConfigChange[] })[];
  readonly validateOnly: boolean;
}

export async function alterConfigs(
  host: KafkaHost,
  { resources, validateOnly }: AlterRequest,
  { peer }: Caller,
): Promise<object> {
  const responses = mapPaced(resources, async ({ resourceType, resourceName, configs }) => {
    const respond = (errorCode: ErrorCode, errorMessage: string | null): object => {
      return { errorCode, errorMessage, resourceType, resourceName };
    };
    if (resourceType !== ResourceType.topic) {
      return respond(
        ErrorCode.invalidRequest,
        "only topic configs can be changed; configure nodes in their configuration files",
      );
    }
    if (!host.access.allows(peer, "admin", resourceName)) {
      return respond(ErrorCode.topicDenied, "changing a topic requires the admin permission");
    }
    if (host.topics.find(resourceName) === null) {
      return respond(ErrorCode.unknownTopicOrPartition, `topic ${resourceName} does not exist`);
    }
    const options = changeTopicConfigs(configs);
    if (typeof options === "string") {
      return respond(ErrorCode.invalidConfig, options);
    }
    try {
      if (!validateOnly) {
        await host.alterTopic(resourceName, { options });
      }
      return respond(ErrorCode.none, null);
    } catch (error) {
      const message = error instanceof Error ? error.message : null;
      const code = codeOf(error);
      return respond(code === ErrorCode.invalidTopic ? ErrorCode.invalidConfig : code, message);
    }
  });
  return { responses: await responses };
}
