import type { PartitionOptions } from "@dt/mq";
import { DEFAULT_PARTITION_OPTIONS, resolvePartitionOptions } from "@dt/mq/internal";
import { codeOf, ErrorCode, KafkaRejection } from "../../protocol/error-code.ts";

/** Values from the Kafka protocol. */
export const Source = { topic: 1, broker: 4, default: 5 } as const;
export const ConfigType = { boolean: 1, string: 2, int: 3, long: 5, list: 7 } as const;
const Operation = { set: 0, delete: 1, append: 2, subtract: 3 } as const;

export const DEFAULT_REPLICAS = 3;
/** The estimated heap of one topic's configs in a response. */
export const CONFIGS_BYTES = 4000;
/** How far a message's timestamp may be ahead of the leader's clock. */
const MAX_AHEAD_MS = 3_600_000;
const NO_LIMIT = "9223372036854775807";

/** A config as responses describe it. */
export interface Config {
  readonly name: string;
  /** The broker config that holds the default of a topic config. */
  readonly brokerName?: string;
  readonly value: string | null;
  readonly configType: number;
  readonly configSource: number;
  readonly isDefault: boolean;
  readonly readOnly: boolean;
}

export interface ConfigChange {
  readonly name: string;
  readonly value: string | null;
  readonly operation?: number;
}

/** A topic config. Creating, validating, altering and describing a topic all use this definition. */
interface Setting {
  readonly brokerName: string;
  readonly type: number;
  /** Whether no client can change the value. */
  readonly isFixed?: boolean;
  show(options: PartitionOptions, replicas: number): string;
  /** Returns the options that the value stands for. Throws if dt cannot honor the value. */
  parse(value: string, replicas: number): Partial<PartitionOptions>;
}

function integer(value: string, min: number): number {
  if (!/^[-+]?\d+$/u.test(value) || Number(value) < min) {
    throw new Error(`must be an integer of at least ${min}`);
  }
  return Number(value);
}

/** Retention only promises a minimum, so a value below `least` is raised. -1 and huge values mean no limit. */
function retention(
  brokerName: string,
  option: "retentionMs" | "retentionBytes",
  least: number,
): Setting {
  return {
    brokerName,
    type: ConfigType.long,
    show: (options) => String(options[option] ?? -1),
    parse: (value) => {
      const limit = integer(value, -1);
      return {
        [option]: limit < 0 || !Number.isSafeInteger(limit) ? null : Math.max(limit, least),
      };
    },
  };
}

function duration(
  brokerName: string,
  option: "tombstoneRetentionMs" | "minCompactionLagMs",
): Setting {
  return {
    brokerName,
    type: ConfigType.long,
    show: (options) => String(options[option] ?? DEFAULT_PARTITION_OPTIONS[option]),
    parse: (value) => ({ [option]: Math.min(integer(value, 0), Number.MAX_SAFE_INTEGER) }),
  };
}

function fixed(brokerName: string, type: number, only: string): Setting {
  const parse = (value: string): object => {
    if (value !== only) {
      throw new Error(`dt supports only ${only}`);
    }
    return {};
  };
  return { brokerName, type, isFixed: true, show: () => only, parse };
}

/** The fewest copies of an acknowledged message. One of two replicas can continue with a witness. */
function copiesOf(replicas: number): number {
  return replicas === 2 ? 1 : Math.floor(replicas / 2) + 1;
}

const SETTINGS: ReadonlyMap<string, Setting> = new Map(
  Object.entries<Setting>({
    "cleanup.policy": {
      brokerName: "log.cleanup.policy",
      type: ConfigType.list,
      show: ({ cleanup = "delete" }) => cleanup,
      // `resolvePartitionOptions` rejects other policies.
      parse: (value) => ({ cleanup: [...itemsOf(value)].toSorted().join(",") as "delete" }),
    },
    "delete.retention.ms": duration("log.cleaner.delete.retention.ms", "tombstoneRetentionMs"),
    "min.compaction.lag.ms": duration("log.cleaner.min.compaction.lag.ms", "minCompactionLagMs"),
    "max.compaction.lag.ms": fixed("log.cleaner.max.compaction.lag.ms", ConfigType.long, NO_LIMIT),
    "retention.ms": retention("log.retention.ms", "retentionMs", 1000),
    "retention.bytes": retention("log.retention.bytes", "retentionBytes", 1 << 20),
    "max.message.bytes": {
      brokerName: "message.max.bytes",
      type: ConfigType.int,
      show: ({ maxBatchBytes }) => String(maxBatchBytes),
      parse: (value) => ({ maxBatchBytes: integer(value, 0) }),
    },
    "min.insync.replicas": {
      brokerName: "min.insync.replicas",
      type: ConfigType.int,
      isFixed: true,
      show: (_, replicas) => String(copiesOf(replicas)),
      parse: (value, replicas) => {
        if (integer(value, 1) > copiesOf(replicas)) {
          throw new Error(
            `dt guarantees ${copiesOf(replicas)} at a replication factor of ${replicas}`,
          );
        }
        return {};
      },
    },
    "compression.type": fixed("compression.type", ConfigType.string, "producer"),
    "message.timestamp.type": fixed("log.message.timestamp.type", ConfigType.string, "CreateTime"),
    "message.timestamp.before.max.ms": fixed(
      "log.message.timestamp.before.max.ms",
      ConfigType.long,
      NO_LIMIT,
    ),
    "message.timestamp.after.max.ms": fixed(
      "log.message.timestamp.after.max.ms",
      ConfigType.long,
      String(MAX_AHEAD_MS),
    ),
    "unclean.leader.election.enable": fixed(
      "unclean.leader.election.enable",
      ConfigType.boolean,
      "false",
    ),
    "remote.storage.enable": fixed("remote.log.storage.system.enable", ConfigType.boolean, "false"),
  }),
);

const INTEGER = /^-?\d+$/u;
const BOOLEAN = /^(?:true|false)$/iu;
const ANY = /^/u;

/** The configs and values that only tune Kafka's storage or relax its guarantees. They are accepted and have no effect. */
const IGNORED: ReadonlyMap<string, RegExp> = new Map(
  Object.entries({
    "compression.gzip.level": INTEGER,
    "compression.lz4.level": INTEGER,
    "compression.type": /^(?:uncompressed|gzip|snappy|lz4|zstd)$/u,
    "compression.zstd.level": INTEGER,
    "file.delete.delay.ms": INTEGER,
    "flush.messages": INTEGER,
    "flush.ms": INTEGER,
    "follower.replication.throttled.replicas": ANY,
    "index.interval.bytes": INTEGER,
    "leader.replication.throttled.replicas": ANY,
    "local.retention.bytes": INTEGER,
    "local.retention.ms": INTEGER,
    // dt compacts every partition that has new messages, on its own schedule.
    "max.compaction.lag.ms": /^(?!9223372036854775807$)[1-9]\d*$/u,
    "message.downconversion.enable": BOOLEAN,
    "message.format.version": ANY,
    "message.timestamp.after.max.ms": /^9223372036854775807$/u,
    "message.timestamp.difference.max.ms": /^9223372036854775807$/u,
    "min.cleanable.dirty.ratio": /^\.?\d[\d.]*(?:E-?\d+)?$/iu,
    preallocate: BOOLEAN,
    "segment.bytes": INTEGER,
    "segment.index.bytes": INTEGER,
    "segment.jitter.ms": INTEGER,
    "segment.ms": INTEGER,
    "unclean.leader.election.enable": /^true$/iu,
  }),
);

/** Describes the configs that are in effect. */
export function topicConfigs(options: PartitionOptions, replicas: number): readonly Config[] {
  return Array.from(SETTINGS, ([name, setting]) => {
    const { brokerName, type: configType, isFixed: readOnly = false } = setting;
    const value = setting.show(options, replicas);
    const isDefault = value === setting.show(DEFAULT_PARTITION_OPTIONS, replicas);
    const configSource = isDefault ? Source.default : Source.topic;
    return { name, brokerName, value, configType, configSource, isDefault, readOnly };
  });
}

/**
 * Returns the options that differ from `current` after the changes, and the names of the configs without effect. With
 * `isReplacing`, omitted configs return to their defaults. Throws INVALID_CONFIG.
 */
export function changeConfigs(
  current: PartitionOptions,
  replicas: number,
  changes: readonly ConfigChange[],
  isReplacing: boolean = false,
): { options: Partial<PartitionOptions>; ignored: readonly string[] } {
  const resets = isReplacing ? Array.from(SETTINGS.keys(), (name) => ({ name, value: null })) : [];
  // The last change of a config wins.
  const byName = new Map<string, ConfigChange>(
    [...resets, ...changes].map((each) => [each.name, each]),
  );
  const ignored: string[] = [];
  let next = current;
  for (const [name, { value: sent, operation = Operation.set }] of byName) {
    const value = operation === Operation.delete ? null : (sent?.trim() ?? null);
    const setting = SETTINGS.get(name);
    try {
      if (value !== null && IGNORED.get(name)?.test(value) === true) {
        ignored.push(name);
      } else if (setting !== undefined) {
        const wanted =
          value === null
            ? setting.show(DEFAULT_PARTITION_OPTIONS, replicas)
            : combine(setting, setting.show(current, replicas), value, operation);
        next = resolvePartitionOptions({ ...next, ...setting.parse(wanted, replicas) });
      } else if (!IGNORED.has(name) || value !== null) {
        throw new Error(IGNORED.has(name) ? "unsupported value" : "unknown topic config");
      }
    } catch (error) {
      throw new KafkaRejection(
        ErrorCode.invalidConfig,
        `${name}=${sent}: ${(error as Error).message}`,
        { cause: error },
      );
    }
  }
  const changed = Object.entries(next).filter(
    ([key, value]) => current[key as keyof PartitionOptions] !== value,
  );
  return { options: Object.fromEntries(changed), ignored };
}

/** The queue has one error code for invalid names and settings. The handlers have already checked the name. */
export function rethrowAsConfigError(error: Error): never {
  throw codeOf(error) === ErrorCode.invalidTopic
    ? new KafkaRejection(ErrorCode.invalidConfig, error.message, { cause: error })
    : error;
}

function itemsOf(list: string): Set<string> {
  return new Set(list.split(",").map((item) => item.trim()));
}

function combine({ type }: Setting, before: string, value: string, operation: number): string {
  if (operation === Operation.set) {
    return value;
  }
  if (
    type !== ConfigType.list ||
    (operation !== Operation.append && operation !== Operation.subtract)
  ) {
    throw new Error("the config does not support this operation");
  }
  const given = itemsOf(value);
  const kept = [...itemsOf(before)].filter((item) => !given.has(item));
  return [...kept, ...(operation === Operation.append ? given : [])].join(",");
}
