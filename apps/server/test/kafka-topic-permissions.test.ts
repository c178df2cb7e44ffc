import { KvClient } from "@dt/kv";
import { ClusterAcl } from "@dt/cluster";
import { MqClient, MqCommand } from "@dt/mq";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { int32, openFrames, request, text } from "@dt/test-kit/kafka-frames";
import kafkajs, { type Admin } from "kafkajs";
import { expect, onTestFinished, test, vi } from "vitest";
import { startSecured, type SecuredNode } from "./secured-node.ts";

const { Kafka, ConfigResourceTypes, logLevel } = kafkajs;
const DENIED = /not authorized|authorization failed/iu;

function clientOf({ host, port }: SecuredNode, username: string): kafkajs.Kafka {
  return new Kafka({
    brokers: [`${host}:${port}`],
    logLevel: logLevel.NOTHING,
    sasl: { mechanism: "plain", username, password: username },
    connectionTimeout: TIMEOUT_MS,
    authenticationTimeout: TIMEOUT_MS,
  });
}

async function connected<T extends Pick<Admin, "connect" | "disconnect">>(client: T): Promise<T> {
  onTestFinished(() => client.disconnect());
  await client.connect();
  return client;
}

async function startWithTopics(...names: string[]): Promise<SecuredNode> {
  const node = await startSecured("kafka", false, onTestFinished);
  const root = await connected(clientOf(node, "root").admin());
  for (const topic of names) {
    await until(topic, () =>
      root.createTopics({ topics: [{ topic }] }).then(
        () => true,
        () => null,
      ),
    );
  }
  return node;
}

test("a pattern consumer skips the topics that it may not read", async () => {
  const node = await startWithTopics("shop.events", "payroll.events");
  await node.acl.grant("shop", "write", "shop", "topics");
  await node.acl.assign("scram:alice", ["shop"]);
  const alice = clientOf(node, "alice");
  const producer = await connected(alice.producer());
  await producer.send({ topic: "shop.events", messages: [{ value: "sold" }] });
  const consumer = await connected(alice.consumer({ groupId: "shop", maxWaitTimeInMs: 100 }));
  const outcome = Promise.withResolvers<string>();
  consumer.on(consumer.events.CRASH, ({ payload }) => outcome.resolve(payload.error.message));
  await consumer.subscribe({ topics: [/\.events$/u], fromBeginning: true });
  await consumer.run({ eachMessage: async ({ topic }) => outcome.resolve(topic) });
  expect(await outcome.promise).toBe("shop.events");
});

test("a waiting fetch returns no message that was written after a revocation", async () => {
  const node = await startWithTopics("orders");
  await node.acl.grant("dev", "read", "orders", "topics");
  await node.acl.assign("scram:alice", ["dev"]);
  const frames = openFrames(node.host, node.port);
  onTestFinished(() => void frames.socket.destroy());
  for (const login of [request(17, 0, text("PLAIN")), Buffer.from("\0alice\0alice")]) {
    frames.send(login);
    await frames.next();
  }
  const limits = [int32(-1), int32(TIMEOUT_MS), int32(1), int32(1 << 20), Buffer.alloc(1)];
  const partition = [int32(1), int32(0), Buffer.alloc(8), int32(1 << 20)];
  frames.send(request(1, 4, ...limits, int32(1), text("orders"), ...partition));
  const producer = await connected(clientOf(node, "root").producer());
  await node.acl.assign("scram:alice", [], ["dev"]);
  await producer.send({ topic: "orders", messages: [{ value: "secret" }] });
  const response = await frames.next();
  // The error code follows the correlation ID, the throttle time, the topic and the partition.
  expect(response?.readInt16BE(28)).toBe(29);
  expect(response?.includes("secret")).toBe(false);
});

test("a waiting fetch of a native consumer returns no message that was written after a revocation", async () => {
  const node = await startWithTopics("orders");
  await node.acl.grant("dev", "read", "orders", "topics");
  await node.acl.assign("scram:alice", ["dev"]);
  await using producer = new MqClient(node.connect("root")).producer();
  await producer.send("orders", { value: "public" });
  const alice = node.connect("alice");
  const calls = vi.spyOn(alice, "call");
  const seen: string[] = [];
  const mq = new MqClient(alice);
  const outcome = mq
    .consumer("orders", { from: "earliest" })
    .run((message) => void seen.push(message.text()))
    .catch((error: Error) => error.message);
  const fetches = (): number =>
    calls.mock.calls.filter(([command]) => command === MqCommand.fetch).length;
  await until("the second fetch", () => fetches() > 1);
  // This call follows the fetch on the same connection.
  await mq.describe("orders");
  await node.acl.assign("scram:alice", [], ["dev"]);
  await producer.send("orders", { value: "secret" });
  expect(await outcome).toMatch(/alice.*read.*orders/u);
  expect(seen).toEqual(["public"]);
});

test("the create permission covers the internal topics of a Streams application, and no others", async () => {
  const node = await startWithTopics("words");
  await node.acl.grant("app", "create", "count-", "topics");
  await node.acl.assign("scram:alice", ["app"]);
  await node.acl.grant("keeper", "admin", "/", "topics");
  await node.acl.assign("scram:bob", ["keeper"]);
  const alice = await connected(clientOf(node, "alice").admin());
  const bob = await connected(clientOf(node, "bob").admin());
  const topic = "count-store-changelog";
  const create = (admin: Admin, name: string): Promise<boolean> => {
    const configEntries = [{ name: "max.compaction.lag.ms", value: "86400000" }];
    return admin.createTopics({ topics: [{ topic: name, configEntries }] });
  };
  const alter = (admin: Admin, name: string): Promise<unknown> => {
    const configEntries = [{ name: "retention.ms", value: "60000" }];
    const resources = [{ type: ConfigResourceTypes.TOPIC, name, configEntries }];
    return admin.alterConfigs({ resources, validateOnly: false });
  };
  const denied = { errors: [{ type: "TOPIC_AUTHORIZATION_FAILED" }] };

  await expect(create(bob, topic)).rejects.toMatchObject(denied);
  expect(await create(alice, topic)).toBe(true);
  await alter(alice, topic);
  await alice.createPartitions({ topicPartitions: [{ topic, count: 2 }] });
  const producer = await connected(clientOf(node, "alice").producer());
  await producer.send({ topic, messages: [{ value: "1", partition: 0 }] });
  await alice.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: "1" }] });
  expect(await alice.fetchTopicOffsets(topic)).toContainEqual(
    expect.objectContaining({ partition: 0, low: "1" }),
  );

  await expect(create(alice, "counter")).rejects.toMatchObject(denied);
  await expect(alter(alice, "words")).rejects.toThrow(DENIED);
  await expect(alter(bob, topic)).rejects.toThrow(DENIED);
  await expect(alice.deleteTopics({ topics: [topic] })).rejects.toThrow(DENIED);
  for (const user of ["alice", "bob"]) {
    await expect(
      new ClusterAcl(node.connect(user)).grant("keeper", "create", "count-", "topics"),
    ).rejects.toMatchObject({ code: "DT_SERVER_RIGHTS_DENIED" });
  }
  await expect(node.acl.grant("app", "create", "keys")).rejects.toMatchObject({
    code: "DT_SERVER_RIGHTS_INVALID",
  });

  // Earlier versions know only the other permissions, and discard a role that names a new one.
  await node.acl.grant("app", "read", "words", "topics");
  const metadata = new KvClient(node.connect("root"), { groupId: 1, tree: "directory" });
  const stored = await metadata.get("rights/roles/app");
  expect(
    JSON.parse(stored?.kind === "value" ? stored.value.toString() : "{}").grants,
  ).toMatchObject([{ right: "write", mayCreate: true }, { right: "read" }]);
  await node.acl.grant("app", "write", "count-", "topics");
  await expect(create(alice, "count-other")).rejects.toMatchObject(denied);
});
