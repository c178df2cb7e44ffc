import assert from "node:assert/strict";
import { GroupAdmin } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { settle } from "../../../src/cluster-sim/checks/convergence.ts";
import { Cluster } from "../../../src/cluster-sim/cluster/cluster.ts";
import { inject } from "../../../src/cluster-sim/cluster/faults.ts";
import { groupsOn } from "../../../src/cluster-sim/cluster/groups.ts";
import { PLAIN_LAYOUT, type Layout } from "../../../src/cluster-sim/cluster/layout.ts";
import { DATA_DIR, type Machine } from "../../../src/cluster-sim/cluster/machine.ts";
import { age, SOON_COMPACTED } from "../../../src/cluster-sim/operator/aging.ts";
import { install } from "../../../src/cluster-sim/operator/nodes.ts";
import { loseMachines, recover } from "../../../src/cluster-sim/operator/recovery.ts";
import { CUT } from "../../../src/cluster-sim/runtime/network.ts";
import type { World } from "../../../src/cluster-sim/runtime/world.ts";
import { startCluster, type Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { hostLedgers } from "../../../src/cluster-sim/workloads/ledgers.ts";
import { underLoad } from "../../../src/cluster-sim/workloads/workloads.ts";

const [MINORITY, MAJORITY, PAIR, LOST] = [7, 8, 9, 10];
const PLACES = new Map([
  [MINORITY, [1, 4, 5]],
  [MAJORITY, [1, 2, 4]],
  [PAIR, [2, 5]],
  [LOST, [4]],
]);
const SENTENCE = `node 4, node 5 will never start again; group ${LOST} will start empty`;

const clientOf = ({ endpoints }: Cluster) => new RaftClient({ endpoints, timeoutMs: 30_000 });
const put = (cluster: Cluster, groupId: number, value: string) =>
  cluster.program(() =>
    new KvClient(clientOf(cluster), { groupId, session: true }).put("key", value),
  );
const groupOf = ({ machines }: Cluster, id: number) =>
  groupsOn(machines).find(({ groupId }) => groupId === id) ?? assert.fail(`no group ${id}`);

const isAbandoned = ({ disk }: Machine) =>
  disk.filesIn(DATA_DIR).includes(`${DATA_DIR}/stopped-by-recovery`);

async function values(cluster: Cluster) {
  const nodes = await cluster.program(() =>
    Promise.all(
      [1, ...PLACES.keys()].map((groupId) =>
        new KvClient(clientOf(cluster), { groupId }).get("key"),
      ),
    ),
  );
  return nodes.map((node) => (node?.kind === "value" ? String(node.value) : "none")).join();
}

async function place(cluster: Cluster, places: Iterable<[number, number[]]>) {
  for (const [id, members] of places) {
    await cluster.program(() => new GroupAdmin(clientOf(cluster)).change(id, { members }));
  }
  await settle(cluster);
}

/** Five nodes with an aged tree in each of `PLACES`. */
async function start(world: World) {
  const cluster = await startCluster(world, { nodes: 5, settings: SOON_COMPACTED });
  await put(cluster, 1, "old");
  for (const id of PLACES.keys()) {
    await cluster.complete(`cluster add-group --id ${id}`);
    await put(cluster, id, "old");
  }
  await age(cluster);
  await cluster.complete(`cluster set-replicas 2 --group ${PAIR} --yes`);
  await place(cluster, PLACES);
  // The former replicas are deleted meanwhile.
  await world.sleep(20_000);
  return cluster;
}

/** Resolves with the command that plans the recovery of a survivor. */
async function stopForRecovery({ machines, initialMembers }: Cluster) {
  await Promise.all(machines.map((machine) => machine.stop()));
  return [
    `log recover ${DATA_DIR}`,
    ...machines.map(({ member }) => `--keep ${member}`),
    ...initialMembers.map(({ member }) => `--start ${member}`),
  ].join(" ");
}

/** Every kind of group loses its majority under load. */
async function drill(
  world: World,
  layout: Partial<Layout>,
  kept: number,
  way: Parameters<typeof recover>[3],
) {
  const cluster = new Cluster(world, {
    ...PLAIN_LAYOUT,
    nodes: 5,
    settings: SOON_COMPACTED,
    ...layout,
  });
  hostLedgers(cluster);
  await install(cluster, world.random("install"));
  await settle(cluster);
  await underLoad(cluster, ["keys", "messages", "service"], async () => {
    await cluster.complete("cluster add-group --kind flat");
    await cluster.complete("cluster add-group --kind tree");
    await age(cluster);
    const groups = groupsOn(cluster.machines).filter(({ voters }) => voters.length === 3);
    await place(
      cluster,
      groups.map(({ groupId }, at) => [groupId, [1 + (at % kept), 4, 5]]),
    );
    const disaster = await loseMachines(cluster, cluster.machines.slice(kept), 1000);
    await recover(cluster, disaster, world.random("recovery"), way);
  });
}

/** A lost node returns before the survivors finish the recovery that `dt log recover` of 0.6.0 has left. */
async function returnEarly(world: World, missesRemoval: boolean) {
  const cluster = await startCluster(world, { nodes: 3 });
  const [first, , lost] = cluster.machines;
  assert.ok(first && lost);
  const disaster = await loseMachines(cluster, [lost], 0);
  await stopForRecovery(cluster);
  const pending = { startMs: 1e12, gone: [3], keep: [], promoted: [], groups: [] };
  first.disk.install(`${DATA_DIR}/abandonment.json`, JSON.stringify(pending));
  lost.mayExitUntilMs = Infinity;
  disaster.repower();
  cluster.machines.forEach((machine) => cluster.start(machine));
  const isCampaigning = ({ raft }: Machine) =>
    (raft?.group(1)?.status().role ?? "follower") !== "follower";
  while (!cluster.machines.some(isCampaigning)) {
    await world.sleep(1);
  }
  // The connections outlast this fault.
  const heal = world.network.impair((_from, to) => missesRemoval && to === lost, CUT);
  while (first.raft?.group(1)?.configuration.members.length !== 2) {
    await world.sleep(10);
  }
  heal();
  await world.sleep(20_000);
  assert.ok(isAbandoned(lost));
}

export const SCENARIOS: Scenarios = {
  async "a recovery forces only the groups without a majority, and the others keep their leaders"(
    world,
  ) {
    const cluster = await start(world);
    const heal = inject(cluster, "kill", cluster.machines.slice(1, 2));
    await put(cluster, PAIR, "degraded");
    const lost = cluster.machines.slice(3);
    const returns = lost.map((machine) => machine.takeDown("power"));
    cluster.retire(lost);
    heal();
    await world.sleep(20_000);
    const terms = () => [1, MAJORITY].map((id) => groupOf(cluster, id).leader?.term);
    const before = terms();
    const link = () => cluster.machines[0]?.raft?.transport.connectedPeer(2);
    const connected = link();
    const { stderr } = await cluster.dt("cluster recover");
    assert.match(
      stderr,
      /^1 .*unchanged.*\n7 .*on node 1 .*\n8 .*unchanged.*\n9 .*on node 2 .*\n10 .*EMPTY/mu,
    );
    assert.equal((await cluster.dt(`cluster recover --confirm "${SENTENCE}"`)).code, 0);
    await settle(cluster);
    assert.deepEqual(terms(), before);
    assert.ok(connected && link() === connected, "the survivors stay connected");
    assert.equal(await values(cluster), "old,old,old,old,none");
    assert.match(
      (await cluster.complete("audit --action recover")).stdout,
      /abandoned nodes 4,5; emptied groups 10/u,
    );
    assert.match((await cluster.dt("cluster recover")).stderr, /every group has its majority/u);

    lost.forEach((machine) => (machine.mayExitUntilMs = Infinity));
    returns.forEach((each) => each());
    await world.sleep(10_000);
    assert.ok(lost.every(isAbandoned));
  },

  async "stopped survivors with a majority of the config group are not forced"(world) {
    const cluster = await start(world);
    await loseMachines(cluster, cluster.machines.slice(3), 0);
    const line = `${await stopForRecovery(cluster)} --confirm "${SENTENCE}"`;
    const { stderr } = await cluster.dt(line, cluster.machines[0]);
    assert.match(stderr, /start them, and run dt cluster recover/u);
    cluster.machines.forEach((machine) => cluster.start(machine));
    await world.sleep(20_000);
    await cluster.complete(`cluster recover --confirm "${SENTENCE}"`);
    await settle(cluster);
    assert.equal(await values(cluster), "old,old,old,old,none");
  },

  async "a group whose replicas cannot be opened starts empty if it is named, and no node is lost"(
    world,
  ) {
    const cluster = await start(world);
    const line = await stopForRecovery(cluster);
    const broken = [MINORITY, LOST].flatMap((groupId) =>
      cluster.machines
        .filter(({ nodeId }) => PLACES.get(groupId)?.includes(nodeId))
        .map((machine) => ({ groupId, machine })),
    );
    for (const { groupId, machine } of broken) {
      const { disk } = machine;
      const segments = disk.filesIn(`${DATA_DIR}/${groupId}/log`).filter((n) => n.endsWith(".log"));
      segments.forEach((name) => disk.write(disk.file(name), Buffer.alloc(8192, 7), 0));
      machine.disk.damagedGroups.add(groupId);
    }
    const host = cluster.machines[3];
    assert.match((await cluster.dt(line, host)).stderr, /dt cluster recover --empty/u);
    assert.match((await cluster.dt(`${line} --group ${LOST}`, host)).stderr, /DT_LOG_CORRUPT/u);
    cluster.machines.forEach((machine) => cluster.start(machine));
    await world.sleep(20_000);
    assert.match((await cluster.dt("cluster recover")).stderr, /pass the group to --empty/u);
    const wrong = await cluster.dt(`cluster recover --empty ${LOST},${MAJORITY}`);
    assert.match(wrong.stderr, /group 8 has a running replica/u);

    const sentence = `nobody is given up; group ${MINORITY}, group ${LOST} will start empty`;
    await cluster.complete(`cluster recover --empty ${MINORITY},${LOST} --confirm "${sentence}"`);
    await cluster.complete("cluster balance");
    await settle(cluster);
    assert.equal(await values(cluster), "old,none,old,old,none");
    assert.deepEqual(
      [1, MINORITY].map((id) => groupOf(cluster, id).voters.length),
      [5, 3],
    );
    assert.ok(broken.every(({ machine }) => machine.disk.find(`${DATA_DIR}/dropped`)));
  },

  "a lost node that returns before its removal is abandoned": (world) => returnEarly(world, false),

  "a lost node that returns and misses its removal is abandoned": (world) =>
    returnEarly(world, true),

  async "a survivor that has continued the old history with the lost nodes is rebuilt"(world) {
    const cluster = await startCluster(world, { nodes: 5, settings: SOON_COMPACTED });
    await age(cluster);
    cluster.machines.forEach((machine) => (machine.mayExitUntilMs = Infinity));
    const disaster = await loseMachines(cluster, cluster.machines.slice(2), 0);
    const [first, second] = cluster.machines;
    assert.ok(first && second);
    const confirm = '--confirm "node 3, node 4, node 5 will never start again"';
    await cluster.complete(`${await stopForRecovery(cluster)} ${confirm}`, undefined, first);
    disaster.repower();
    cluster.start(second);
    for (let count = 0; count < 100; count++) {
      await put(cluster, 1, "discarded".padEnd(3000));
    }
    cluster.start(first);
    await world.sleep(20_000);
    await settle(cluster);
    assert.ok(disaster.lost.every(isAbandoned));
    assert.notDeepEqual(second.disk.filesIn(`${DATA_DIR}/dropped`), []);
    assert.doesNotMatch((await cluster.dt("kv get key")).stdout, /discarded/u);
  },

  "every kind of group recovers after two of five pods have returned with empty volumes": (world) =>
    drill(world, { hasPods: true }, 3, "online early"),

  "every kind of group recovers on two stopped nodes, and all five start in any order": (world) =>
    drill(world, {}, 2, "offline early"),
};
