import { TOPICS, parseEntry } from "@dt/cluster/internal";
import * as z from "zod";
import { MqError } from "../errors.ts";
import {
  COMPACTION_DEFAULTS,
  resolvePartitionOptions,
  type PartitionOptions,
} from "../server/partition-options.ts";

/** Kafka's naming rule, so that its clients can address every topic. */
const NAME = /^[A-Za-z0-9._-]{1,249}$/u;

const ENTRY = z.looseObject({
  /** The raft group of each partition, in partition order. */
  groups: z.array(z.int().min(2)),
  /** The replica count at the last create or alter. The entries of the groups hold the current and desired counts. */
  replicas: z.int().min(1),
  /** The topic settings, defined in server/partition-options.ts. Omitted ones have their defaults. */
  options: z.record(z.string(), z.union([z.number(), z.string(), z.null()])).default({}),
  /** A topic has no partitions while it is created or removed. The caller that does so may have been interrupted. */
  state: z.enum(["creating", "ready", "removing"]),
});

/** The entry of a topic in the cluster metadata. Fields that this version does not know are kept. */
export type TopicEntry = Readonly<z.output<typeof ENTRY>>;

export function topicKey(name: string): string {
  return `${TOPICS}/${name}`;
}

function isTopicName(name: string): boolean {
  return NAME.test(name) && name !== "." && name !== "..";
}

/** Throws DT_MQ_TOPIC_INVALID, listing every problem. */
export function checkTopicEntry(name: string, value: unknown): TopicEntry {
  const problems: string[] = [];
  if (!isTopicName(name)) {
    problems.push("name: must be 1 to 249 letters, digits, dots, dashes or underscores");
  }
  const entry = parseEntry(ENTRY, value, resolvePartitionOptions, problems);
  if (entry === null) {
    throw new MqError({ code: "DT_MQ_TOPIC_INVALID", topic: name, problems });
  }
  // A stored entry omits the compaction settings that have their default.
  for (const [setting, byDefault] of Object.entries(COMPACTION_DEFAULTS)) {
    if (entry.options[setting] === byDefault) {
      delete entry.options[setting];
    }
  }
  return entry;
}

/** Returns DT_MQ_TOPIC_INVALID instead of throwing it, so that an invalid entry does not hide the others. */
export function decodeTopicEntry(name: string, bytes: Buffer): TopicEntry | MqError {
  try {
    return checkTopicEntry(name, JSON.parse(bytes.toString()));
  } catch (cause) {
    if (cause instanceof MqError) {
      return cause;
    }
    const problems = ["the entry is not valid JSON"];
    return new MqError({ code: "DT_MQ_TOPIC_INVALID", topic: name, problems }, { cause });
  }
}

/** Returns the topic's settings with defaults applied. */
export function optionsOfTopic({ options }: TopicEntry): PartitionOptions {
  return resolvePartitionOptions(options as Partial<PartitionOptions>);
}
