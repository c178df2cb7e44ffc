import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { MqClient } from "@dt/mq";
import { TopicAdmin } from "@dt/mq/broker";
import { RaftAdmin } from "@dt/raft";
import { restoreBackup, saveBackup } from "../../../src/cluster-sim/operator/backup.ts";
import type { Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { inProcess, scripted, untilEqual, type ScriptedCluster } from "../scripted-cluster.ts";

const topic = "orders";

/** Starts readers, and returns once an isolated leader has the message "uncommitted". */
async function isolateLeader(cluster: ScriptedCluster, replicas: number, crashes: boolean) {
  const { groups } = await new TopicAdmin(cluster.client()).create({ name: topic, replicas });
  const [groupId = 0] = groups;
  const read = { consumer: [] as string[], member: [] as string[] };
  const mq = new MqClient(cluster.client());
  const options = { from: "earliest", onError() {} } as const;
  void mq.consumer(topic, options).run((each) => void read.consumer.push(each.text()));
  void mq.group("g", topic, options).run((each) => void read.member.push(each.text()));
  const untilRead = (...texts: string[]) =>
    untilEqual(() => read, { consumer: texts, member: texts });
  const leader = async () =>
    cluster.node((await new RaftAdmin(cluster.client(), groupId).status()).leaderId);
  await sleep(10_000);
  const raft = cluster.client();
  const producer = new MqClient(raft).producer();
  await producer.send(topic, "kept");
  await untilRead("kept");
  await sleep(2000);

  const survivor = await leader();
  const heal = cluster.cut([survivor], cluster.nodes);
  const sending = assert.rejects(producer.send(topic, "uncommitted"));
  await sleep(100);
  await Promise.all([raft.close(), sending, crashes && survivor.kill()]);
  return { mq, untilRead, leader, survivor, heal };
}

/** Checks that running readers get a former leader's uncommitted message after a recovery, and repeat nothing. */
async function diverge(
  cluster: ScriptedCluster,
  { replicas, crashes }: { readonly replicas: number; readonly crashes: boolean },
): Promise<void> {
  const { mq, untilRead, leader, survivor, heal } = await isolateLeader(cluster, replicas, crashes);
  await sleep(10_000);
  await mq.producer().send(topic, "lost");
  await untilRead("kept", "lost");
  const laterLeader = await leader();
  await laterLeader.kill();
  if (replicas > 2) {
    await cluster.nodes.find((node) => node !== survivor && node !== laterLeader)?.kill();
  }
  heal();
  if (crashes) {
    cluster.start(survivor.machine);
  }
  await sleep(10_000);
  await recoverCluster(cluster);
  await mq.producer().send(topic, "new");
  await untilRead("kept", "lost", "uncommitted", "new");
}

async function recoverCluster(cluster: ScriptedCluster): Promise<void> {
  const { stderr } = await cluster.run("cluster recover");
  await inProcess(cluster.complete(`cluster recover ${/--confirm ".*?"/u.exec(stderr)?.[0]}`));
}

async function restoreUncommitted(cluster: ScriptedCluster): Promise<void> {
  const { mq, untilRead, heal } = await isolateLeader(cluster, 3, false);
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  const backup = await inProcess(saveBackup(cluster, true));
  await sleep(10_000);
  await mq.producer().send(topic, "lost");
  await untilRead("kept", "lost");
  heal();
  await inProcess(restoreBackup(cluster, backup));
  await mq.producer().send(topic, "new");
  await untilRead("kept", "lost", "uncommitted", "new");
}

const RECOVERIES: Scenarios = Object.fromEntries(
  [false, true].flatMap((crashes) => {
    const whose = crashes ? "a crashed leader's" : "an isolated leader's";
    return [
      [
        `readers get ${whose} uncommitted message after a recovery`,
        scripted((cluster) => diverge(cluster, { replicas: 3, crashes })),
      ],
      [
        `readers get ${whose} uncommitted message after the recovery of two replicas`,
        scripted((cluster) => diverge(cluster, { replicas: 2, crashes })),
      ],
    ];
  }),
);

export const SCENARIOS: Scenarios = {
  ...RECOVERIES,
  "readers get the uncommitted message of a stopped cluster's backup after its restore":
    scripted(restoreUncommitted),
};
