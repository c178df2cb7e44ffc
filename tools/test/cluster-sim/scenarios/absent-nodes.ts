import assert from "node:assert/strict";
import { GroupAdmin } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { checkAtRest, settle } from "../../../src/cluster-sim/checks/convergence.ts";
import type { Cluster } from "../../../src/cluster-sim/cluster/cluster.ts";
import { inject } from "../../../src/cluster-sim/cluster/faults.ts";
import { groupsOn } from "../../../src/cluster-sim/cluster/groups.ts";
import { CONFIG_FILE, DATA_DIR } from "../../../src/cluster-sim/cluster/machine.ts";
import { age, SOON_COMPACTED } from "../../../src/cluster-sim/operator/aging.ts";
import { startCluster, type Scenarios } from "../../../src/cluster-sim/scenario.ts";

const VALUE = "the value in group 7";

const nodes = ({ machines }: Cluster, ids: number[]) =>
  machines.filter(({ nodeId }) => ids.includes(nodeId));
const kill = (cluster: Cluster, ...ids: number[]) => inject(cluster, "kill", nodes(cluster, ids));
const treeAt = (endpoints: string) => new KvClient(new RaftClient({ endpoints }), { groupId: 7 });

async function addTree(cluster: Cluster, flags: string) {
  await cluster.complete(`cluster add-group --id 7 ${flags}`);
  await cluster.program(() => treeAt(cluster.endpoints).put("key", VALUE));
  await settle(cluster);
}

async function assertKept(cluster: Cluster, endpoints = cluster.endpoints) {
  const node = await cluster.program(() => treeAt(endpoints).get("key"));
  assert.equal(node?.kind === "value" && String(node.value), VALUE);
}

async function move(cluster: Cluster, ...members: number[]) {
  await cluster.program(() =>
    new GroupAdmin(new RaftClient({ endpoints: cluster.endpoints })).change(7, { members }),
  );
  await cluster.world.sleep(20_000);
}

function holders({ machines }: Cluster, folder = "7") {
  return machines
    .filter(({ disk }) =>
      disk
        .filesIn(DATA_DIR)
        .some(
          (path) =>
            path.startsWith(`${DATA_DIR}/${folder}/`) && disk.file(path).content().includes(VALUE),
        ),
    )
    .map(({ nodeId }) => nodeId);
}

async function recoverWithout(cluster: Cluster, ...ids: number[]) {
  const lost = nodes(cluster, ids);
  lost.forEach((machine) => machine.takeDown("power"));
  cluster.retire(lost);
  await cluster.world.sleep(5000);
  const [confirm] = /--confirm ".*?"/u.exec((await cluster.dt("cluster recover")).stderr) ?? [];
  await cluster.complete(`cluster recover ${confirm}`);
}

async function assertThreeReplicas(cluster: Cluster) {
  await cluster.world.sleep(40_000);
  await settle(cluster);
  const shapes = groupsOn(cluster.machines)
    .slice(1)
    .map(
      ({ voters, hasWitness, entry }) => `${voters.length} ${hasWitness} ${entry?.awaited?.join()}`,
    );
  assert.deepEqual(new Set(shapes), new Set(["3 false undefined"]));
}

export const SCENARIOS: Scenarios = {
  async "a topic that is created while a node is down has that node as a voter"(world) {
    const cluster = await startCluster(world);
    const heal = kill(cluster, 3);
    await cluster.complete("mq topic create orders --partitions 3");
    assert.deepEqual(groupsOn(cluster.machines).at(-1)?.voters, [1, 2, 3]);
    heal();
    await assertThreeReplicas(cluster);
  },

  async "a topic that is created while most nodes are down grows as they return"(world) {
    const cluster = await startCluster(world, { nodes: 3, observers: 2 });
    world.after(20_000, kill(cluster, 2));
    world.after(60_000, kill(cluster, 3));
    assert.equal((await cluster.dt("mq topic create orders")).code, 0);
    await cluster.untilHealed();
    await assertThreeReplicas(cluster);
  },

  async "nodes that are not administrators finish a resize when a node returns"(world) {
    const cluster = await startCluster(world, { isSecured: true });
    for (const machine of cluster.machines) {
      const config = JSON.parse(String(machine.files[CONFIG_FILE]));
      config.auth.admins = ["scram:admin"];
      machine.files = { ...machine.files, [CONFIG_FILE]: JSON.stringify(config) };
    }
    kill(cluster, 1, 2, 3)();
    await settle(cluster);
    await cluster.complete("cluster add-group --id 7 --nodes 1");
    const heal = kill(cluster, 3);
    await cluster.dt("cluster set-replicas 3 --group 7");
    heal();
    await assertThreeReplicas(cluster);
  },

  async "a group that loses a node while its only replacement is down gets that one later"(world) {
    const cluster = await startCluster(world, { nodes: 4 });
    await addTree(cluster, "--nodes 1,2,4");
    const heal = kill(cluster, 3);
    await cluster.complete("cluster remove 4 --yes");
    cluster.retire(nodes(cluster, [4]));
    heal();
    await assertThreeReplicas(cluster);
  },

  async "a group that returns to its emptied initial member does not start again"(world) {
    const cluster = await startCluster(world);
    await addTree(cluster, "--nodes 1");
    await move(cluster, 2);
    assert.deepEqual(holders(cluster), [2]);
    inject(cluster, "power", cluster.machines)();
    await settle(cluster);
    await move(cluster, 1);
    // A replica without initial voters waits to be added.
    const record = cluster.machines[0]?.disk.file(`${DATA_DIR}/7/group.json`).content();
    assert.deepEqual(JSON.parse(String(record)).began, []);
    assert.deepEqual(holders(cluster), [1]);
    await assertKept(cluster);
    await checkAtRest(cluster);
  },

  async "a moved replica stays while a remaining replica is down"(world) {
    const cluster = await startCluster(world, { nodes: 4 });
    await addTree(cluster, "--nodes 1,2,3");
    const heal = kill(cluster, 3);
    await move(cluster, 2, 3, 4);
    assert.deepEqual(holders(cluster), [1, 2, 3, 4]);
    heal();
    await world.sleep(20_000);
    assert.deepEqual(holders(cluster), [2, 3, 4]);
  },

  async "a client and a returning node find a group that has left all the nodes they know"(world) {
    const cluster = await startCluster(world, { nodes: 4 });
    await addTree(cluster, "--nodes 1,2,3");
    const heal = kill(cluster, 1);
    await move(cluster, 4);
    await assertKept(cluster, "dt-1:7001,dt-2:7001");
    heal();
    await world.sleep(20_000);
    assert.deepEqual(holders(cluster), [4]);
  },

  async "a replica that a recovery has abandoned keeps its writes"(world) {
    const cluster = await startCluster(world, { nodes: 5, settings: SOON_COMPACTED });
    await age(cluster);
    await cluster.complete("cluster add-group --id 7 --replicas 2 --nodes 1,2");
    await settle(cluster);
    const startSurvivor = kill(cluster, 2);
    await cluster.program(() => treeAt(cluster.endpoints).put("key", VALUE));
    const startAbandoned = kill(cluster, 1);
    startSurvivor();
    await world.sleep(10_000);
    await cluster.complete('cluster recover --confirm "node 1 will never start again"');
    nodes(cluster, [1]).forEach((machine) => (machine.mayExitUntilMs = Infinity));
    startAbandoned();
    await world.sleep(30_000);
    assert.deepEqual(holders(cluster), [1]);
  },

  async "the files of a moved replica do not block a group that a recovery has started empty"(
    world,
  ) {
    const cluster = await startCluster(world, { nodes: 5, settings: SOON_COMPACTED });
    await age(cluster);
    await addTree(cluster, "--nodes 2,3,4");
    cluster.machines[3]?.takeDown("power");
    await move(cluster, 3, 4, 5);
    await recoverWithout(cluster, 3, 4, 5);
    await cluster.complete("cluster set-replicas 2 --group 7");
    await settle(cluster);
    assert.deepEqual(holders(cluster, "dropped"), [2]);
  },

  async "a recovered group that was moving to lost nodes stays on its survivor"(world) {
    const cluster = await startCluster(world, { nodes: 4, settings: SOON_COMPACTED });
    await age(cluster);
    await addTree(cluster, "--nodes 2,3,4");
    const heal = kill(cluster, 2);
    await move(cluster, 3, 4);
    world.after(1, heal);
    await recoverWithout(cluster, 3, 4);
    await settle(cluster);
    await assertKept(cluster, "dt-1:7001");
  },
};
