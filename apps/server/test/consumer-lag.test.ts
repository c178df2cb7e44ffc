import type { Consumer } from "@dt/console/answers";
import { connect, ConsumerGroups, MqCommand } from "@dt/mq";
import { decodeJson, decodeOffset, encodeJson, encodeOffset, TopicCache } from "@dt/mq/internal";
import { TIMEOUT_MS } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { ask, startNodes } from "./monitored-nodes.ts";

test("a member that has committed nothing lags by the retained messages, wherever the lag is shown", async () => {
  const [node] = await startNodes(1, 1, { http: { console: true } });
  const mq = await connect(`127.0.0.1:${node!.port}`, { timeoutMs: TIMEOUT_MS });
  onTestFinished(() => mq.close());
  await mq.createTopic("t");
  await mq.topic("t").sendBatch([1, 2, 3].map((value) => ({ value })));
  const topics = new TopicCache(mq.raft, 1);
  // Like a Kafka client or a client of 0.6.0, this member commits no start position.
  const ids = { memberId: "m", instanceId: "", clientId: "" };
  const join = { group: "g", member: { ...ids, topics: ["t"], sessionTimeoutMs: 3_600_000 } };
  await mq.raft.call(MqCommand.join, await topics.coordinatorOf("g"), encodeJson, join, decodeJson);
  const lags = async () => {
    const { body } = await ask(node!.httpPort, "/console/queue/");
    const { partitions } = await new ConsumerGroups(mq.raft).describe("g");
    return [(JSON.parse(body) as { consumers: Consumer[] }).consumers[0]?.lag, partitions[0]?.lag];
  };
  await expect.poll(lags).toEqual([3, 3]);
  expect((await ask(node!.httpPort, "/metrics")).body).toContain(
    'dt_mq_consumer_offset{consumer_group="g",topic="t",partition="0"} 0',
  );
  const [groupId = 0] = (await topics.find("t")).groupIds;
  await mq.raft.call(MqCommand.trim, groupId, encodeOffset, 2, decodeOffset);
  await expect.poll(lags).toEqual([1, 1]);
});
