import { MqClient } from "@dt/mq";
import { TopicAdmin } from "@dt/mq/broker";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { blob, int16, int32, openFrames, request, text } from "@dt/test-kit/kafka-frames";
import { expect, onTestFinished, test } from "vitest";
import { ask, startNodes } from "./monitored-nodes.ts";

const MIB = 1 << 20;
/** Frames that are smaller than a snapshot chunk, a batch of a producer and the largest value. */
const SMALL_FRAMES = {
  limits: { maxFrameBytes: 64 << 10, maxEntryBytes: 32 << 10 },
  raft: { maxAppendBytes: 32 << 10 },
};

/** A producer for a node with these settings, whose topic "files" allows batches of 6 MiB. */
async function producerOn(sections: object) {
  const [node] = await startNodes(1, 1, { ...sections });
  const raft = new RaftClient({ endpoints: [{ host: "127.0.0.1", port: node?.port ?? 0 }] });
  onTestFinished(() => raft.close());
  const topics = new TopicAdmin(raft, { timeoutMs: TIMEOUT_MS });
  const topic = { name: "files", options: { maxBatchBytes: 6 * MIB } };
  await until("a topic", () => topics.create(topic).catch(() => null));
  const producer = new MqClient(raft).producer();
  onTestFinished(() => producer.close());
  return (bytes: number) => producer.send("files", { value: Buffer.alloc(bytes) });
}

test("a partition stores a message that is larger than storage.segmentBytes", async () => {
  const send = await producerOn({ storage: { segmentBytes: 4 * MIB } });
  expect(await send(5 * MIB)).toMatchObject({ offset: 0 });
  expect(await send(10)).toMatchObject({ offset: 1 });
});

test.each([
  ["limits.maxFrameBytes", { limits: { maxFrameBytes: 4 * MIB } }],
  ["limits.maxPendingBytes", { limits: { maxPendingBytes: 4 * MIB } }],
])("a partition rejects a message over %s and stores the next one", async (_, sections) => {
  const send = await producerOn(sections);
  expect(await send(3 * MIB)).toMatchObject({ offset: 0 });
  await expect(send(5 * MIB)).rejects.toThrow(/DT_\w+_TOO_LARGE/u);
  expect(await send(10)).toMatchObject({ offset: 1 });
});

test("a producer splits its batches at the node's frame limit", async () => {
  const send = await producerOn(SMALL_FRAMES);
  const sent = await Promise.all(Array.from({ length: 100 }, () => send(10_000)));
  expect(sent.at(-1)).toMatchObject({ offset: 99 });
});

test("a Kafka client gets MESSAGE_TOO_LARGE for a batch over limits.maxFrameBytes", async () => {
  const [port = 0] = await freePorts(1);
  const send = await producerOn({ ...SMALL_FRAMES, kafka: { listen: { port } } });
  await send(10);
  const client = openFrames("127.0.0.1", port);
  onTestFinished(() => void client.socket.destroy());
  const batch = Buffer.alloc(100_000);
  batch.writeInt32BE(batch.length - 12, 8);
  batch.writeUInt8(2, 16);
  const acks = [int16(-1), int16(-1), int32(10_000)];
  client.send(request(0, 3, ...acks, int32(1), text("files"), int32(1), int32(0), blob(batch)));
  // After the correlation id, the topic, two counts and the partition.
  expect((await client.next())?.readInt16BE(18 + "files".length)).toBe(10);
});

test("HTTP and etcd clients get a final error for a value over limits.maxFrameBytes", async () => {
  const [port = 0] = await freePorts(1);
  const sections = { ...SMALL_FRAMES, http: { api: true }, etcd: { listen: { port } } };
  const [node] = await startNodes(1, 1, sections);
  const put = (value: string) =>
    ask(port, "/v3/kv/put", { method: "POST", body: JSON.stringify({ key: "YQ==", value }) });
  await until("the store", async () => ((await put("YQ==")).status === 200 ? true : null));
  const large = Buffer.alloc(100_000).toString("base64");
  expect((await put(large)).body).toContain("request is too large");
  const response = await ask(node?.httpPort ?? 0, "/v1/kv/a", { method: "PUT", body: large });
  expect(response.status).toBe(413);
});
