import { MqCommand } from "../command/numbers.ts";
import { decodeTopics, encodeNames, type TopicInfo } from "../command/topics.ts";
import { MqError } from "../errors.ts";
import { decodeJson } from "../group/group-request.ts";
import { isPattern, matcherOf } from "../group/topic-names.ts";
import { partitionOf } from "./producer/partitioner.ts";
import type { MqChannel } from "./channel.ts";

interface Lookup {
  readonly topic: Promise<TopicInfo>;
  readonly timeoutMs: number | undefined;
  isDone: boolean;
}

/** Nothing tells the cache of deleted topics, so it evicts the oldest entry beyond this number. */
const MAX_TOPICS = 10_000;

/** Caches topic metadata. An entry is fetched again after it turns out to be stale. */
export class TopicCache {
  /** The raft group that stores topic metadata. */
  readonly groupId: number;
  readonly #channel: MqChannel;
  readonly #topics = new Map<string, Lookup>();
  /** The coordinator groups change only if a restore or a recovery loses them. */
  #coordinators: Promise<readonly number[]> | null = null;

  constructor(channel: MqChannel, groupId: number) {
    this.#channel = channel;
    this.groupId = groupId;
  }

  /** Rejects with DT_MQ_TOPIC_UNKNOWN or with the error of the call. The default timeout is the channel's. */
  find(name: string, timeoutMs?: number): Promise<TopicInfo> {
    const known = this.#topics.get(name);
    // A lookup in flight is shared only with callers that have the same timeout.
    if (known !== undefined && (known.isDone || known.timeoutMs === timeoutMs)) {
      return known.topic;
    }
    const lookup = { topic: this.#fetchTopic(name, timeoutMs), timeoutMs, isDone: false };
    this.#topics.set(name, lookup);
    if (this.#topics.size > MAX_TOPICS) {
      this.forget(this.#topics.keys().next().value as string);
    }
    lookup.topic.then(
      () => (lookup.isDone = true),
      () => this.forget(name),
    );
    return lookup.topic;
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
