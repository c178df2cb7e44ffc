import assert from "node:assert/strict";
import { settle } from "../../../src/cluster-sim/checks/convergence.ts";
import type { Cluster } from "../../../src/cluster-sim/cluster/cluster.ts";
import { groupsOn, replicasOn } from "../../../src/cluster-sim/cluster/groups.ts";
import type { Layout } from "../../../src/cluster-sim/cluster/layout.ts";
import type { Machine } from "../../../src/cluster-sim/cluster/machine.ts";
import { Nemesis } from "../../../src/cluster-sim/cluster/nemesis.ts";
import { sample } from "../../../src/cluster-sim/cluster/sample.ts";
import { restoreBackup, saveBackup } from "../../../src/cluster-sim/operator/backup.ts";
import { addNode, balance } from "../../../src/cluster-sim/operator/nodes.ts";
import type { World } from "../../../src/cluster-sim/runtime/world.ts";
import { startCluster, type Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { KAFKA_SETTINGS } from "../../../src/cluster-sim/workloads/mq/kafka.ts";
import { underLoad } from "../../../src/cluster-sim/workloads/workloads.ts";

const settings = { ...KAFKA_SETTINGS, snapshot: { everyEntries: 10, tailEntries: 0 } };

/** A restored cluster with two later nodes, moved replicas, and groups of one, two and three replicas. */
async function agedCluster(world: World, layout: Partial<Layout> = {}): Promise<Cluster> {
  const cluster = await startCluster(world, { settings, ...layout });
  await cluster.complete("kv put key kept");
  await restoreBackup(cluster, await saveBackup(cluster, false));
  await settle(cluster);
  for (const count of [1, 2, 3]) {
    await cluster.complete(`mq topic create t${count} --partitions 1 --replicas ${count}`);
  }
  await addNode(cluster, false);
  await addNode(cluster, true);
  await balance(cluster);
  return cluster;
}

/** Gives the machines these names, and starts them in any order. */
async function move(cluster: Cluster, names: readonly string[]): Promise<void> {
  const { world, machines } = cluster;
  const random = world.random(names.join());
  const { voters } = groupsOn(machines)[0];
  await Promise.all(machines.map((machine) => machine.stop()));
  machines.forEach((machine, at) => (machine.name = names[at] as string));
  await new Nemesis(cluster, ["kill", "power"]).aimAt(async () => {
    for (const machine of sample(random, machines, Infinity)) {
      cluster.start(machine);
      await world.sleep(random.pick([0, 1000, 8000]));
    }
  });
  await untilStored(cluster);
  assert.deepEqual(groupsOn(machines)[0].voters, voters);
  assert.match((await cluster.complete("kv get key")).stdout, /kept/u);
}

async function untilStored(cluster: Cluster): Promise<void> {
  const { world, machines } = cluster;
  await settle(cluster);
  const stale = await world.waitFor(30_000, () =>
    replicasOn(machines).flatMap(({ groupId, configuration }) =>
      configuration.members
        .filter(({ nodeId, host }) =>
          machines.some((each) => each.nodeId === nodeId && each.name !== host),
        )
        .map(({ nodeId, host }) => `group ${groupId} has node ${nodeId} at ${host}`),
    ),
  );
  assert.deepEqual(stale, []);
}

const newNames = ({ machines }: Cluster): string[] => machines.map(({ name }) => `new-${name}`);

export const SCENARIOS: Scenarios = {
  async "all nodes get new addresses, and the later ones know only a seed"(world) {
    const cluster = await agedCluster(world, { isSecured: true });
    cluster.seed = cluster.machines[0];
    await move(cluster, newNames(cluster));
    await underLoad(cluster, ["kafka", "jobs"], () => world.sleep(11_000));
  },

  async "all pods get new addresses"(world) {
    const cluster = await agedCluster(world, { hasPods: true });
    await move(cluster, newNames(cluster));
  },

  async "all nodes swap their addresses under load"(world) {
    const cluster = await agedCluster(world);
    const names = cluster.machines.map(({ name }) => name);
    await underLoad(cluster, ["messages", "kafka"], async () => {
      cluster.seed = cluster.machines[0];
      await move(cluster, [...names.slice(1), ...names.slice(0, 1)]);
    });
  },

  async "the address of one moved node, which may be a copy, is stored only by the operator"(
    world,
  ) {
    const cluster = await agedCluster(world);
    const machine = cluster.machines[2] as Machine;
    const members = () => groupsOn(cluster.machines)[0].leader?.configuration.members;
    const before = members();
    await machine.stop();
    machine.name = "elsewhere";
    cluster.start(machine);
    await world.sleep(10_000);
    assert.deepEqual(members(), before);
    await cluster.complete(`cluster add ${machine.member}`);
    await untilStored(cluster);
  },
};
