import { MqCommand } from "../command/numbers.ts";
import { decodeTopics, encodeNames, type TopicInfo } from "../command/topics.ts";
import { MqError } from "../errors.ts";
import { decodeJson } from "../group/group-request.ts";
import { isPattern, matcherOf } from "../group/topic-names.ts";
import { partitionOf } from "./producer/partitioner.ts";
import type { MqChannel } from "./channel.ts";
import { isOutage } from "./outage.ts";

interface Lookup {
  readonly topic: Promise<TopicInfo>;
  readonly timeoutMs: number | undefined;
  /** Orders the lookups by their start. */
  readonly serial: number;
}

interface Entry {
  /** The latest lookup that has succeeded. */
  known: Lookup | null;
  pending: Lookup | null;
}

/** How long `latest` waits. It outlasts a usual election. */
const REFRESH_MS = 3000;

/** Nothing tells the cache of deleted topics, so it evicts the oldest entry beyond this number. */
const MAX_TOPICS = 10_000;

/** Caches topic metadata. An entry is fetched again after it turns out to be stale. */
export class TopicCache {
  /** The raft group that stores topic metadata. */
  readonly groupId: number;
  readonly #channel: MqChannel;
  readonly #topics = new Map<string, Entry>();
  #serial = 0;
  /** The coordinator groups change only if a restore or a recovery loses them. */
  #coordinators: Promise<readonly number[]> | null = null;

  constructor(channel: MqChannel, groupId: number) {
    this.#channel = channel;
    this.groupId = groupId;
  }

  /** Rejects with DT_MQ_TOPIC_UNKNOWN or with the error of the call. The default timeout is the channel's. */
  find(name: string, timeoutMs?: number): Promise<TopicInfo> {
    const { known, pending } = this.#topics.get(name) ?? {};
    if (known) {
      return known.topic;
    }
    // A lookup in flight is shared only with callers that have the same timeout.
    return pending && pending.timeoutMs === timeoutMs
      ? pending.topic
      : this.refresh(name, timeoutMs);
  }

  /**
   * Fetches a topic again, because it may have gained partitions. Rejects like `find`, which returns the cached topic meanwhile, and
   * also after an outage: partitions stay available without the group that stores their metadata.
   */
  refresh(name: string, timeoutMs?: number): Promise<TopicInfo> {
    const entry = this.#topics.getOrInsert(name, { known: null, pending: null });
    if (this.#topics.size > MAX_TOPICS) {
      this.forget(this.#topics.keys().next().value as string);
    }
    const lookup = { topic: this.#fetchTopic(name, timeoutMs), timeoutMs, serial: ++this.#serial };
    entry.pending = lookup;
    lookup.topic.then(
      () => {
        if (lookup.serial > (entry.known?.serial ?? 0)) {
          entry.known = lookup;
        }
      },
      (error: unknown) => {
        if (entry.known === null || !isOutage(error)) {
          this.forget(name);
        }
      },
    );
    return lookup.topic;
  }

  /** Like `refresh`, but settles for the cached topic during an outage. That one may lack the newest partitions. */
  async latest(name: string): Promise<TopicInfo & { readonly isCurrent: boolean }> {
    const known = this.#topics.get(name)?.known;
    const timeoutMs = Math.min(REFRESH_MS, this.#channel.timeoutMs ?? Infinity);
    try {
      return { ...(await this.refresh(name, known ? timeoutMs : undefined)), isCurrent: true };
    } catch (error) {
      if (!known || !isOutage(error)) {
        throw error;
      }
      return { ...(await known.topic), isCurrent: false };
    }
  }

  /** Fetches the current topics that match names or patterns. Rejects like `find` if a named topic does not exist. */
  async named(names: readonly string[]): Promise<readonly TopicInfo[]> {
    const wanted = [...new Set(names)];
    const found = await this.#call(wanted.some(isPattern) ? [] : wanted);
    const there = new Set(found.map(({ name }) => name));
    const missing = wanted.find((name) => !isPattern(name) && !there.has(name));
    if (missing !== undefined) {
      throw new MqError({ code: "DT_MQ_TOPIC_UNKNOWN", topic: missing });
    }
    const isWanted = matcherOf(wanted);
    return found.filter(({ name }) => isWanted(name));
  }

  /** Invalidates a cached topic. */
  forget(name: string): void {
    this.#topics.delete(name);
  }

  forgetCoordinators(): void {
    this.#coordinators = null;
  }

  all(): Promise<readonly TopicInfo[]> {
    return this.#call([]);
  }

  /**
   * Returns the raft groups that coordinate consumer groups. Rejects with DT_MQ_TOPIC_UNKNOWN until
   * the first topic is created.
   */
  coordinators(): Promise<readonly number[]> {
    if (this.#coordinators === null) {
      this.#coordinators = this.#fetchCoordinators();
      this.#coordinators.catch(() => (this.#coordinators = null));
    }
    return this.#coordinators;
  }

  /** Returns the coordinator of a consumer group. Rejects like `coordinators`. */
  async coordinatorOf(group: string): Promise<number> {
    const groupIds = await this.coordinators();
    return groupIds[partitionOf(Buffer.from(group), groupIds.length)] as number;
  }

  async #fetchCoordinators(): Promise<readonly number[]> {
    const groupIds = await this.#channel.call<null, readonly number[]>(
      MqCommand.coordinators,
      this.groupId,
      () => {},
      null,
      decodeJson,
      { idempotent: true },
    );
    if (groupIds.length === 0) {
      throw new MqError({ code: "DT_MQ_TOPIC_UNKNOWN", topic: "" });
    }
    return groupIds;
  }

  async #fetchTopic(name: string, timeoutMs?: number): Promise<TopicInfo> {
    const [topic] = await this.#call([name], timeoutMs);
    if (topic === undefined) {
      throw new MqError({ code: "DT_MQ_TOPIC_UNKNOWN", topic: name });
    }
    return topic;
  }

  #call(names: readonly string[], timeoutMs?: number): Promise<TopicInfo[]> {
    return this.#channel.call(MqCommand.topics, this.groupId, encodeNames, names, decodeTopics, {
      idempotent: true,
      timeoutMs,
    });
  }
}
