import { TIMEOUT_MS, until } from "@dt/test-kit";
import { Kafka, logLevel, type KafkaMessage } from "kafkajs";
import { expect, onTestFinished, test, vi } from "vitest";
import { startBrokers } from "./start-brokers.ts";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS });

/** kafkajs disconnects only after its pending fetch returns, which takes 5 seconds by default. */
const SHORT_POLLS = { maxWaitTimeInMs: 100 };

async function startKafka(): Promise<Kafka> {
  const { addresses } = await startBrokers();
  const kafka = new Kafka({
    brokers: addresses,
    logLevel: logLevel.NOTHING,
    connectionTimeout: TIMEOUT_MS,
  });
  const admin = kafka.admin();
  await admin.connect();
  onTestFinished(() => admin.disconnect());
  const topics = [{ topic: "orders", numPartitions: 2 }];
  await until("a topic", () =>
    admin.createTopics({ topics }).then(
      () => true,
      () => null,
    ),
  );
  return kafka;
}

/** The migration program of docs/guides/kafka-clients.md. */
async function copy(from: Kafka, to: Kafka): Promise<void> {
  const consumer = from.consumer({ groupId: "move", ...SHORT_POLLS });
  const producer = to.producer({ idempotent: true });
  onTestFinished(async () => {
    await consumer.disconnect();
    await producer.disconnect();
  });
  await Promise.all([consumer.connect(), producer.connect()]);
  await consumer.subscribe({ topics: ["orders"], fromBeginning: true });
  await consumer.run({
    eachBatch: async ({ batch: { topic, partition, messages } }) => {
      const copies = messages.map(({ key, value, headers = {}, timestamp }) => {
        return { key, value, headers, timestamp, partition };
      });
      await producer.send({ topic, messages: copies });
    },
  });
}

test("kafkajs copies messages from another Kafka with their keys, headers and timestamps", async () => {
  const [from, to] = [await startKafka(), await startKafka()];
  const producer = from.producer();
  await producer.connect();
  onTestFinished(() => producer.disconnect());
  const messages = Array.from({ length: 20 }, (_, at) => ({
    key: at % 3 === 0 ? null : `key ${at}`,
    value: at % 5 === 0 ? null : `value ${at}`,
    headers: { at: String(at) },
    timestamp: String(1_700_000_000_000 + at),
    partition: at % 2,
  }));
  await producer.send({ topic: "orders", messages });
  await copy(from, to);

  const consumer = to.consumer({ groupId: "reader", ...SHORT_POLLS });
  await consumer.connect();
  onTestFinished(() => consumer.disconnect());
  await consumer.subscribe({ topics: ["orders"], fromBeginning: true });
  const seen: (readonly [number, KafkaMessage])[] = [];
  await consumer.run({
    eachMessage: async ({ partition, message }) => void seen.push([partition, message]),
  });
  await until("all messages", () => (seen.length >= messages.length ? true : null));
  const copies = seen.map(([partition, { key, value, headers, timestamp }]) => ({
    key: key?.toString() ?? null,
    value: value?.toString() ?? null,
    headers: { at: String(headers?.["at"]) },
    timestamp,
    partition,
  }));
  expect(copies.toSorted((a, b) => Number(a.timestamp) - Number(b.timestamp))).toEqual(messages);
});
