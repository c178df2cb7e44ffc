import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { GroupAdmin } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import { MqClient } from "@dt/mq";
import { partitionOf, findHistories } from "@dt/mq/internal";
import { TopicAdmin } from "@dt/mq/broker";
import { RaftAdmin } from "@dt/raft";
import { COORDINATOR, groupsOn } from "../../../src/cluster-sim/cluster/groups.ts";
import type { Machine } from "../../../src/cluster-sim/cluster/machine.ts";
import { restoreBackup, saveBackup } from "../../../src/cluster-sim/operator/backup.ts";
import { loseMachines, recover } from "../../../src/cluster-sim/operator/recovery.ts";
import type { Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { clientOf, KAFKA_SETTINGS } from "../../../src/cluster-sim/workloads/mq/kafka.ts";
import { inProcess, scripted, untilEqual, type ScriptedCluster } from "../scripted-cluster.ts";

const topic = "orders";

async function restartAll(cluster: ScriptedCluster): Promise<void> {
  for (const node of cluster.nodes) {
    await node.restart();
    await sleep(3000);
  }
}

/** Afterwards, the logs start at snapshots, and have had a restore and several elections. */
async function age(cluster: ScriptedCluster): Promise<void> {
  await inProcess(restoreBackup(cluster, await inProcess(saveBackup(cluster, false))));
  await restartAll(cluster);
}

async function lose(cluster: ScriptedCluster, machines: readonly Machine[]): Promise<void> {
  const disaster = await inProcess(loseMachines(cluster, machines, 0));
  await inProcess(recover(cluster, disaster, cluster.world.random("recovery")));
}

export const SCENARIOS: Scenarios = {
  "restores and a recovery raise a flat store's term and revision, which stays below 10^14":
    scripted(async (cluster) => {
      const { groupId } = await new GroupAdmin(cluster.client()).add({
        kind: "flat",
        members: [1, 2, 3],
      });
      await sleep(5000);
      let last = { term: 0, revision: 0 };
      const check = async (isShort = true): Promise<void> => {
        const raft = cluster.client();
        const revision = await new KvClient(raft, { groupId, flat: true }).put("key", "value");
        const { term } = await new RaftAdmin(raft, groupId).status();
        assert.ok(term > last.term, `term ${term} after ${last.term}`);
        assert.ok(revision > last.revision && revision < 1e14 === isShort, `revision ${revision}`);
        last = { term, revision };
      };
      await check();
      const first = await inProcess(saveBackup(cluster, false));
      for (let round = 0; round < 2; round++) {
        await age(cluster);
        await check();
      }
      await inProcess(restoreBackup(cluster, first));
      await check();
      await lose(cluster, cluster.machines.slice(1));
      await check();
      // The recovery has put the term ahead of the clock.
      last.term = 0;
      await inProcess(restoreBackup(cluster, first, "--long-revisions"));
      await check(false);
    }),

  "a recreated topic starts a history above those of deleted and lost ones": scripted(
    async (cluster) => {
      const backup = await inProcess(saveBackup(cluster, false));
      let last = 0;
      const create = async (): Promise<void> => {
        const raft = cluster.client();
        const { groups } = await new TopicAdmin(raft).create({ name: topic });
        const [history] = await findHistories(raft, groups[0] ?? 0);
        assert.ok(history?.offset === 0 && history.term > last, `${history?.term} after ${last}`);
        last = history.term;
      };
      const topics = new TopicAdmin(cluster.client());
      await topics.create({ name: topic });
      for (let round = 0; round < 4; round++) {
        await topics.delete(topic);
        await create();
      }
      await inProcess(restoreBackup(cluster, backup));
      await create();
    },
  ),

  "a producer's first messages reach the right partitions of a recreated topic, in order": scripted(
    async (cluster) => {
      const topics = new TopicAdmin(cluster.client());
      const mq = new MqClient(cluster.client());
      const producer = mq.producer({ batchBytes: 1024 });
      for (const partitions of [2, 3, 1]) {
        await topics.create({ name: topic, partitions });
        const expected = new Map<string, string[]>();
        let stored = 0;
        for (let at = 0; at < 100; at++) {
          const key = `key-${at % 5}`;
          const partition = at % 5 === 0 ? 0 : undefined;
          const place = `${key} in ${partition ?? partitionOf(key, partitions)}`;
          expected.set(place, [...(expected.get(place) ?? []), String(at)]);
          const message = { key, partition, value: "x".repeat(300), headers: { at: String(at) } };
          void producer.send(topic, message).then(() => stored++);
          if (at > 60 && partitions === 3) {
            await sleep(at - 60);
          }
        }
        await producer.flush();
        assert.equal(stored, 100);
        const read = new Map<string, string[]>();
        using consumer = new MqClient(cluster.client()).consumer(topic, { from: "earliest" });
        for await (const { key, partition, headers } of consumer) {
          const place = `${String(key)} in ${partition}`;
          read.set(place, [...(read.get(place) ?? []), String(headers["at"])]);
          if (--stored === 0) {
            break;
          }
        }
        assert.deepEqual(read, expected);
        await topics.delete(topic);
      }
    },
  ),

  "a producer finds a recreated topic while a node is down": scripted(async (cluster) => {
    const topics = new TopicAdmin(cluster.client());
    const producer = new MqClient(cluster.client()).producer();
    await topics.create({ name: topic });
    await producer.send(topic, "old");
    await cluster.node(3).kill();
    await sleep(5000);
    await topics.delete(topic);
    await topics.create({ name: topic });
    const startMs = Date.now();
    assert.equal((await producer.send(topic, "new")).offset, 0);
    assert.ok(Date.now() - startMs < 5000);
  }),

  "groups that start at the end read their backlog after the loss of their coordinator": scripted(
    async (cluster) => {
      await new TopicAdmin(cluster.client()).create({ name: topic, replicas: 3 });
      await age(cluster);
      const producer = new MqClient(cluster.client()).producer();
      await producer.sendBatch(topic, ["trimmed", "read", "backlog"]);
      await producer.close();
      await inProcess(cluster.complete(`mq topic trim ${topic} --partition 0 --before 1`));
      for (const group of ["native", "kafka"]) {
        await inProcess(cluster.complete(`mq seek ${group} ${topic} --to 2`));
      }
      for (const { groupId, subject } of groupsOn(cluster.machines)) {
        if (subject === COORDINATOR) {
          await new GroupAdmin(cluster.client()).change(groupId, { members: [3] });
        }
      }
      await sleep(30_000);
      await lose(cluster, cluster.machines.slice(1));

      const read = { native: [] as string[], kafka: [] as string[] };
      const member = new MqClient(cluster.client()).group("native", topic, { from: "latest" });
      void member.run((message) => void read.native.push(message.text()));
      const consumer = clientOf(cluster).consumer({ groupId: "kafka", maxWaitTimeInMs: 1000 });
      await consumer.subscribe({ topic });
      await consumer.run({
        eachMessage: async ({ message }) => void read.kafka.push(String(message.value)),
      });
      await untilEqual(() => read, { native: ["read", "backlog"], kafka: ["read", "backlog"] });

      await inProcess(cluster.complete("mq topic create later --partitions 1"));
      await inProcess(cluster.complete("mq produce later skipped"));
      const admin = clientOf(cluster).admin();
      await admin.connect();
      const [later] = await admin.fetchOffsets({ groupId: "kafka", topics: ["later"] });
      assert.equal(later?.partitions[0]?.offset, "-1");
    },
    { settings: KAFKA_SETTINGS },
  ),
};
