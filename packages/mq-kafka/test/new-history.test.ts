import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { restoreBackup, saveBackup, startNode } from "@dt/cluster";
import { connect } from "@dt/mq";
import { addBroker, offlineQueue, TopicAdmin } from "@dt/mq/broker";
import { freePorts } from "@dt/raft/testing/internal";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { openFrames, request } from "@dt/test-kit/kafka-frames";
import { Kafka, logLevel } from "kafkajs";
import { expect, onTestFinished, test, vi } from "vitest";
import { KafkaPort } from "../src/index.ts";
import { Apis, type ApiName } from "../src/protocol/apis.ts";
import { ErrorCode } from "../src/protocol/error-code.ts";
import { MessageReader } from "../src/protocol/message-reader.ts";
import { MessageWriter } from "../src/protocol/message-writer.ts";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS });

const host = "127.0.0.1";
const reject = () => Promise.reject(new Error("these tests change no topic through the port"));

/** A broker with the topic `t`, which is restored at its addresses. */
async function start() {
  const directory = scratchDirectory();
  const [port = 0, nativePort = 0] = await freePorts(2);
  const members = [{ nodeId: 1, host, port: nativePort }];
  const identity = (name: string) => ({
    clusterId: "test",
    nodeId: 1,
    members,
    dataDir: join(directory, name),
  });
  let node = await startNode({ ...identity("old"), setup: addBroker });
  const listen = async (): Promise<KafkaPort> => {
    const opened = new KafkaPort({
      ...node.services,
      access: {
        identify: async () => ({ kind: "anonymous", name: "" }),
        mechanisms: () => [],
        hasRights: false,
        allows: () => true,
        mayTrim: () => true,
      },
      clusterId: "test",
      nodeId: 1,
      hasLeaderEpochs: true,
      channel: node.client.raft,
      brokers: async () => [{ nodeId: 1, host, port }],
      leaderOf: () => 1,
      findLeaders: async () => {},
      optionsOf: (groupId) => node.services.topics.optionsOf(groupId),
      createTopic: reject,
      alterTopic: reject,
      deleteTopic: reject,
    });
    await opened.listen(host, port);
    return opened;
  };
  let kafkaPort = await listen();
  const mq = await connect(members, { timeoutMs: TIMEOUT_MS });
  onTestFinished(async () => {
    await mq.close();
    await kafkaPort.close();
    await node.close();
  });
  const { groups } = await new TopicAdmin(mq.raft).create({ name: "t" });
  const file = join(directory, "backup");
  const send = async (...texts: string[]): Promise<void> => {
    await using producer = mq.producer();
    await producer.sendBatch("t", texts);
  };
  return {
    send,
    kafka: new Kafka({
      brokers: [`${host}:${port}`],
      logLevel: logLevel.NOTHING,
      connectionTimeout: TIMEOUT_MS,
      retry: { retries: 200, maxRetryTime: 300 },
    }),
    save: () => saveBackup(file, { endpoints: members, messages: ["t"], queue: offlineQueue }),
    /** Saves the stopped node, which does not know that `text` is committed, as after a crash. */
    saveUncommitted: async (text: string) => {
      const { dataDir } = identity("old");
      const commitFile = join(dataDir, String(groups[0]), "heard-commit");
      await node.close();
      const commit = readFileSync(commitFile);
      node = await startNode({ ...identity("old"), setup: addBroker });
      await send(text);
      await node.close();
      writeFileSync(commitFile, commit);
      await saveBackup(file, { dataDirs: [dataDir], queue: offlineQueue });
    },
    /** Kafka clients can reconnect only after the new messages are stored. */
    restore: async (...texts: string[]) => {
      await kafkaPort.close();
      await node.close();
      await restoreBackup(file, { ...identity("new"), queue: offlineQueue });
      node = await startNode({ ...identity("new"), setup: addBroker });
      await send(...texts);
      await until(() => node.services.topics.histories().size > 0);
      kafkaPort = await listen();
    },
    /** Sends a request about the partition in a version without tagged fields, and returns its part of the response. */
    ask: async (name: ApiName, version: number, fields: object = {}, outer: object = {}) => {
      const frames = openFrames(host, port);
      const writer = new MessageWriter(version, false);
      writer.message(Apis[name].request, {
        ...outer,
        topics: [{ name: "t", partitions: [fields], indexes: [0] }],
      });
      frames.send(request(Apis[name].key, version, ...(await writer.finish())));
      const bytes = (await frames.next()) as Buffer;
      frames.socket.destroy();
      const reader = new MessageReader(bytes, 4, bytes.length, version, false);
      const { responses, topics = responses } = reader.message(Apis[name].response);
      return (topics as [{ partitions: [{ leaderEpoch: number; records: Buffer }] }])[0]
        .partitions[0];
    },
  };
}

test("a fetch with the epoch from before a restore is fenced, and that epoch ends at the first new message", async () => {
  const { send, save, restore, ask } = await start();
  await send("kept");
  await save();
  await send("lost");
  const { leaderEpoch: old } = await ask("metadata", 8);
  await restore("new 1", "new 2");
  const { leaderEpoch: current } = await ask("metadata", 8);
  expect(current).toBeGreaterThan(old);
  const fetch = (currentLeaderEpoch: number) =>
    ask("fetch", 11, { currentLeaderEpoch, fetchOffset: 2 });
  expect(await fetch(old)).toMatchObject({ errorCode: ErrorCode.fencedLeaderEpoch });
  for (const epoch of [current, 0, -1]) {
    expect((await fetch(epoch)).records.readInt32BE(12)).toBe(current);
  }
  const endOf = (leaderEpoch: number) =>
    ask("offsetForLeaderEpoch", 3, { currentLeaderEpoch: current, leaderEpoch });
  expect(await endOf(old)).toMatchObject({ errorCode: 0, endOffset: 1 });
  expect(await endOf(current)).toMatchObject({ errorCode: 0, endOffset: 3 });
});

test("the epoch from before a restore ends before the messages that may not have been committed", async () => {
  const { send, saveUncommitted, restore, ask } = await start();
  await send("kept");
  const { leaderEpoch } = await ask("metadata", 8);
  await saveUncommitted("uncommitted");
  await restore("new");
  const endOf = (epoch: number) =>
    ask("offsetForLeaderEpoch", 3, { currentLeaderEpoch: -1, leaderEpoch: epoch });
  expect(await endOf(leaderEpoch)).toMatchObject({ errorCode: 0, endOffset: 1 });
  expect(await endOf((await ask("metadata", 8)).leaderEpoch)).toMatchObject({ endOffset: 3 });
});

test("a commit of an evicted member or with an old epoch does not pass the first new message", async () => {
  const { send, save, restore, ask } = await start();
  await send("kept");
  await save();
  const { leaderEpoch: old } = await ask("metadata", 8);
  await restore("new 1", "new 2");
  const commit = (generationId: number, leaderEpoch: number) =>
    ask("offsetCommit", 7, { offset: 2, leaderEpoch }, { groupId: "g", generationId });
  const committed = () => ask("offsetFetch", 5, {}, { groupId: "g" });
  expect(await commit(1, -1)).toMatchObject({ errorCode: ErrorCode.unknownMember });
  await commit(-1, old);
  expect(await committed()).toMatchObject({ offset: 1 });
});

test("a group without leader epochs gets every message that is sent after a restore", async () => {
  const { kafka, send, save, restore } = await start();
  const consumer = kafka.consumer({
    groupId: "g",
    heartbeatInterval: 100,
    maxWaitTimeInMs: 100,
    retry: { retries: 200, maxRetryTime: 300 },
  });
  onTestFinished(() => consumer.disconnect());
  const seen = new Set<string>();
  let commits = 0;
  consumer.on(consumer.events.COMMIT_OFFSETS, () => commits++);
  await consumer.subscribe({ topic: "t", fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void seen.add(String(message.value)) });
  await send("kept");
  await until(() => commits === 1);
  await save();
  await send("lost");
  await until(() => commits === 2);
  await restore("new 1", "new 2");
  await expect.poll(() => seen).toEqual(new Set(["kept", "lost", "new 1", "new 2"]));
});

test("a group whose first commit is lost gets every message that is sent after a restore", async () => {
  const { kafka, send, save, restore } = await start();
  const consumer = kafka.consumer({
    groupId: "g",
    heartbeatInterval: 100,
    maxWaitTimeInMs: 100,
    retry: { retries: 200, maxRetryTime: 300 },
  });
  onTestFinished(() => consumer.disconnect());
  const seen = new Set<string>();
  let fetches = 0;
  consumer.on(consumer.events.FETCH, () => fetches++);
  await consumer.subscribe({ topic: "t" });
  await consumer.run({ eachMessage: async ({ message }) => void seen.add(String(message.value)) });
  await until(() => fetches > 0);
  await save();
  await send("lost");
  await until(() => seen.size === 1);
  await restore("new 1", "new 2");
  await expect.poll(() => seen).toEqual(new Set(["lost", "new 1", "new 2"]));
});

test("an idempotent producer continues after the loss of its last batch", async () => {
  const { kafka, save, restore } = await start();
  const producer = kafka.producer({ idempotent: true });
  await producer.connect();
  onTestFinished(() => producer.disconnect());
  const send = (value: string) => producer.send({ topic: "t", messages: [{ value }] });
  await send("kept");
  await save();
  await send("lost");
  await restore("other");
  expect(await send("new")).toMatchObject([{ baseOffset: "2" }]);
});
