// The procedures of docs/operations/backup.md.
import { CONFIG_GROUP_ID, type VerifiedBackup } from "@dt/cluster";
import { settle } from "../checks/convergence.ts";
import { CLUSTER_ID, type Cluster } from "../cluster/cluster.ts";
import { replicasOn, type Replica } from "../cluster/groups.ts";
import { DATA_DIR, type Machine } from "../cluster/machine.ts";
import { Invariants } from "../invariants/invariants.ts";
import { Disk } from "../runtime/disk.ts";
import { Violation } from "../runtime/world.ts";
import { balance } from "./nodes.ts";

export interface Backup {
  readonly file: string;
  /** The file has every write that was acknowledged before this time. */
  readonly startMs: number;
}

/** With `isOffline`, it stops the nodes and reads copies of their directories. */
export async function saveBackup(cluster: Cluster, isOffline: boolean): Promise<Backup> {
  const { world, terminal, machines } = cluster;
  const file = `/tmp/backup-${world.nextId()}`;
  const flags: string[] = [];
  const committed = replicasOn(machines);
  if (isOffline) {
    await Promise.all(machines.map((machine) => machine.stop()));
    for (const { name, disk } of machines) {
      disk
        .filesIn(DATA_DIR)
        .forEach((path) =>
          terminal.disk.install(`${file}-${name}${path}`, disk.file(path).content()),
        );
      flags.push(`--data ${file}-${name}${DATA_DIR}`);
    }
  }
  const startMs = world.nowMs;
  await cluster.complete(`backup save ${file} ${flags.join(" ")}`, /already exists/u);
  const { state, leftOut } = await verify(cluster, file, committed);
  if (state !== "good") {
    throw new Violation(
      "honesty",
      `dt backup save${isOffline ? " --data" : ""} succeeded, but the file is ${state}: ${JSON.stringify(leftOut)}`,
    );
  }
  machines.forEach((machine) => machine.start());
  return { file, startMs };
}

/** Saves a backup through one node, once. If that succeeds, the file must be current. */
export async function tryBackup(cluster: Cluster, { endpoint }: Machine): Promise<void> {
  const [file, committed] = [`/tmp/backup-${cluster.world.nextId()}`, replicasOn(cluster.machines)];
  if ((await cluster.dt(`backup save ${file} --endpoints ${endpoint}`)).code === 0) {
    await verify(cluster, file, committed);
  }
}

/** Checks that a backup has what these replicas had applied before it began. */
async function verify(
  cluster: Cluster,
  file: string,
  replicas: readonly Replica[],
): Promise<VerifiedBackup> {
  const found = JSON.parse(
    (await cluster.complete(`backup verify ${file} -o json`)).stdout,
  ) as VerifiedBackup;
  for (const { groupId, index } of [
    { groupId: CONFIG_GROUP_ID, index: found.index },
    ...found.groups,
  ]) {
    const newer = replicas.find((each) => each.groupId === groupId && each.appliedIndex > index);
    if (newer !== undefined) {
      cluster.world.fail(
        "honesty",
        `the backup of group ${groupId} ends at entry ${index}, before the applied entry ${newer.appliedIndex}`,
      );
    }
  }
  return found;
}

/** Replaces all disks. The addresses stay, so that clients continue. */
export async function restoreBackup(
  cluster: Cluster,
  { file, startMs }: Backup,
  moreFlags: string = "",
): Promise<void> {
  const { world, terminal, machines, losses } = cluster;
  await Promise.all(machines.map((machine) => machine.stop()));
  await cluster.untilHealed();
  losses.permit(null, startMs);
  losses.end(world.nowMs);
  Invariants.of(world)?.onRestore();
  if (cluster.layout.hasPods) {
    machines.forEach((machine, at) => (machine.nodeId = at + 1));
  }
  cluster.initialMembers = [...machines];
  let flags = `--data ${DATA_DIR} --cluster ${CLUSTER_ID} --members ${machines.map(({ member }) => member).join()} -o json ${moreFlags}`;
  for (const machine of machines) {
    machine.disk = new Disk(world);
    machine.disk.install(file, terminal.disk.file(file).content());
    const { stdout } = await cluster.complete(
      `backup restore ${file} --node ${machine.nodeId} ${flags}`,
      undefined,
      machine,
    );
    flags +=
      machine === machines[0]
        ? ` --history ${(JSON.parse(stdout) as { history: string }).history}`
        : "";
  }
  machines.forEach((machine) => cluster.start(machine));
  await settle(cluster);
  await balance(cluster);
}
