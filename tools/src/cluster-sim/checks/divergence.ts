import { takeSnapshots } from "../cluster/aimed-faults.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { sample } from "../cluster/sample.ts";
import { Invariants } from "../invariants/invariants.ts";
import { settle } from "./convergence.ts";

/** Compares all replicas at rest, restarts a node from new snapshots, and compares them again. */
export async function compareReplicas(cluster: Cluster): Promise<void> {
  const { world, machines } = cluster;
  const invariants = Invariants.of(world);
  if (invariants === undefined) {
    return;
  }
  const compare = async (): Promise<void> => {
    await settle(cluster);
    machines.forEach(({ process, raft }) =>
      process?.inspect(() => raft?.groups().forEach((group) => invariants.compare(group))),
    );
  };
  await compare();
  for (const machine of sample(world.random("restart at rest"), machines, 1)) {
    await takeSnapshots([machine]);
    await machine.stop();
    cluster.start(machine);
  }
  await compare();
}
