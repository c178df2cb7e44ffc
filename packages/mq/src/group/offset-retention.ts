import type { TopicSource } from "../server/topic-commands.ts";
import { readPartitionName, type PartitionName } from "./assign.ts";
import { FORGET_AFTER_MS, type ConsumerGroup } from "./consumer-group.ts";

/** For a topic whose messages never expire. */
const UNLIMITED_MS = 366 * 24 * 3_600_000;

/** Decides how long a coordinator keeps the offsets of a group without members. */
export class OffsetRetention {
  readonly #topics: TopicSource;
  readonly #periods = new WeakMap<ConsumerGroup, { key: string; periodMs: number }>();

  constructor(topics: TopicSource) {
    this.#topics = topics;
  }

  /** The group's own period, or else the longest one of its partitions. */
  ofGroup(group: ConsumerGroup): number {
    // Clients of 0.6.0 send the default as if it were an option, and stored groups have it too.
    if (group.forgetAfterMs !== FORGET_AFTER_MS) {
      return group.forgetAfterMs;
    }
    const key = `${group.positionsVersion}/${this.#topics.revision}`;
    let cached = this.#periods.get(group);
    if (cached?.key !== key) {
      const periods = Array.from(group.positions.keys(), (name) => this.ofPartition(name));
      cached = { key, periodMs: periods.reduce((a, b) => Math.max(a, b), FORGET_AFTER_MS) };
      this.#periods.set(group, cached);
    }
    return cached.periodMs;
  }

  /** The retention of the partition's messages, and at least 7 days. */
  ofPartition(name: PartitionName): number {
    const { topic, partition } = readPartitionName(name);
    // An unknown partition has no limit, because this node's metadata may lag.
    const options = this.#topics.optionsOf?.(this.#topics.find(topic)?.groupIds[partition] ?? 0);
    const retentionMs = options?.cleanup === "compact" ? null : options?.retentionMs;
    return Math.max(FORGET_AFTER_MS, retentionMs ?? UNLIMITED_MS);
  }
}
