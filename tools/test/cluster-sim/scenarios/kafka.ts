import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { groupsOn } from "../../../src/cluster-sim/cluster/groups.ts";
import type { Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { brokersAt, clientOf, KAFKA_SETTINGS } from "../../../src/cluster-sim/workloads/kafka.ts";
import {
  scripted,
  until,
  untilEqual,
  type ScriptedCluster,
  type ScriptedNode,
} from "../scripted-cluster.ts";

const topic = "orders";
const LAYOUT = { settings: KAFKA_SETTINGS };

/** Resolves with the leader of the topic's only partition. */
async function createTopic(cluster: ScriptedCluster): Promise<ScriptedNode> {
  assert.equal((await cluster.run(`mq topic create ${topic} --partitions 1`)).code, 0);
  await sleep(5000);
  const group = groupsOn(cluster.machines).find(({ subject }) => subject === topic);
  return cluster.node(group?.leader?.machine.nodeId ?? 0);
}

export const SCENARIOS: Scenarios = {
  "an isolated leader sends its Kafka producer to the other nodes": scripted(async (cluster) => {
    const node = await createTopic(cluster);
    const producer = clientOf(cluster, node.machine).producer({ retry: { retries: 0 } });
    await producer.connect();
    const send = () => producer.send({ topic, timeout: 2000, messages: [{ value: "a" }] });
    await send();
    cluster.cut(
      [node],
      cluster.nodes.filter((each) => each !== node),
    );
    await sleep(15_000);
    await assert.rejects(send(), /not the leader/u);
    await until("a stored message", () => send().catch(() => null));
  }, LAYOUT),

  "a node that restarts in isolation sends new Kafka clients to the other nodes": scripted(
    async (cluster) => {
      const node = await createTopic(cluster);
      cluster.cut(
        [node],
        cluster.nodes.filter((each) => each !== node),
      );
      await node.restart();
      await sleep(15_000);
      const kafka = clientOf(cluster, node.machine);
      const producer = kafka.producer();
      await producer.connect();
      await producer.send({ topic, messages: [{ value: "a" }] });
      const consumer = kafka.consumer({ groupId: "billing", maxWaitTimeInMs: 1000 });
      const values: string[] = [];
      await consumer.subscribe({ topic, fromBeginning: true });
      await consumer.run({
        eachMessage: async ({ message }) => void values.push(String(message.value)),
      });
      await untilEqual(() => values, ["a"]);
    },
    { ...LAYOUT, isSecured: true },
  ),

  "a stopped node is no Kafka broker, but an assignment may name it": scripted(
    async (cluster) => {
      await createTopic(cluster);
      await cluster.node(4).stop();
      await untilEqual(() => brokersAt(cluster, cluster.node(1).machine), [1, 2, 3]);
      const admin = clientOf(cluster, cluster.node(1).machine).admin();
      await admin.connect();
      const topicPartitions = [{ topic, count: 2, assignments: [[2, 3, 4]] }];
      await admin.createPartitions({ topicPartitions, validateOnly: true });
    },
    { ...LAYOUT, nodes: 4 },
  ),
};
