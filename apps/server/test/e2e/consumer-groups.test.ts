import { MqClient } from "@dt/mq";
import { TopicAdmin } from "@dt/mq/broker";
import { RaftClient } from "@dt/raft";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { scratchCluster } from "./scratch.ts";

test("a consumer group reads everything once while nodes are killed", async () => {
  const cluster = await scratchCluster();
  const raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => raft.close());
  await new TopicAdmin(raft, { timeoutMs: TIMEOUT_MS }).create({
    name: "jobs",
    partitions: 3,
  });
  const mq = new MqClient(raft);
  const producer = mq.producer();
  const consumer = mq.group("workers", "jobs");
  const seen: string[] = [];
  const reading = consumer.run((message) => void seen.push(message.text()));
  const sent: string[] = [];
  for (const node of cluster.nodes) {
    const values = Array.from({ length: 200 }, (_, at) => `${node.nodeId}/${at}`);
    await Promise.all(values.map((value) => producer.send("jobs", { key: value, value })));
    sent.push(...values);
    await node.restart("SIGKILL");
  }
  await until("all messages", () => (seen.length >= sent.length ? true : null));
  await consumer.close();
  await reading;
  await producer.close();
  expect(seen.toSorted()).toEqual(sent.toSorted());
});
