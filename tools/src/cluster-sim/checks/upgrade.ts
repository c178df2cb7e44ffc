// The promises of a rolling restart and of a rolling upgrade.
import type { Cluster } from "../cluster/cluster.ts";
import type { CommandResult } from "../cluster/command.ts";
import { groupsOn, hasQuorum, replicasOn } from "../cluster/groups.ts";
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

/** Drains a node. A command that succeeds must have ended each of its leaderships, and without `--no-require-quorum` no group may need it. */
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
  const line = `cluster drain ${machine.nodeId} --yes ${hasSpare ? "" : "--no-require-quorum"}`;
  const drain = async (flags: string = ""): Promise<CommandResult> => {
    const ended = cluster.machines.flatMap(({ isUp, process }) => (isUp ? [] : process));
    const result = await cluster.dt(`${line} ${flags}`);
    // The command cannot know of every fault that begins while it runs.
    const rest = cluster.machines.filter(
      (each) => each !== machine && !ended.includes(each.process),
    );
    const needing = groups.filter(
      (group) =>
        group.voters.length > 1 &&
        group.voters.includes(machine.nodeId) &&
        !hasQuorum(group, groups[0], rest),
    );
    if (hasSpare && result.code === 0) {
      cluster.world.fail(
        "quorum",
        ...needing.map((group) => `${machine.name} was drained, but ${nameOf(group)} needs it`),
      );
    }
    return result;
  };
  // Few faults outlast the default timeout.
  if ((await drain("--timeout 300")).code !== 0) {
    await cluster.retry(line, drain);
  }
  const kept = leaderships().filter((text) => before.includes(text));
  cluster.world.fail(
    "honesty",
    ...kept.map((text) => `dt cluster drain succeeded, but ${machine.name} still leads ${text}`),
  );
}
