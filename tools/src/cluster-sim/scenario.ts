import { settle } from "./checks/convergence.ts";
import { Cluster } from "./cluster/cluster.ts";
import { PLAIN_LAYOUT, type Layout } from "./cluster/layout.ts";
import { install } from "./operator/nodes.ts";
import type { World } from "./runtime/world.ts";

/** Scripted runs by title. A module exports them as `SCENARIOS`. One fails if it throws, or if a check fails. */
export type Scenarios = Readonly<Record<string, (world: World) => Promise<void>>>;

/** Installs a cluster, by default of three nodes with default settings. */
export async function startCluster(world: World, layout: Partial<Layout> = {}): Promise<Cluster> {
  const cluster = new Cluster(world, { ...PLAIN_LAYOUT, ...layout });
  await install(cluster, world.random("install"));
  await settle(cluster);
  return cluster;
}
