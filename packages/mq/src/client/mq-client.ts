import type { ByteWriter } from "@dt/codec";
import { nameCommands } from "@dt/raft/internal";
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

nameCommands("mq", MqCommand);

/** Creates producers, consumers and workers. They share the connections of one channel and must be closed before it. */
export class MqClient {
  readonly #channel: MqChannel;
  readonly #topics: TopicCache;
  readonly #codecs: BatchCodecs;

  /** `channel` is a `RaftClient` from @dt/raft. Throws DT_MQ_OPTIONS. */
  constructor(channel: MqChannel, options: MqClientOptions = {}) {
    const { groupId, codecs } = resolveClientOptions(channel, options);
    this.#channel = channel;
    this.#topics = new TopicCache(channel, groupId);
    this.#codecs = new BatchCodecs(codecs);
  }

  /** Makes the next use of a topic fetch its partitions again. */
  protected forgetTopic(name: string): void {
    this.#topics.forget(name);
  }

  /** Creates a producer. Throws DT_MQ_OPTIONS. */
  producer(options: ProducerOptions = {}): Producer {
    const resolved = resolveProducerOptions(options, this.#codecs);
    return new Producer(this.#channel, this.#topics, resolved);
  }

  /** Creates a consumer that reads one or more topics without a group. Throws DT_MQ_OPTIONS. */
  consumer(topics: string | readonly string[], options: ConsumerOptions = {}): Consumer {
    const names = [topics].flat();
    return new Consumer(this.#channel, this.#topics, this.#codecs, names, options);
  }

  /** Creates a member of a consumer group. The members share the partitions of the topics. Throws DT_MQ_OPTIONS. */
  group(
    group: string,
    topics: string | readonly string[],
    options: GroupConsumerOptions = {},
  ): GroupConsumer {
    const names = [topics].flat();
    return new GroupConsumer(this.#channel, this.#topics, this.#codecs, group, names, options);
  }

  /**
   * Creates a worker for a work queue. Each message is delivered to one worker and redelivered if
   * it fails. Throws DT_MQ_OPTIONS.
   */
  worker(queue: string, topics: string | readonly string[], options: WorkerOptions = {}): Worker {
    const names = [topics].flat();
    return new Worker(this.#channel, this.#topics, this.#codecs, queue, names, options);
  }

  /** Returns the job counts of a topic's work queues, summed over all partitions. */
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

  /**
   * Deletes the state of a work queue, so that its next worker starts at the oldest message.
   * Resolves with false if the queue did not exist.
   */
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

  /** Returns the offsets and size of each partition of a topic, including all previously acknowledged messages. */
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

  /** Returns the names of all topics. */
  async topics(): Promise<string[]> {
    return (await this.#topics.all()).map(({ name }) => name);
  }
}

function encodeNothing(): void {}

function encodeText(writer: ByteWriter, text: string): void {
  writer.utf8(text);
}
