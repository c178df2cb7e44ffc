// An operator's ordinary mistakes. Each is undone after a while, and the workloads then check that no data is missing.
import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { SimRandom } from "@dt/raft/testing";
import { settle } from "../checks/convergence.ts";
import { CLUSTER_ID, type Cluster } from "../cluster/cluster.ts";
import { groupsOn, replicasOn } from "../cluster/groups.ts";
import { DATA_DIR, type Machine } from "../cluster/machine.ts";
import { sample } from "../cluster/sample.ts";
import { Invariants } from "../invariants/invariants.ts";
import { Disk } from "../runtime/disk.ts";
import { saveBackup } from "./backup.ts";

/** Long enough for a wrongly configured node to be elected. */
const MISTAKE_MS = 8000;
const UNKNOWN_ID = 99;

/** Lists only one node in its `cluster.members`, or that node and two new machines, which start first. */
export async function editMembers(
  cluster: Cluster,
  machine: Machine,
  isGrown: boolean,
): Promise<void> {
  const { initialMembers } = cluster;
  const added = isGrown ? [cluster.addMachine(), cluster.addMachine()] : [];
  cluster.retire(added);
  await whileMistaken(cluster, [machine, ...added], added, () => {
    cluster.initialMembers = [machine, ...added];
    [...added, machine].forEach((each) => cluster.start(each));
    cluster.initialMembers = initialMembers;
  });
  cluster.start(machine);
}

/** Starts these machines without their volumes. The `late` ones return only later. */
export async function forgetVolumes(
  cluster: Cluster,
  machines: readonly Machine[],
  late: readonly Machine[],
): Promise<void> {
  await onOtherDisks(cluster, machines, async () => {
    await Promise.all(late.map((each) => each.stop()));
    machines.forEach((each) => cluster.start(each));
    cluster.world.after(MISTAKE_MS / 2, () => late.forEach((each) => each.start()));
  });
}

/** Restores a backup on the first node, as if that replaced a lost disk. */
export async function restoreOneNode(cluster: Cluster): Promise<void> {
  const { machines, terminal, initialMembers } = cluster;
  const machine = machines[0] as Machine;
  const { file } = await saveBackup(cluster, false);
  const members = machines.map(({ member }) => member).join();
  await onOtherDisks(cluster, [machine], async () => {
    Invariants.of(cluster.world)?.ignored.add(machine.disk);
    machine.disk.install(file, terminal.disk.file(file).content());
    await cluster.complete(
      `backup restore ${file} --node ${machine.nodeId} --data ${DATA_DIR} --cluster ${CLUSTER_ID} --members ${members}`,
      /is not empty/u,
      machine,
    );
    cluster.initialMembers = machines;
    cluster.start(machine);
    cluster.initialMembers = initialMembers;
  });
}

/** Runs commands with a wrong id or address. Each must fail, and leave the members alone. */
export async function mistypeCommands(cluster: Cluster, random: SimRandom): Promise<void> {
  const { machines, world } = cluster;
  const [one, other] = sample(random, machines, 2) as [Machine, Machine];
  const lines = [
    `replace ${one.nodeId} ${other.member} --yes`,
    `replace ${one.nodeId} ${UNKNOWN_ID}=${other.endpoint} --yes`,
    `replace ${UNKNOWN_ID} ${one.member} --yes`,
    `add ${UNKNOWN_ID}=${one.endpoint}`,
    `add ${one.nodeId}=${other.endpoint}`,
    `remove ${UNKNOWN_ID} --yes`,
    `drain ${UNKNOWN_ID}`,
  ];
  const votersOf = (): string =>
    groupsOn(machines)[0]
      .voters.toSorted((a, b) => a - b)
      .join();
  const before = votersOf();
  for (const line of sample(random, lines, 3)) {
    if ((await cluster.dt(`cluster ${line}`)).code === 0) {
      world.fail("honesty", `dt cluster ${line} succeeded`);
    }
  }
  await settle(cluster);
  if (votersOf() !== before) {
    world.fail("honesty", `failed commands have changed the voters ${before} to ${votersOf()}`);
  }
}

async function onOtherDisks(
  cluster: Cluster,
  machines: readonly Machine[],
  start: () => Promise<void>,
): Promise<void> {
  const disks = machines.map(({ disk }) => disk);
  await whileMistaken(cluster, machines, machines, async () => {
    machines.forEach((each) => (each.disk = new Disk(cluster.world)));
    await start();
  });
  machines.forEach((each, at) => (each.disk = disks[at] as Disk));
  machines.forEach((each) => cluster.start(each));
}

/** Stops `machines` before and after the mistake. They may refuse to start meanwhile, and the `strangers` must commit nothing. */
async function whileMistaken(
  cluster: Cluster,
  machines: readonly Machine[],
  strangers: readonly Machine[],
  start: () => void | Promise<void>,
): Promise<void> {
  const { world } = cluster;
  await Promise.all(machines.map((each) => each.stop()));
  machines.forEach((each) => (each.mayRefuse = true));
  await start();
  await world.sleep(MISTAKE_MS);
  const serving = replicasOn(strangers).filter(
    ({ groupId, leaderId }) => groupId === CONFIG_GROUP_ID && leaderId !== 0,
  );
  world.fail(
    "founding",
    ...serving.map(({ machine }) => `${machine.name} serves without the data`),
  );
  await Promise.all(machines.map((each) => each.stop()));
  machines.forEach((each) => (each.mayRefuse = false));
}
