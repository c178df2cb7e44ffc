import assert from "node:assert/strict";
import { GroupAdmin } from "@dt/cluster";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { settle } from "../../../src/cluster-sim/checks/convergence.ts";
import { inject } from "../../../src/cluster-sim/cluster/faults.ts";
import { groupsOn, replicasOn } from "../../../src/cluster-sim/cluster/groups.ts";
import { Cluster } from "../../../src/cluster-sim/cluster/cluster.ts";
import { PLAIN_LAYOUT } from "../../../src/cluster-sim/cluster/layout.ts";
import { DATA_DIR, type Machine } from "../../../src/cluster-sim/cluster/machine.ts";
import { age, SOON_COMPACTED } from "../../../src/cluster-sim/operator/aging.ts";
import { addNode } from "../../../src/cluster-sim/operator/nodes.ts";
import { loseMachines } from "../../../src/cluster-sim/operator/recovery.ts";
import { Disk } from "../../../src/cluster-sim/runtime/disk.ts";
import { CUT } from "../../../src/cluster-sim/runtime/network.ts";
import type { World } from "../../../src/cluster-sim/runtime/world.ts";
import { startCluster, type Scenarios } from "../../../src/cluster-sim/scenario.ts";

/** Recovers five pods on the last two, and then starts the initial members again. */
async function loseInitialMembers(
  world: World,
  emptied: number,
  seed: "none" | "balanced" | "listed" | "slow",
) {
  const cluster = await startCluster(world, {
    hasPods: true,
    nodes: 5,
    isSecured: true,
    settings: SOON_COMPACTED,
  });
  await cluster.complete("kv put key kept");
  await age(cluster);
  const lost = cluster.machines.slice(0, 3);
  const disaster = await loseMachines(cluster, lost, 0);
  const [confirm] = /--confirm ".*?"/u.exec((await cluster.dt("cluster recover")).stderr) ?? [];
  await cluster.complete(`cluster recover ${confirm}`);
  lost.slice(0, emptied).forEach((pod) => (pod.disk = new Disk(world)));
  const { network } = world;
  network.listsAllAddresses = seed === "listed";
  if (seed === "none") {
    network.balancers.clear();
  } else if (seed !== "balanced") {
    const pods = [...lost, ...cluster.machines];
    let lookups = 0;
    const next = () => (seed === "slow" ? [pods[lookups++ % pods.length] ?? assert.fail()] : pods);
    network.balancers.forEach((_, name) => network.balancers.set(name, next));
    pods.forEach((pod) => (pod.lookup = { delayMs: seed === "slow" ? 3000 : 0 }));
  }
  // The restore has listed all five pods as initial members, so the survivors would be found without the seed.
  cluster.initialMembers = lost;
  lost.forEach((pod) => cluster.start(pod));
  cluster.machines.push(...lost);
  disaster.repower();
  await settle(cluster);
  assert.ok(lost.every(({ nodeId }) => nodeId > 5));
  assert.match((await cluster.complete("kv get key")).stdout, /kept/u);
}

/** Starts three pods. The first founds the cluster, and the `late` others lose power before they learn of it. */
async function interruptBootstrap(world: World, late: number, isSecured: boolean) {
  const cluster = new Cluster(world, { ...PLAIN_LAYOUT, hasPods: true, isSecured });
  await cluster.createUsers();
  const pods = Array.from({ length: 3 }, () => cluster.addMachine());
  cluster.initialMembers = pods;
  pods.forEach((pod) => cluster.start(pod));
  const hasRecord = ({ disk }: Machine) => disk.find(`${DATA_DIR}/cluster`) !== undefined;
  while (!pods.some(hasRecord)) {
    await world.sleep(0.05);
  }
  const repower = inject(cluster, "power", pods.slice(-late));
  await world.sleep(5000);
  assert.equal(pods.filter(hasRecord).length, 3 - late);
  return { cluster, pods, repower };
}

/** For `outageMs`, the seed's lookups fail after `delayMs`. With `findsItself`, the first one returns the asking pod. */
async function rejoinAfterFailedLookup(
  world: World,
  { delayMs = 0, outageMs = 2000, findsItself = false },
) {
  const cluster = await startCluster(world, { hasPods: true, nodes: 1 });
  const [first, ...later] = [...cluster.machines, cluster.addMachine(), cluster.addMachine()];
  assert.ok(first);
  later.forEach((pod) => cluster.start(pod));
  await settle(cluster);
  await first.stop();
  first.disk = new Disk(world);
  const unknown = cluster.addMachine();
  cluster.retire([unknown]);
  unknown.lookup = { delayMs, error: "EAI_AGAIN" };
  const { balancers } = world.network;
  const known = new Map(balancers);
  const early = findsItself ? [first] : [];
  known.forEach((_, name) => balancers.set(name, () => [early.pop() ?? unknown]));
  cluster.start(first);
  await world.sleep(outageMs);
  known.forEach((hosts, name) => balancers.set(name, hosts));
  await settle(cluster);
  assert.equal(first.nodeId, 4);
}

export const SCENARIOS: Scenarios = {
  async "a cluster forms after a power loss when one pod has bootstrapped"(world) {
    const { cluster, pods, repower } = await interruptBootstrap(world, 2, true);
    repower();
    await settle(cluster);
    assert.deepEqual(groupsOn(pods)[0].voters, [1, 2, 3]);
  },

  async "a pod gets a new id if the others have bootstrapped and removed it during its power loss"(
    world,
  ) {
    const { cluster, pods, repower } = await interruptBootstrap(world, 1, false);
    await cluster.complete("cluster remove 3 --yes");
    repower();
    await settle(cluster);
    assert.deepEqual(groupsOn(pods)[0].voters, [1, 2, 4]);
  },

  async "abandoned initial members join through their last known peers"(world) {
    await loseInitialMembers(world, 0, "none");
  },

  async "one former member keeps the empty initial members from creating a cluster"(world) {
    await loseInitialMembers(world, 2, "none");
  },

  async "initial members with empty volumes find their cluster through the seed"(world) {
    await loseInitialMembers(world, 3, "balanced");
  },

  async "empty initial members ask every address of the seed"(world) {
    await loseInitialMembers(world, 3, "listed");
  },

  async "empty initial members wait for a slow name server that balances the seed"(world) {
    await loseInitialMembers(world, 3, "slow");
  },

  async "a node that has joined rebuilds its config group from a leader that has also joined"(
    world,
  ) {
    const cluster = await startCluster(world, { hasPods: true, nodes: 5 });
    await cluster.program(() =>
      new RaftAdmin(new RaftClient({ endpoints: cluster.endpoints }), 1).transferLeadership(4),
    );
    const pod = cluster.machines.find(({ nodeId }) => nodeId === 5) ?? assert.fail();
    await pod.stop();
    const path = pod.disk.filesIn(`${DATA_DIR}/1`).find((each) => each.endsWith(".log"));
    const file = pod.disk.file(String(path));
    file.replace(Buffer.from(file.content()).fill(0, 0, 100));
    cluster.start(pod);
    await settle(cluster);
    assert.equal(pod.nodeId, 5);
  },

  async "empty initial members create no cluster while the seed is unreachable"(world) {
    const cluster = new Cluster(world, { ...PLAIN_LAYOUT, hasPods: true });
    cluster.initialMembers = Array.from({ length: 3 }, () => cluster.addMachine());
    const { balancers } = world.network;
    const known = new Map(balancers);
    balancers.clear();
    cluster.machines.forEach((pod) => cluster.start(pod));
    await world.sleep(15_000);
    assert.ok(groupsOn(cluster.machines)[0].replicas.every(({ term }) => term === 0));
    known.forEach((hosts, name) => balancers.set(name, hosts));
    await settle(cluster);
  },

  async "an only initial member repeats a failed lookup of the seed"(world) {
    await rejoinAfterFailedLookup(world, {});
  },

  async "an only initial member repeats a lookup of the seed that has timed out"(world) {
    await rejoinAfterFailedLookup(world, { delayMs: 10_000 });
  },

  async "an only initial member waits for a seed whose name has resolved once"(world) {
    await rejoinAfterFailedLookup(world, { delayMs: 10_000, outageMs: 40_000, findsItself: true });
  },

  async "an only initial member outlasts fast lookup failures once the seed has resolved"(world) {
    await rejoinAfterFailedLookup(world, { outageMs: 40_000, findsItself: true });
  },

  async "a later pod joins after it has seen all initial members without data"(world) {
    const cluster = new Cluster(world, { ...PLAIN_LAYOUT, hasPods: true });
    const pods = Array.from({ length: 4 }, () => cluster.addMachine());
    cluster.initialMembers = pods.slice(0, 3);
    world.after(
      5000,
      world.network.impair((from, to) => from !== pods[3] && to !== pods[3], CUT),
    );
    pods.forEach((pod) => cluster.start(pod));
    await settle(cluster);
    // An initial member that finds the later pod through the seed joins with a new id.
    assert.deepEqual(new Set(groupsOn(pods)[0].voters), new Set(pods.map(({ nodeId }) => nodeId)));
  },

  async "a pod that still waits for its replicas does not undo its demotion"(world) {
    const cluster = await startCluster(world, { hasPods: true });
    await cluster.program(async () => {
      const admin = new GroupAdmin(new RaftClient({ endpoints: cluster.endpoints }));
      await admin.add({ kind: "tree", members: [3], replicas: 3 });
    });
    inject(cluster, "kill", cluster.machines.slice(2));
    const pod = cluster.addMachine();
    cluster.start(pod);
    await world.sleep(20_000);
    await cluster.complete(`cluster add ${pod.member} --observer`);
    await world.sleep(30_000);
    assert.deepEqual(groupsOn(cluster.machines)[0].leader?.configuration.observers, [pod.nodeId]);
  },

  async "pods that join at the same time all become voters"(world) {
    const cluster = await startCluster(world, { hasPods: true });
    // Each pod waits for the silent node's report, so all derive their changes from the same members.
    world.after(10_000, inject(cluster, "silence", cluster.machines.slice(2)));
    for (let count = 0; count < 4; count++) {
      cluster.start(cluster.addMachine());
      await world.sleep(200);
    }
    await settle(cluster);
    assert.equal(groupsOn(cluster.machines)[0].voters.length, 7);
  },

  async "an only initial member must become a joining node before its cluster grows"(world) {
    const cluster = await startCluster(world, { nodes: 1 });
    const [first = assert.fail()] = cluster.machines;
    await cluster.complete("kv put key kept");
    const second = cluster.addMachine();
    cluster.start(second);
    const refused = await cluster.dt(`cluster add ${second.member}`);
    assert.notEqual(refused.code, 0);
    assert.match(refused.stderr, /restart it with cluster\.join/u);
    assert.equal(groupsOn([first])[0].voters.length, 1);
    const restart = async (initialMembers: Machine[]) => {
      await first.stop();
      cluster.initialMembers = initialMembers;
      cluster.start(first);
      await world.sleep(8000);
    };
    await restart([]);
    await cluster.complete(`cluster add ${second.member}`);
    await addNode(cluster, false);

    first.mayRefuse = true;
    await restart([first]);
    assert.deepEqual(replicasOn([first]), []);
    first.mayRefuse = false;

    const { disk } = first;
    await Promise.all(cluster.machines.map((machine) => machine.stop()));
    first.disk = new Disk(world);
    await restart([]);
    assert.notEqual((await cluster.dt("kv put key lost")).code, 0);
    await first.stop();
    first.disk = disk;
    cluster.machines.forEach((machine) => cluster.start(machine));
    await settle(cluster);
    assert.match((await cluster.complete("kv get key")).stdout, /kept/u);
  },

  async "concurrent dt cluster add commands do not remove each other's nodes"(world) {
    const cluster = await startCluster(world);
    const added = [cluster.addMachine(), cluster.addMachine()];
    added.forEach((machine) => cluster.start(machine));
    await Promise.all(added.map(({ member }) => cluster.complete(`cluster add ${member}`)));
    await settle(cluster);
    assert.equal(groupsOn(cluster.machines)[0].voters.length, 5);
  },

  async "a pod that is killed while it catches up becomes a voter, but a demoted pod stays an observer"(
    world,
  ) {
    const cluster = await startCluster(world, { hasPods: true });
    const pod = cluster.addMachine();
    const configuration = () => groupsOn(cluster.machines)[0].leader?.configuration;
    cluster.start(pod);
    while (configuration()?.members.length !== 4) {
      await world.sleep(0.1);
    }
    world.after(15_000, inject(cluster, "kill", [pod]));
    await settle(cluster);
    assert.deepEqual(configuration()?.observers, []);

    await world.sleep(2000);
    await cluster.complete(`cluster add ${pod.member} --observer`);
    inject(cluster, "kill", [pod])();
    await world.sleep(10_000);
    assert.deepEqual(configuration()?.observers, [pod.nodeId]);
  },
};
