import { DEFAULT_PARTITION_OPTIONS, type PartitionOptions } from "@dt/mq";

export interface TopicConfig {
  readonly name: string;
  readonly value: string | null;
}

/** Maps Kafka's topic config names to options. In Kafka, -1 means no limit. */
export const OPTIONS: Readonly<Record<string, keyof PartitionOptions>> = {
  "retention.ms": "retentionMs",
  "retention.bytes": "retentionBytes",
  "max.message.bytes": "maxBatchBytes",
};

/**
 * Returns the options for a new topic, or an error message. Unknown configs are ignored. Compaction is
 * rejected, because the client would expect the last message of each key to be retained.
 */
export function readTopicConfigs(
  configs: readonly TopicConfig[],
): Partial<PartitionOptions> | string {
  const options: Partial<Record<keyof PartitionOptions, unknown>> = {};
  for (const { name, value } of configs) {
    const option = Object.hasOwn(OPTIONS, name) ? OPTIONS[name] : undefined;
    if (name === "cleanup.policy" && value !== null && value !== "delete") {
      return `cleanup.policy: ${value} is not supported; the only policy is delete`;
    }
    if (option !== undefined && value !== null) {
      if (!/^-?\d+$/u.test(value)) {
        return `${name}: ${value} is not an integer`;
      }
      options[option] = Number(value) === -1 ? null : Number(value);
    }
  }
  return options as Partial<PartitionOptions>;
}

/** The config operations of the Kafka protocol. */
const Operation = { set: 0, delete: 1 } as const;

export interface ConfigChange extends TopicConfig {
  /** Omitted in a request that replaces all configs. */
  readonly operation?: number;
}

/**
 * Returns a topic's changed options, or an error message. Unlike at creation, unknown configs are
 * rejected, because a client that changes a config relies on it.
 */
export function changeTopicConfigs(
  changes: readonly ConfigChange[],
): Partial<PartitionOptions> | string {
  const isWhole = changes.every(({ operation }) => operation === undefined);
  const defaults: Partial<Record<keyof PartitionOptions, unknown>> = {};
  for (const { name, operation = Operation.set } of changes) {
    const option = Object.hasOwn(OPTIONS, name) ? OPTIONS[name] : undefined;
    if (option === undefined && name !== "cleanup.policy") {
      return `${name}: unsupported topic config; the supported configs are ${Object.keys(OPTIONS).join(", ")}`;
    }
    if (operation !== Operation.set && operation !== Operation.delete) {
      return `${name}: append and subtract are not supported for this config`;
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
