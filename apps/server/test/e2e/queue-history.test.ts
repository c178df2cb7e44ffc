import { TopicAdmin } from "@dt/mq/broker";
import { RaftClient } from "@dt/raft";
import { TIMEOUT_MS } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { QueueLoad } from "./queue-load.ts";
import { scratchCluster } from "./scratch.ts";

const TOPIC = "history";

test("no message is lost, duplicated or reordered while nodes are killed, paused and partitioned", async () => {
  const cluster = await scratchCluster();
  const raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => raft.close());
  await new TopicAdmin(raft, { timeoutMs: TIMEOUT_MS }).create({ name: TOPIC, partitions: 2 });
  const load = new QueueLoad(raft, TOPIC);
  for (const node of cluster.nodes) {
    await load.advance();
    await node.kill("SIGKILL");
    await load.advance();
    await node.start();
    await load.advance();
    node.pause();
    await load.advance();
    node.resume();
    // Clients can still reach the node.
    const others = cluster.nodes.filter((each) => each !== node);
    others.forEach((other) => cluster.cut(node.nodeId, other.nodeId));
    await load.advance();
    cluster.heal();
  }
  expect(await load.check()).toMatch(/^\d+ events, 0 problems$/mu);
  expect(load.acknowledged).toBeGreaterThan(15 * 200);
});
