import { DEFAULT_PARTITION_OPTIONS, type PartitionOptions } from "@dt/mq";

export interface TopicConfig {
  readonly name: string;
  readonly value: string | null;
}

/** What Kafka calls the options of a topic. -1 stands for no limit there. */
export const OPTIONS: Readonly<Record<string, keyof PartitionOptions>> = {
  "retention.ms": "retentionMs",
  "retention.bytes": "retentionBytes",
  "max.message.bytes": "maxBatchBytes",
};

/**
 * The options of a topic that a client creates, or why there can be no such topic. What has no meaning here is left out, but for what
 * would lose messages: one who wants a topic compacted expects the last message of each key to stay.
 */
export function readTopicConfigs(
  configs: readonly TopicConfig[],
): Partial<PartitionOptions> | string {
  const options: Partial<Record<keyof PartitionOptions, number | null>> = {};
  for (const { name, value } of configs) {
    const option = Object.hasOwn(OPTIONS, name) ? OPTIONS[name] : undefined;
    if (name === "cleanup.policy" && value !== null && value !== "delete") {
      return `cleanup.policy: ${value} is not possible; topics only delete their oldest messages`;
    }
    if (option !== undefined && value !== null) {
      if (!/^-?\d+$/u.test(value)) {
        return `${name}: ${value} is no integer`;
      }
      options[option] = Number(value) === -1 ? null : Number(value);
    }
  }
  return options as Partial<PartitionOptions>;
}

/** What is done with a setting, by the numbers of Kafka's protocol. */
const Operation = { set: 0, delete: 1 } as const;

export interface ConfigChange extends TopicConfig {
  /** Missing in a request that names all settings. */
  readonly operation?: number;
}

/**
 * The options that a topic has after changes, or why they are refused. Unlike one who creates a topic, whoever changes a setting
 * relies on it.
 */
export function changeTopicConfigs(
  changes: readonly ConfigChange[],
): Partial<PartitionOptions> | string {
  const isWhole = changes.every(({ operation }) => operation === undefined);
  const defaults: Partial<Record<keyof PartitionOptions, number | null>> = {};
  for (const { name, operation = Operation.set } of changes) {
    const option = Object.hasOwn(OPTIONS, name) ? OPTIONS[name] : undefined;
    if (option === undefined && name !== "cleanup.policy") {
      return `${name}: a topic has no such setting here; it has ${Object.keys(OPTIONS).join(", ")}`;
    }
    if (operation !== Operation.set && operation !== Operation.delete) {
      return `${name}: it is no list`;
    }
    if (option !== undefined && operation === Operation.delete) {
      defaults[option] = DEFAULT_PARTITION_OPTIONS[option];
    }
  }
  const given = readTopicConfigs(changes.filter(({ operation }) => operation !== Operation.delete));
  return typeof given === "string"
    ? given
    : { ...(isWhole ? DEFAULT_PARTITION_OPTIONS : {}), ...(defaults as object), ...given };
}
