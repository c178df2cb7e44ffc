import { REPLICAS_WITH_WITNESS } from "../metadata/wanted-replicas.ts";
import { toPlaced } from "../placement/placed-groups.ts";
import { placeTogether } from "../placement/placement.ts";
import type { ClusterAdmin } from "./cluster-admin.ts";

/** What the entries of new groups say, besides where they are. */
export interface PlacedKind {
  readonly kind: string;
  /** Of the partitions of a topic. */
  readonly topic?: string;
}

/** Adds groups that want `size` replicas, on the nodes that respond, spread together with their existing `siblings`. Resolves with their ids. */
export async function addPlacedGroups(
  cluster: ClusterAdmin,
  { kind, topic }: PlacedKind,
  count: number,
  size: number,
  siblings: readonly number[] = [],
): Promise<number[]> {
  const clusterStatus = await cluster.look();
  const ids = clusterStatus.nodes.filter(({ reason }) => reason === "").map(({ nodeId }) => nodeId);
  const places = placeTogether(count, size, siblings, toPlaced(clusterStatus.groups), ids);
  // Of two copies neither is a majority.
  const wanted = places.map((members) => ({
    kind,
    members,
    replicas: size,
    topic,
    // Also where a third node is down.
    hasWitness: members.length === REPLICAS_WITH_WITNESS,
  }));
  const added = await cluster.groups.addAll(wanted);
  return added.map(({ groupId }) => groupId);
}
