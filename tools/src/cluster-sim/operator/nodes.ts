// The procedures of docs/operations/cluster.md, deploy.md and upgrade.md. Each checks that a successful command has done its job.
import type { SimRandom } from "@dt/raft/testing";
import { KNOWN_FEATURE_LEVEL } from "@dt/raft";
import { checkMoved, missingReplicas, nameOf, settle } from "../checks/convergence.ts";
import { checkDrain, checkHeldBack } from "../checks/upgrade.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { groupsOn, replicasOn } from "../cluster/groups.ts";
import type { Machine } from "../cluster/machine.ts";
import { sample } from "../cluster/sample.ts";

/** Starts the nodes in any order. */
export async function install(cluster: Cluster, random: SimRandom): Promise<void> {
  const { nodes, observers, hasPods, isSecured } = cluster.layout;
  await cluster.createUsers();
  const voters = Array.from({ length: nodes - observers }, () => cluster.addMachine());
  cluster.initialMembers = hasPods ? voters.slice(0, 3) : voters;
  for (const machine of sample(random, voters, voters.length)) {
    cluster.start(machine);
    await cluster.world.sleep(random.between(0, random.pick([20, 1500])));
  }
  await settle(cluster);
  for (let count = 0; count < observers; count++) {
    await addNode(cluster, true);
  }
  const grants = ["grant app write /", "grant app write / --topic", "user scram:app --add app"];
  for (const line of isSecured ? grants : []) {
    await cluster.complete(`auth ${line}`);
  }
}

/** Restarts an only initial member with `cluster.join`. */
async function prepareGrowth(cluster: Cluster): Promise<void> {
  const [first, ...others] = cluster.initialMembers;
  if (first !== undefined && others.length === 0 && !cluster.layout.hasPods) {
    await first.stop();
    cluster.initialMembers = [];
    cluster.start(first);
    await settle(cluster);
  }
}

export async function addNode(cluster: Cluster, isObserver: boolean): Promise<void> {
  await prepareGrowth(cluster);
  const machine = cluster.addMachine();
  cluster.start(machine);
  const line = `cluster add ${machine.member} ${isObserver ? "--observer" : ""}`;
  const result = cluster.layout.hasPods ? null : await cluster.complete(line);
  await settle(cluster);
  checkRole(cluster, machine, !isObserver || cluster.layout.hasPods);
  if (result?.stderr.includes("Run dt cluster balance to finish") === true) {
    await balance(cluster);
  }
}

export async function removeNode(cluster: Cluster, machine: Machine): Promise<void> {
  const { nodeId } = machine;
  await cluster.complete(`cluster remove ${nodeId} --yes`, /not a member/u);
  await decommission(cluster, machine, nodeId);
  if (machine.nodeId !== nodeId) {
    // The pod restarted before the scale-down, and may have rejoined.
    cluster.machines.push(machine);
    cluster.start(machine);
    await settle(cluster);
    await removeNode(cluster, machine);
  }
}

/** The old node can be up or down. */
export async function replaceNode(cluster: Cluster, machine: Machine): Promise<void> {
  const voters = (): readonly number[] => groupsOn(cluster.machines)[0].voters;
  // Only a running node shows the role of the old one.
  const problems = await cluster.world.waitFor(60_000, () =>
    voters().length === 0 ? ["no node runs the config group"] : [],
  );
  cluster.world.fail("convergence", ...problems);
  const isVoter = voters().includes(machine.nodeId);
  const successor = cluster.addMachine();
  cluster.start(successor);
  await cluster.complete(`cluster replace ${machine.nodeId} ${successor.member} --yes`);
  await decommission(cluster, machine, machine.nodeId);
  checkRole(cluster, successor, isVoter);
}

function checkRole(
  { machines, world }: Cluster,
  { name, nodeId }: Machine,
  isVoter: boolean,
): void {
  const [{ leader, voters }] = groupsOn(machines);
  if (leader !== undefined && voters.includes(nodeId) !== isVoter) {
    world.fail("honesty", `${name} should be ${isVoter ? "a voter" : "an observer"}`);
  }
}

async function decommission(cluster: Cluster, machine: Machine, nodeId: number): Promise<void> {
  const { world, machines } = cluster;
  cluster.retire([machine]);
  const remaining = groupsOn(machines).filter(
    ({ leader, voters }) => leader !== undefined && voters.includes(nodeId),
  );
  world.fail(
    "honesty",
    ...remaining.map((group) => `${machine.name} was removed, but votes in ${nameOf(group)}`),
  );
  await machine.stop();
}

export async function balance(cluster: Cluster): Promise<void> {
  await cluster.complete("cluster balance");
  checkMoved(cluster, "balance");
  await settle(cluster);
  cluster.world.fail(
    "honesty",
    ...missingReplicas(cluster).map((text) => `dt cluster balance succeeded, but ${text}`),
  );
}

export async function restartNode(cluster: Cluster, machine: Machine): Promise<void> {
  await checkDrain(cluster, machine);
  await machine.stop();
  cluster.start(machine);
  await settle(cluster);
}

/** Removes `raft.maxLevel` in a rolling restart. */
export async function raiseLevel(cluster: Cluster): Promise<void> {
  const { maxLevel, machines } = cluster;
  if (maxLevel === undefined) {
    return;
  }
  cluster.maxLevel = undefined;
  for (const [at, machine] of machines.entries()) {
    await checkHeldBack(cluster, maxLevel, machines.slice(at));
    await restartNode(cluster, machine);
  }
  const lower = await cluster.world.waitFor(30_000, () =>
    replicasOn(cluster.machines)
      .filter(({ level }) => level < KNOWN_FEATURE_LEVEL)
      .map(
        ({ groupId, level, machine }) =>
          `group ${groupId} stays at level ${level} on ${machine.name}`,
      ),
  );
  cluster.world.fail("convergence", ...lower);
}
