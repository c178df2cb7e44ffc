import { execFile } from "node:child_process";
import { inspect, promisify } from "node:util";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import {
  Admin,
  Consumer,
  Producer,
  stringDeserializers,
  stringSerializers,
} from "@platformatic/kafka";
import { Kafka, logLevel } from "kafkajs";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { startBrokers, type AtEnd } from "./start-brokers.ts";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS, hookTimeout: 3 * TIMEOUT_MS });

const run = promisify(execFile);
const ends: (() => void | Promise<void>)[] = [];
const atEnd: AtEnd = (end) => void ends.unshift(end);

/** Common tasks, implemented with each client library. */
interface Client {
  topics(): Promise<readonly string[]>;
  /** Uses an idempotent producer. */
  send(topic: string, values: readonly string[]): Promise<unknown>;
  /** Reads `count` messages from an offset. */
  read(topic: string, offset: number, count: number): Promise<readonly string[]>;
  readInGroup(topic: string, group: string, count: number): Promise<readonly string[]>;
  /** Returns the offset of the first message at or after the timestamp. */
  findOffset(topic: string, timestampMs: number): Promise<number>;
}

const FIRST_MS = 1_700_000_000_000;
const VALUES = Array.from({ length: 10 }, (_, at) => `value ${at}`);

/** kafkajs disconnects only after its pending fetch returns, which takes 5 seconds by default. */
const SHORT_POLLS = { maxWaitTimeInMs: 100 };

let broker = "";

function kafkajs(): Client {
  const kafka = new Kafka({
    clientId: "kafkajs",
    brokers: [broker],
    logLevel: logLevel.NOTHING,
    connectionTimeout: TIMEOUT_MS,
  });
  const admin = kafka.admin();
  const connected = admin.connect();
  atEnd(() => admin.disconnect());
  const read = async (
    topic: string,
    groupId: string,
    offset: number,
    count: number,
  ): Promise<readonly string[]> => {
    const consumer = kafka.consumer({ groupId, ...SHORT_POLLS });
    await consumer.connect();
    await consumer.subscribe({ topics: [topic], fromBeginning: true });
    const seen: string[] = [];
    await consumer.run({
      eachMessage: async ({ message }) => {
        if (Number(message.offset) >= offset) {
          seen.push(String(message.value));
        }
      },
    });
    if (offset > 0) {
      consumer.seek({ topic, partition: 0, offset: String(offset) });
    }
    await until("the messages", () => (seen.length >= count ? true : null));
    await consumer.disconnect();
    return seen;
  };
  return {
    topics: async () => {
      await connected;
      return admin.listTopics();
    },
    send: async (topic, values) => {
      const producer = kafka.producer({ idempotent: true });
      await producer.connect();
      const messages = values.map((value) => ({ value }));
      const stored = await producer.send({ topic, messages });
      expect(stored).toMatchObject([{ baseOffset: "0", logStartOffset: "0" }]);
      await producer.disconnect();
    },
    read: (topic, offset, count) => read(topic, `seeking-in-${topic}`, offset, count),
    readInGroup: (topic, group, count) => read(topic, group, 0, count),
    findOffset: async (topic, timestampMs) => {
      await connected;
      const [found] = await admin.fetchTopicOffsetsByTimestamp(topic, timestampMs);
      return Number(found?.offset);
    },
  };
}

function platformatic(): Client {
  const base = { clientId: "platformatic", bootstrapBrokers: [broker] };
  const admin = new Admin(base);
  atEnd(() => admin.close());
  const consumerOf = (groupId: string): Consumer<string, string, string, string> => {
    const consumer = new Consumer({ ...base, groupId, deserializers: stringDeserializers });
    atEnd(() => consumer.close(true));
    return consumer;
  };
  const take = async (
    stream: AsyncIterable<{ readonly value: string }>,
    count: number,
  ): Promise<readonly string[]> => {
    const seen: string[] = [];
    for await (const { value } of stream) {
      if (seen.push(value) === count) {
        break;
      }
    }
    return seen;
  };
  return {
    topics: () => admin.listTopics(),
    send: async (topic, values) => {
      const producer = new Producer({ ...base, serializers: stringSerializers, idempotent: true });
      await producer.send({ messages: values.map((value) => ({ topic, value })) });
      await producer.close();
    },
    read: async (topic, offset, count) => {
      const offsets = [{ topic, partition: 0, offset: BigInt(offset) }];
      const consumer = consumerOf(`seeking-in-${topic}`);
      return take(await consumer.consume({ topics: [topic], mode: "manual", offsets }), count);
    },
    readInGroup: async (topic, group, count) =>
      take(await consumerOf(group).consume({ topics: [topic], mode: "earliest" }), count),
    findOffset: async (topic, timestampMs) => {
      const options = { topics: [topic], timestamp: BigInt(timestampMs) };
      const found = await consumerOf("finding").listOffsets(options);
      return Number(found.get(topic)?.[0]);
    },
  };
}

function kcat(): Client {
  const call = async (args: readonly string[], input: string = ""): Promise<string> => {
    const running = run("kcat", ["-b", broker, ...args]);
    running.child.stdin?.end(input);
    return (await running).stdout;
  };
  const lines = (text: string): readonly string[] => text.split("\n").slice(0, -1);
  return {
    topics: async () => {
      const { topics } = JSON.parse(await call(["-L", "-J"])) as { topics: { topic: string }[] };
      return topics.map(({ topic }) => topic);
    },
    send: (topic, values) =>
      call(["-P", "-t", topic, "-X", "enable.idempotence=true"], values.join("\n")),
    read: async (topic, offset, count) =>
      lines(await call(["-C", "-q", "-t", topic, "-o", String(offset), "-c", String(count)])),
    readInGroup: async (topic, group, count) =>
      lines(
        await call([
          "-q",
          "-c",
          String(count),
          "-X",
          "auto.offset.reset=earliest",
          "-G",
          group,
          topic,
        ]),
      ),
    findOffset: async (topic, timestampMs) =>
      Number(/offset (?<at>\d+)/u.exec(await call(["-Q", "-t", `${topic}:0:${timestampMs}`]))?.[1]),
  };
}

beforeAll(async () => {
  [broker = ""] = (await startBrokers(1, atEnd)).addresses;
  const producer = new Producer({
    clientId: "first",
    bootstrapBrokers: [broker],
    serializers: stringSerializers,
    autocreateTopics: true,
    retries: true,
    retryDelay: 100,
  });
  atEnd(() => producer.close());
  const messages = VALUES.map((value, at) => {
    return { topic: "dated", value, timestamp: BigInt(FIRST_MS + 1000 * at) };
  });
  await producer.send({ messages: messages.slice(0, 4) });
  await producer.send({ messages: messages.slice(4) });
});

afterAll(async () => {
  for (const end of ends) {
    await end();
  }
});

test.for([
  ["kafkajs", kafkajs],
  ["platformatic", platformatic],
  ["kcat", kcat],
] as const)(
  "%s lists topics, produces, and consumes by offset, by time and in a group",
  async ([name, open], context) => {
    const isThere = name !== "kcat" || (await run("kcat", ["-V"]).catch(() => null)) !== null;
    if (!isThere) {
      context.skip("needs kcat");
    }
    const client = open();
    const admin = new Admin({ clientId: "admin", bootstrapBrokers: [broker] });
    atEnd(() => admin.close());
    await admin.createTopics({ topics: [name], partitions: 1, replicas: 1 });
    expect(await client.topics()).toEqual(expect.arrayContaining(["dated", name]));
    await client.send(name, VALUES);
    expect(await client.read(name, 3, 7)).toEqual(VALUES.slice(3));
    expect(await client.readInGroup(name, `group-of-${name}`, 10)).toEqual(VALUES);
    expect(await client.findOffset("dated", FIRST_MS + 1500)).toBe(2);
    expect(await client.findOffset("dated", FIRST_MS + 5000)).toBe(5);
  },
);

test("platformatic administers topics and gets errors for unsupported features", async () => {
  const admin = new Admin({ clientId: "admin", bootstrapBrokers: [broker], retries: 0 });
  atEnd(() => admin.close());
  await admin.createTopics({ topics: ["managed"], partitions: 2, replicas: 1 });
  const late = { partitionIndex: 0, timestamp: BigInt(FIRST_MS + 1500) };
  const [found] = await admin.listOffsets({ topics: [{ name: "dated", partitions: [late] }] });
  expect(found?.partitions).toMatchObject([{ offset: 2n, timestamp: BigInt(FIRST_MS + 2000) }]);
  const assignments = [{ partition: 0, brokers: [1] }];
  const [made] = await admin.createTopics({ topics: ["assigned"], assignments });
  expect(made).toMatchObject({ partitions: 1, replicas: 1 });
  const strange = { name: "managed", count: 3, assignments: [{ brokerIds: [99] }] };
  const rejection = await admin
    .createPartitions({ topics: [strange] })
    .catch((error: unknown) => inspect(error, { depth: 9 }));
  expect(rejection).toContain("INVALID_REPLICA_ASSIGNMENT");
  await admin.createPartitions({ topics: [{ name: "managed", count: 3, assignments: [] }] });
  const { topics } = await admin.metadata({ topics: ["managed"] });
  expect(topics.get("managed")?.partitionsCount).toBe(3);
  const consumer = new Consumer({
    clientId: "member",
    groupId: "managed",
    bootstrapBrokers: [broker],
    deserializers: stringDeserializers,
  });
  atEnd(() => consumer.close(true));
  await consumer.consume({ topics: ["managed"] });
  const groups = await admin.describeGroups({ groups: ["managed"] });
  expect(groups.get("managed")?.members.size).toBe(1);
  expect([...(await admin.listGroups()).keys()]).toContain("managed");
  const entity = { entityType: "user", entityName: "alice" } as const;
  const quotas = [
    admin.describeClientQuotas({ components: [{ entityType: "user", matchType: 0, match: "a" }] }),
    admin.alterClientQuotas({
      entries: [
        { entities: [entity], ops: [{ key: "producer_byte_rate", value: 1, remove: false }] },
      ],
    }),
  ];
  for (const asked of quotas) {
    const notified = await asked.then(String, (error: unknown) => inspect(error, { depth: 9 }));
    expect(notified).toContain("UNSUPPORTED_VERSION");
  }
  await consumer.close(true);
  // A member that has left does not block the deletion.
  await admin.deleteGroups({ groups: ["managed"] });
  await admin.deleteTopics({ topics: ["managed"] });
  expect(await admin.listTopics()).not.toContain("managed");
});

// These two tests run concurrently, because each offset change by kafkajs waits for a fetch of 5 seconds.
test.concurrent("an administrator can reset a group's offsets once its members have left", async () => {
  const kafka = new Kafka({ brokers: [broker], logLevel: logLevel.NOTHING });
  const admin = kafka.admin();
  atEnd(() => admin.disconnect());
  await admin.connect();
  const [groupId, topic] = ["resetting", "dated"];
  expect(await kafkajs().readInGroup(topic, groupId, VALUES.length)).toEqual(VALUES);
  const positions: readonly (readonly [string, () => Promise<unknown>])[] = [
    ["4", () => admin.setOffsets({ groupId, topic, partitions: [{ partition: 0, offset: "4" }] })],
    // Clients recognize these special offsets for the start and the end.
    ["-2", () => admin.resetOffsets({ groupId, topic, earliest: true })],
    ["-1", () => admin.resetOffsets({ groupId, topic, earliest: false })],
  ];
  for (const [offset, set] of positions) {
    await set();
    const [found] = await admin.fetchOffsets({ groupId, topics: [topic] });
    expect(found?.partitions).toMatchObject([{ partition: 0, offset }]);
  }
});

test.concurrent("a group has no offsets for a recreated topic", async () => {
  const kafka = new Kafka({ brokers: [broker], logLevel: logLevel.NOTHING });
  const admin = kafka.admin();
  atEnd(() => admin.disconnect());
  await admin.connect();
  const [groupId, topic] = ["lasting", "made-anew"];
  const create = (): Promise<boolean> => admin.createTopics({ topics: [{ topic }] });
  await create();
  await admin.setOffsets({ groupId, topic, partitions: [{ partition: 0, offset: "9" }] });
  const [before] = await admin.fetchOffsets({ groupId });
  expect(before).toMatchObject({ topic, partitions: [{ offset: "9" }] });
  await admin.deleteTopics({ topics: [topic] });
  await create();
  const [after] = await admin.fetchOffsets({ groupId, topics: [topic] });
  expect(after?.partitions).toMatchObject([{ partition: 0, offset: "-1" }]);
  expect(await admin.fetchOffsets({ groupId })).toEqual([]);
});

test("creates topics concurrently", async () => {
  const admin = new Kafka({ brokers: [broker], logLevel: logLevel.NOTHING }).admin();
  atEnd(() => admin.disconnect());
  await admin.connect();
  const names = Array.from({ length: 20 }, (_, at) => `together-${at}`);
  const created = names.map((topic) => admin.createTopics({ topics: [{ topic }] }));
  expect(await Promise.all(created)).toEqual(names.map(() => true));
});

test("rejects a transactional producer", async () => {
  const kafka = new Kafka({ brokers: [broker], logLevel: logLevel.NOTHING, retry: { retries: 0 } });
  const producer = kafka.producer({ transactionalId: "one", maxInFlightRequests: 1 });
  atEnd(() => producer.disconnect());
  await producer.connect();
  await expect(producer.transaction()).rejects.toMatchObject({
    type: "UNSUPPORTED_VERSION",
  });
});

test("@platformatic/kafka produces and consumes in a group with newer request versions", async () => {
  const bootstrapBrokers = [broker];
  const producer = new Producer({
    clientId: "test",
    bootstrapBrokers,
    serializers: stringSerializers,
    autocreateTopics: true,
  });
  onTestFinished(() => producer.close());
  const values = Array.from({ length: 50 }, (_, at) => `value ${at}`);
  const messages = values.map((value) => ({ topic: "orders", key: "one", value }));
  await producer.send({ messages });

  const consumer = new Consumer({
    clientId: "test",
    groupId: "billing",
    bootstrapBrokers,
    deserializers: stringDeserializers,
  });
  const stream = await consumer.consume({ topics: ["orders"], mode: "earliest" });
  const seen: string[] = [];
  for await (const { value } of stream) {
    seen.push(value);
    if (seen.length === values.length) {
      break;
    }
  }
  expect(seen).toEqual(values);
  await consumer.close(true);
});
