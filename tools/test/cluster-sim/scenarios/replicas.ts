import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import {
  checkAtRest,
  missingReplicas,
  settle,
} from "../../../src/cluster-sim/checks/convergence.ts";
import { groupsOn } from "../../../src/cluster-sim/cluster/groups.ts";
import type { Cluster } from "../../../src/cluster-sim/cluster/cluster.ts";
import { inject } from "../../../src/cluster-sim/cluster/faults.ts";
import { DATA_DIR } from "../../../src/cluster-sim/cluster/machine.ts";
import { KILLED } from "../../../src/cluster-sim/runtime/sim-process.ts";
import { startCluster, type Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { clientOf, KAFKA_SETTINGS } from "../../../src/cluster-sim/workloads/mq/kafka.ts";

/** The first topic's entry precedes the coordinators, and its partitions follow them. */
async function untilCreating({ machines, world }: Cluster) {
  while (groupsOn(machines).length === 1) {
    await world.sleep(0.1);
  }
}

export const SCENARIOS: Scenarios = {
  async "dt mq topic create with a short timeout does not cancel a slow creation"(world) {
    const cluster = await startCluster(world);
    const first = cluster.dt("mq topic create orders --partitions 4 --timeout 60000");
    await untilCreating(cluster);
    const slow = cluster.command;
    slow?.pause();
    world.after(20_000, () => slow?.resume());
    assert.match(
      (await cluster.dt("mq topic create orders --timeout 2000")).stderr,
      /DT_MQ_TOPIC_EXISTS/u,
    );
    assert.equal((await first).code, 0);
  },

  async "a Kafka producer creates a topic whose earlier creation was killed"(world) {
    const cluster = await startCluster(world, { settings: KAFKA_SETTINGS });
    void cluster.dt("mq topic create orders");
    await untilCreating(cluster);
    cluster.command?.exit(KILLED);
    await cluster.program(async () => {
      const producer = clientOf(cluster).producer();
      await producer.connect();
      const send = () => producer.send({ topic: "orders", messages: [{ value: "first" }] });
      await assert.rejects(send());
      await sleep(65_000);
      assert.equal((await send())[0]?.baseOffset, "0");
    });
  },

  async "nodes that crash while they delete a partition leave no directory"(world) {
    const cluster = await startCluster(world);
    await cluster.complete("mq topic create orders");
    await settle(cluster);
    const record = `${DATA_DIR}/${groupsOn(cluster.machines).at(-1)?.groupId}/group.json`;
    const deleting = cluster.dt("mq topic delete orders --yes");
    while (!cluster.machines.some(({ disk }) => disk.file(record).content().includes("removing"))) {
      await world.sleep(0.05);
    }
    inject(cluster, "kill", cluster.machines)();
    await deleting;
    await settle(cluster);
    await checkAtRest(cluster);
  },

  async "a rerun of dt mq topic create completes a creation that was killed"(world) {
    const cluster = await startCluster(world);
    const creating = cluster.dt("mq topic create orders");
    await untilCreating(cluster);
    cluster.command?.exit(KILLED);
    await creating;
    assert.match((await cluster.dt("mq topic list")).stdout, /creating/u);
    assert.match(
      (await cluster.dt("mq topic create orders --timeout 3s")).stderr,
      /DT_MQ_TOPIC_EXISTS/u,
    );
    assert.equal((await cluster.dt("mq topic create orders")).code, 0);
    assert.match((await cluster.dt("mq topic list")).stdout, /ready/u);
    assert.match((await cluster.dt("mq topic create orders")).stderr, /DT_MQ_TOPIC_EXISTS/u);
  },

  async "a resize to two replicas gets its witness after the command is killed"(world) {
    const cluster = await startCluster(world);
    await cluster.complete("cluster add-group --id 7");
    const group = () => groupsOn(cluster.machines)[1];
    const resizing = cluster.dt("cluster set-replicas 2 --group 7 --yes");
    while (group()?.entry?.replicas !== 2) {
      await world.sleep(1);
    }
    cluster.command?.exit(KILLED);
    assert.equal((await resizing).code, KILLED);
    assert.deepEqual(await world.waitFor(30_000, () => missingReplicas(cluster)), []);
    await settle(cluster);
    assert.equal(group()?.hasWitness, true);
  },

  async "a resize to two replicas fails if one of them stops before the witness votes"(world) {
    const cluster = await startCluster(world);
    await cluster.complete("cluster add-group --id 7");
    const group = () => groupsOn(cluster.machines)[1];
    const resizing = cluster.dt("cluster set-replicas 2 --group 7 --yes");
    while (group()?.entry?.witness === undefined) {
      await world.sleep(0.05);
    }
    const { leader, voters = [] } = group() ?? {};
    const followerId = voters.find((id) => id !== leader?.nodeId);
    const follower = cluster.machines.filter(({ nodeId }) => nodeId === followerId);
    const heal = inject(cluster, "kill", follower);
    assert.match((await resizing).stderr, /DT_SERVER_GROUP_PENDING/u);
    await world.sleep(5000);
    const { code, stdout } = await cluster.dt("cluster groups");
    assert.match(stdout, new RegExp(`group 7: unavailable for .* Start node ${followerId}`, "u"));
    assert.equal(code, 1);

    heal();
    await settle(cluster);
    assert.equal((await cluster.dt("cluster groups")).code, 0);
    assert.equal(group()?.hasWitness, true);
  },

  async "a group tolerates a failure as soon as its resize to two replicas has succeeded"(world) {
    const cluster = await startCluster(world);
    await cluster.complete("cluster add-group --id 7");
    cluster.machines.forEach(({ disk }) => (disk.stallMs = 100));
    await cluster.complete("cluster set-replicas 2 --group 7 --yes");
    const { leader, hasWitness } = groupsOn(cluster.machines)[1] ?? assert.fail();
    assert.ok(hasWitness && leader !== undefined);
    assert.deepEqual(leader.configuration.nextVoters, []);
    assert.ok(leader.commitIndex >= leader.configuration.index);
  },
};
