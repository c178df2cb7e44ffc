import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@dt/mq";
import { groupsOn, replicasOn } from "../../../src/cluster-sim/cluster/groups.ts";
import { PLAIN_LAYOUT } from "../../../src/cluster-sim/cluster/layout.ts";
import type { Scenarios } from "../../../src/cluster-sim/scenario.ts";
import {
  brokersAt,
  clientOf,
  KAFKA_SETTINGS,
} from "../../../src/cluster-sim/workloads/mq/kafka.ts";
import {
  scripted,
  ScriptedCluster,
  until,
  untilEqual,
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

  "a node that is isolated just after the first election names the other Kafka brokers": async (
    world,
  ) => {
    const cluster = new ScriptedCluster(world, { ...PLAIN_LAYOUT, ...LAYOUT });
    cluster.initialMembers = Array.from({ length: 3 }, () => cluster.addMachine());
    await cluster.program(async () => {
      await Promise.all(cluster.nodes.map((node) => node.start()));
      await untilEqual(
        () => replicasOn(cluster.machines).filter((each) => each.appliedIndex > 0).length,
        3,
      );
      assert.equal((await cluster.run(`mq topic create ${topic} --partitions 1`)).code, 0);
      cluster.cut([cluster.node(1)], [cluster.node(2), cluster.node(3)]);
      await sleep(15_000);
      // The client may ask one of the other nodes next, which omit node 1.
      assert.partialDeepStrictEqual(await brokersAt(cluster, cluster.node(1).machine), [2, 3]);
    });
  },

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

  "a node that cannot reach one leader sends its Kafka consumer to another node": scripted(
    async (cluster) => {
      assert.equal((await cluster.run(`mq topic create ${topic} --partitions 2`)).code, 0);
      await sleep(5000);
      const groups = groupsOn(cluster.machines).filter(({ subject }) => subject === topic);
      const lead = async (nodeId: number, partition: number): Promise<void> => {
        const line = `cluster transfer ${nodeId} --group ${groups[partition]?.groupId}`;
        assert.equal((await cluster.run(line)).code, 0);
      };
      await lead(1, 0);
      await lead(1, 1);
      const producer = (await connect(cluster.endpoints)).producer();
      const values: string[] = [];
      const consumer = clientOf(cluster).consumer({ groupId: "billing", maxWaitTimeInMs: 1000 });
      await consumer.subscribe({ topic, fromBeginning: true });
      await consumer.run({
        eachMessage: async ({ message }) => void values.push(String(message.value)),
      });
      // The consumer stays at node 1, which now forwards its fetches of partition 0.
      await lead(2, 0);
      await producer.send(topic, { value: "a", partition: 0 });
      await untilEqual(() => values, ["a"]);
      cluster.cut([cluster.node(1)], [cluster.node(2)]);
      await sleep(10_000);
      await producer.send(topic, { value: "b", partition: 0 });
      await untilEqual(() => values, ["a", "b"]);
      const admin = clientOf(cluster, cluster.node(1).machine).admin();
      await admin.connect();
      // kafkajs asks a random broker.
      for (let attempt = 0; attempt < 10; attempt++) {
        const { topics } = await admin.fetchTopicMetadata({ topics: [topic] });
        const first = topics[0]?.partitions.find(({ partitionId }) => partitionId === 0);
        assert.notEqual(first?.leader ?? 1, 1);
      }
    },
    LAYOUT,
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
