// Hot path: per message.
import { randomFillSync } from "node:crypto";
import { MqClient, type Message, type Producer } from "@dt/mq";
import type { RaftClient } from "@dt/raft";
import type { Operation } from "../harness/closed-loop.ts";
import { pause } from "../harness/wait.ts";

export const TOPIC = "bench";

/** Produces to and consumes from one topic. */
export class MqLoad {
  readonly client: MqClient;
  readonly #producer: Producer;
  readonly #message: Message;
  readonly #batch: readonly Message[];

  constructor(raft: RaftClient, messageBytes: number, batchMessages: number) {
    this.client = new MqClient(raft);
    this.#producer = this.client.producer();
    this.#message = { value: randomFillSync(Buffer.alloc(messageBytes)) };
    this.#batch = Array.from({ length: batchMessages }, () => this.#message);
  }

  /** Sends one message. */
  readonly send: Operation = () => this.#producer.send(TOPIC, this.#message);

  /** Sends one batch of `batchMessages`. */
  readonly sendBatch: Operation = () => this.#producer.sendBatch(TOPIC, this.#batch);

  /** Reads the whole topic repeatedly. Returns messages per second. */
  async consume(warmUpMs: number, measureMs: number, onMeasure: () => void): Promise<number> {
    using consumer = this.client.consumer(TOPIC, { from: "earliest" });
    const ends = (await this.client.describe(TOPIC)).map(({ nextOffset }) => nextOffset);
    const startMs = performance.now() + warmUpMs;
    const endMs = startMs + measureMs;
    let count = 0;
    let bytes = 0;
    let measuredMs = 0;
    for await (const messages of consumer.batches()) {
      for (const message of messages) {
        bytes += message.value?.length ?? 0;
      }
      const nowMs = performance.now();
      if (measuredMs > 0) {
        count += messages.length;
      } else if (nowMs >= startMs) {
        measuredMs = nowMs;
        onMeasure();
      }
      if (nowMs >= endMs) {
        break;
      }
      const positions = consumer.positions();
      if (positions.every(({ partition, offset }) => offset >= (ends[partition] ?? 0))) {
        await consumer.seek("earliest");
      }
    }
    if (bytes === 0) {
      throw new Error("nothing was read");
    }
    return Math.round((count * 1000) / (performance.now() - measuredMs));
  }

  /** Reads the first `count` messages as a member of a new consumer group, and commits. */
  async readOnce(count: number): Promise<void> {
    await using consumer = this.client.group(`bench-${performance.now()}`, TOPIC, {
      from: "earliest",
    });
    let bytes = 0;
    let left = count;
    for await (const messages of consumer.batches()) {
      for (const message of messages) {
        bytes += message.value?.length ?? 0;
      }
      left -= messages.length;
      if (left <= 0) {
        break;
      }
    }
    if (bytes === 0) {
      throw new Error("nothing was read");
    }
  }

  /** Processes the first `count` messages as the only worker of a new queue, `concurrency` at a time. */
  async workOnce(count: number, concurrency: number): Promise<void> {
    const worker = this.client.worker(`bench-${performance.now()}`, TOPIC);
    let left = count;
    await worker.run(
      () => {
        left--;
        if (left === 0) {
          void worker.close();
        }
      },
      { concurrency },
    );
  }

  /** Sends this many batches, several at a time. */
  async fill(batches: number): Promise<void> {
    let left = batches;
    const send = async (): Promise<void> => {
      while (left-- > 0) {
        await this.sendBatch(0);
      }
    };
    await Promise.all([send(), send(), send(), send()]);
    await pause(0);
  }

  close(): Promise<void> {
    return this.#producer.close();
  }
}
