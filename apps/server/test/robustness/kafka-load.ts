import { MqClient } from "@dt/mq";
import { until } from "@dt/test-kit";
import { Kafka, logLevel, Partitioners, type Consumer, type Producer } from "kafkajs";
import { expect, onTestFinished } from "vitest";
import { runChecker } from "../e2e/run-checker.ts";
import { APP, PASSWORD, type SecuredCluster } from "./secured-cluster.ts";
import { Loops, type Workload } from "./workload.ts";

const PAUSE_MS = 100;
const partition = "0";

/** An idempotent Kafka producer and a Kafka consumer group on a topic with one partition. */
export class KafkaLoad implements Workload {
  acknowledged = 0;
  readonly #history: Record<string, unknown>[] = [];
  readonly #loops = new Loops();
  readonly #kafka: Kafka;
  readonly #mq: MqClient;
  readonly #topic: string;
  #producer: Producer | null = null;
  #producers = 0;
  #consumer: Consumer | null = null;
  #sent = 0;
  #nextOffset = 0;
  /** The length of the history when a loss was permitted. */
  #lossAt: number | null = null;

  constructor(secured: SecuredCluster, topic: string) {
    this.#topic = topic;
    this.#mq = new MqClient(secured.connect(APP));
    this.#kafka = new Kafka({
      brokers: secured.cluster.kafkaEndpoints.split(","),
      ssl: { ca: secured.ca },
      sasl: { mechanism: "scram-sha-256", username: APP, password: PASSWORD },
      logLevel: logLevel.NOTHING,
      requestTimeout: 10_000,
      retry: { maxRetryTime: 1000 },
    });
    this.#history.push({ event: "move", consumer: "kafka", partition, offset: 0 });
    this.#loops.add(PAUSE_MS, () => this.#send());
    this.#loops.add(PAUSE_MS, () => this.#keepConsuming());
    onTestFinished(() => this.#disconnect());
  }

  allowLoss(): void {
    this.#lossAt = this.#history.length;
  }

  async check(): Promise<void> {
    const end = async (): Promise<number> =>
      (await this.#mq.describe(this.#topic))[0]?.nextOffset ?? 0;
    const before = await end();
    await until("the Kafka consumer to catch up", () => this.#nextOffset >= before);
    const sent = this.#history
      .slice(this.#lossAt ?? Infinity)
      .filter(({ outcome }) => outcome === "ok");
    const unreadBy = (reader: string) => {
      const read = this.#history.filter(({ consumer }) => consumer === reader);
      return sent.filter(({ value }) => !read.some((each) => each["value"] === value));
    };
    await expect.poll(() => unreadBy("kafka")).toEqual([]);
    await this.#disconnect();
    const last = (await end()) - 1;
    for await (const message of this.#mq.consumer(this.#topic, { from: "earliest" })) {
      const { offset } = message;
      const value = message.text();
      this.#history.push({ event: "read", consumer: "native", partition, offset, value });
      if (offset >= last) {
        break;
      }
    }
    expect(unreadBy("native")).toEqual([]);
    // The checker permits no loss.
    if (this.#lossAt === null) {
      expect(await runChecker("queue-histories", this.#history)).toContain(" 0 problems");
    }
  }

  async #send(): Promise<void> {
    const value = String(this.#sent++);
    const event = { event: "send", producer: String(this.#producers), key: null, value };
    this.#producer ??= this.#kafka.producer({
      idempotent: true,
      maxInFlightRequests: 1,
      createPartitioner: Partitioners.DefaultPartitioner,
      retry: { retries: 20 },
    });
    try {
      await this.#producer.connect();
      const [sent] = await this.#producer.send({ topic: this.#topic, messages: [{ value }] });
      this.#history.push({ ...event, outcome: "ok", partition, offset: Number(sent?.baseOffset) });
      this.acknowledged++;
    } catch {
      this.#history.push({ ...event, outcome: "unknown" });
      // kafkajs would give the next message the same sequence number, so the producer is replaced.
      await this.#producer.disconnect();
      this.#producer = null;
      this.#producers++;
    }
  }

  /** Starts a consumer if the previous one has given up. */
  async #keepConsuming(): Promise<void> {
    if (this.#consumer !== null) {
      return;
    }
    const consumer = this.#kafka.consumer({
      groupId: "kafka-readers",
      sessionTimeout: 6000,
      rebalanceTimeout: 6000,
      heartbeatInterval: 1000,
      maxWaitTimeInMs: 500,
      retry: { restartOnFailure: async () => false },
    });
    this.#consumer = consumer;
    consumer.on(consumer.events.CRASH, () => (this.#consumer = null));
    try {
      await consumer.subscribe({ topic: this.#topic, fromBeginning: true });
      await consumer.run({
        eachMessage: async ({ message }) => this.#onRead(Number(message.offset), message.value),
      });
    } catch {
      await consumer.disconnect();
      this.#consumer = null;
    }
  }

  #onRead(offset: number, value: Buffer | null): void {
    // The group may read again what it has not committed, but it must not skip anything.
    if (offset < this.#nextOffset) {
      this.#history.push({ event: "move", consumer: "kafka", partition, offset });
    }
    this.#history.push({
      event: "read",
      consumer: "kafka",
      partition,
      offset,
      value: String(value),
    });
    this.#nextOffset = offset + 1;
  }

  async #disconnect(): Promise<void> {
    await this.#loops.stop();
    await Promise.all([this.#producer?.disconnect(), this.#consumer?.disconnect()]);
  }
}
