// The promises of a rolling restart and of a rolling upgrade.
import type { Cluster } from "../cluster/cluster.ts";
import { groupsOn, replicasOn } from "../cluster/groups.ts";
import type { Machine } from "../cluster/machine.ts";
import { nameOf } from "./convergence.ts";

/** While the `old` machines allow only `level`, no replica is above it, and the status names them. */
export async function checkHeldBack(
  cluster: Cluster,
  level: number,
  old: readonly Machine[],
): Promise<void> {
  const { world, machines } = cluster;
  const { featureLevel } = JSON.parse(
    (await cluster.complete("cluster status -o json")).stdout,
  ) as {
    featureLevel?: { level: number; heldBackBy: { nodeId: number }[] };
  };
  // A fault can keep the command from reading the current level.
  const named = (featureLevel?.level === level ? featureLevel.heldBackBy : old).map(
    ({ nodeId }) => nodeId,
  );
  world.fail(
    "level",
    ...replicasOn(machines)
      .filter((replica) => replica.level > level)
      .map(
        ({ groupId, machine }) =>
          `group ${groupId} is above the cluster's level on ${machine.name}`,
      ),
    ...old
      .filter(({ nodeId }) => !named.includes(nodeId))
      .map(({ name }) => `the status does not show that ${name} holds the level back`),
  );
}

/** Drains a node. A command that succeeds must have ended each of its leaderships. */
export async function checkDrain(cluster: Cluster, machine: Machine): Promise<void> {
  const leaderships = (): string[] =>
    groupsOn(cluster.machines)
      .filter(({ leader, voters }) => leader?.machine === machine && voters.length > 1)
      .map((group) => `${nameOf(group)} in term ${group.leader?.term}`);
  const before = leaderships();
  const groups = groupsOn(cluster.machines);
  const hasSpare =
    groups[0].voters.length > 2 &&
    groups.every(({ voters, hasWitness }) => voters.length !== 2 || hasWitness);
  const line = `cluster drain ${machine.nodeId} --yes ${hasSpare ? "--require-quorum" : ""}`;
  // Few faults outlast the default timeout.
  if ((await cluster.dt(`${line} --timeout 300`)).code !== 0) {
    await cluster.complete(line);
  }
  const kept = leaderships().filter((text) => before.includes(text));
  cluster.world.fail(
    "honesty",
    ...kept.map((text) => `dt cluster drain succeeded, but ${machine.name} still leads ${text}`),
  );
}
