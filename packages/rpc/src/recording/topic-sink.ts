import type { RecordingSink } from "./traffic-recorder.ts";

/** The part of a queue producer that `TopicSink` uses. `Producer` of `dt/mq` implements it. */
export interface TopicProducer {
  /** Stores messages in call order. Resolves with their partitions once they are durable. */
  sendBatch(
    topic: string,
    messages: readonly TopicMessage[],
  ): Promise<readonly { readonly partition: number }[]>;
}

/** One chunk of a recording, as `TopicSink` sends it. */
export interface TopicMessage {
  readonly key: string;
  readonly value: Buffer;
  readonly partition?: number | undefined;
}

/** Leaves room for the overhead of a message batch. */
const CHUNK_BYTES = 256 * 1024;

/**
 * Writes a recording to a topic of a message queue. All messages go to one partition, with the
 * recording's name as their key. Their concatenated values equal the contents of a recording file.
 */
export class TopicSink implements RecordingSink {
  readonly #producer: TopicProducer;
  readonly #topic: string;
  readonly #name: string;
  /** Pinned, in case the topic gains partitions during the recording. */
  #partition: number | undefined = undefined;

  /** The caller owns the producer. Closing the recording does not close it. */
  constructor(producer: TopicProducer, topic: string, name: string) {
    this.#producer = producer;
    this.#topic = topic;
    this.#name = name;
  }

  async write(bytes: Buffer): Promise<void> {
    const key = this.#name;
    const partition = this.#partition;
    const messages = Array.from({ length: Math.ceil(bytes.length / CHUNK_BYTES) }, (_, at) => {
      const value = bytes.subarray(at * CHUNK_BYTES, (at + 1) * CHUNK_BYTES);
      return { key, value, partition };
    });
    const [run] = await this.#producer.sendBatch(this.#topic, messages);
    this.#partition ??= run?.partition;
  }

  close(): Promise<void> {
    // Every completed write is already durable.
    return Promise.resolve();
  }
}
