import { MqCommand } from "../command/numbers.ts";
import { decodeTopics, encodeNames, type TopicInfo } from "../command/topics.ts";
import { MqError } from "../errors.ts";
import { decodeJson } from "../group/group-request.ts";
import { isNamed, isPattern } from "../group/topic-names.ts";
import { partitionOf } from "./producer/partitioner.ts";
import type { MqChannel } from "./channel.ts";

/** Which topics there are and where their partitions live, asked once and again when that was wrong. */
export class TopicCache {
  readonly #channel: MqChannel;
  readonly #groupId: number;
  readonly #topics = new Map<string, Promise<TopicInfo>>();
  /** They never change. */
  #coordinators: Promise<readonly number[]> | null = null;

  /** `groupId` is the group that keeps the topics. */
  constructor(channel: MqChannel, groupId: number) {
    this.#channel = channel;
    this.#groupId = groupId;
  }

  /** Rejects with DT_MQ_TOPIC_UNKNOWN, and as a call does. */
  find(name: string): Promise<TopicInfo> {
    let topic = this.#topics.get(name);
    if (topic === undefined) {
      topic = this.#ask(name);
      this.#topics.set(name, topic);
      topic.catch(() => this.forget(name));
    }
    return topic;
  }

  /** Those that there are now, for names and for patterns. Rejects as `find` for a name that no topic has. */
  async named(names: readonly string[]): Promise<readonly TopicInfo[]> {
    const wanted = [...new Set(names)];
    const found = await this.#call(wanted.some(isPattern) ? [] : wanted);
    const isThere = (name: string): boolean => found.some((topic) => topic.name === name);
    const missing = wanted.find((name) => !isPattern(name) && !isThere(name));
    if (missing !== undefined) {
      throw new MqError({ code: "DT_MQ_TOPIC_UNKNOWN", topic: missing });
    }
    return found.filter(({ name }) => isNamed(name, wanted));
  }

  /** What is known of it is wrong: the next one who wants it asks. */
  forget(name: string): void {
    this.#topics.delete(name);
  }

  all(): Promise<readonly TopicInfo[]> {
    return this.#call([]);
  }

  /** The raft groups that keep consumer groups. Rejects with DT_MQ_TOPIC_UNKNOWN as long as there is no topic at all. */
  coordinators(): Promise<readonly number[]> {
    if (this.#coordinators === null) {
      this.#coordinators = this.#askCoordinators();
      this.#coordinators.catch(() => (this.#coordinators = null));
    }
    return this.#coordinators;
  }

  /** The one that keeps a consumer group. Rejects as `coordinators`. */
  async coordinatorOf(group: string): Promise<number> {
    const groupIds = await this.coordinators();
    return groupIds[partitionOf(Buffer.from(group), groupIds.length)] as number;
  }

  async #askCoordinators(): Promise<readonly number[]> {
    const groupIds = await this.#channel.call<null, readonly number[]>(
      MqCommand.coordinators,
      this.#groupId,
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

  async #ask(name: string): Promise<TopicInfo> {
    const [topic] = await this.#call([name]);
    if (topic === undefined) {
      throw new MqError({ code: "DT_MQ_TOPIC_UNKNOWN", topic: name });
    }
    return topic;
  }

  #call(names: readonly string[]): Promise<TopicInfo[]> {
    return this.#channel.call(MqCommand.topics, this.#groupId, encodeNames, names, decodeTopics, {
      idempotent: true,
    });
  }
}
