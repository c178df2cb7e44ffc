import type { ByteWriter } from "@dt/codec";
import { BatchCodecs } from "../batch/compression.ts";
import { decodeSummary, type PartitionSummary } from "../command/describe.ts";
import { MqCommand } from "../command/numbers.ts";
import { decodeOffset } from "../command/offset.ts";
import type { QueueSummary } from "../command/work.ts";
import { decodeJson } from "../group/group-request.ts";
import type { MqChannel } from "./channel.ts";
import { resolveClientOptions, type MqClientOptions } from "./client-options.ts";
import { Consumer } from "./consumer/consumer.ts";
import type { ConsumerOptions } from "./consumer/consumer-options.ts";
import { GroupConsumer } from "./consumer/group-consumer.ts";
import type { GroupConsumerOptions } from "./consumer/group-options.ts";
import { Producer } from "./producer/producer.ts";
import { resolveProducerOptions, type ProducerOptions } from "./producer/producer-options.ts";
import { TopicCache } from "./topic-cache.ts";
import { Worker } from "./worker/worker.ts";
import type { WorkerOptions } from "./worker/worker-options.ts";

/** Sends and reads messages. All that it makes shares the connections of one channel, and is closed before that. */
export class MqClient {
  readonly #channel: MqChannel;
  readonly #topics: TopicCache;
  readonly #codecs: BatchCodecs;

  /** `channel` is a `RaftClient` of @dt/raft. Throws DT_MQ_OPTIONS. */
  constructor(channel: MqChannel, options: MqClientOptions = {}) {
    const { groupId, codecs } = resolveClientOptions(channel, options);
    this.#channel = channel;
    this.#topics = new TopicCache(channel, groupId);
    this.#codecs = new BatchCodecs(codecs);
  }

  /** Throws DT_MQ_OPTIONS. */
  producer(options: ProducerOptions = {}): Producer {
    const resolved = resolveProducerOptions(options, this.#codecs);
    return new Producer(this.#channel, this.#topics, resolved);
  }

  /** Reads one topic or several, without a group. Throws DT_MQ_OPTIONS. */
  consumer(topics: string | readonly string[], options: ConsumerOptions = {}): Consumer {
    const names = [topics].flat();
    return new Consumer(this.#channel, this.#topics, this.#codecs, names, options);
  }

  /**
   * A member of a consumer group, which shares the partitions of its topics among its members. Throws DT_MQ_OPTIONS.
   */
  group(
    group: string,
    topics: string | readonly string[],
    options: GroupConsumerOptions = {},
  ): GroupConsumer {
    const names = [topics].flat();
    return new GroupConsumer(this.#channel, this.#topics, this.#codecs, group, names, options);
  }

  /**
   * A worker of a queue: each message of the topics is given to one of the workers, and to another one when it fails. Throws
   * DT_MQ_OPTIONS.
   */
  worker(queue: string, topics: string | readonly string[], options: WorkerOptions = {}): Worker {
    const names = [topics].flat();
    return new Worker(this.#channel, this.#topics, this.#codecs, queue, names, options);
  }

  /** What the queues have of a topic, over all partitions. */
  async queues(topic: string): Promise<QueueSummary[]> {
    const { groupIds } = await this.#topics.find(topic);
    const lists = await Promise.all(
      groupIds.map((groupId) =>
        this.#channel.call(
          MqCommand.queues,
          groupId,
          encodeNothing,
          null,
          decodeJson<readonly QueueSummary[]>,
          { idempotent: true },
        ),
      ),
    );
    const byQueue = new Map<string, QueueSummary>();
    for (const { queue, left, open } of lists.flat()) {
      const before = byQueue.get(queue) ?? { left: 0, open: 0 };
      byQueue.set(queue, { queue, left: before.left + left, open: before.open + open });
    }
    return [...byQueue.values()];
  }

  /** Forgets what a queue has done: a worker of that name begins with the oldest message. False when there was none. */
  async deleteQueue(topic: string, queue: string): Promise<boolean> {
    const { groupIds } = await this.#topics.find(topic);
    const found = await Promise.all(
      groupIds.map((groupId) =>
        this.#channel.call(MqCommand.deleteQueue, groupId, encodeText, queue, decodeOffset, {
          idempotent: true,
        }),
      ),
    );
    return found.includes(1);
  }

  /** What each partition of a topic holds, with all messages that were acknowledged before. */
  async describe(topic: string): Promise<PartitionSummary[]> {
    const { groupIds } = await this.#topics.find(topic);
    return Promise.all(
      groupIds.map((groupId) =>
        this.#channel.call(MqCommand.describe, groupId, encodeNothing, null, decodeSummary, {
          idempotent: true,
        }),
      ),
    );
  }

  /** The names of all topics. */
  async topics(): Promise<string[]> {
    return (await this.#topics.all()).map(({ name }) => name);
  }
}

function encodeNothing(): void {}

function encodeText(writer: ByteWriter, text: string): void {
  writer.utf8(text);
}
