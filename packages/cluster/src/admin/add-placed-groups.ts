import { REPLICAS_WITH_WITNESS } from "../metadata/wanted-replicas.ts";
import { toPlaced } from "../placement/placed-groups.ts";
import { placeTogether } from "../placement/placement.ts";
import type { ClusterAdmin } from "./cluster-admin.ts";

/** The fields of new group entries, except their placement. */
export interface PlacedKind {
  readonly kind: string;
  /** Set for the partitions of a topic. */
  readonly topic?: string;
}

/**
 * Adds groups that want `size` replicas. They are placed on reachable nodes, and spread evenly
 * together with their existing `siblings`. Resolves with their ids.
 */
export async function addPlacedGroups(
  cluster: ClusterAdmin,
  { kind, topic }: PlacedKind,
  count: number,
  size: number,
  siblings: readonly number[] = [],
): Promise<number[]> {
  const clusterStatus = await cluster.look();
  const ids = clusterStatus.nodes.filter(({ reason }) => reason === "").map(({ nodeId }) => nodeId);
  const placements = placeTogether(count, size, siblings, toPlaced(clusterStatus.groups), ids);
  // Two replicas need a witness, because neither is a majority.
  const wanted = placements.map((members) => ({
    kind,
    members,
    replicas: size,
    topic,
    // This includes a group that got two replicas because a third node is down.
    hasWitness: members.length === REPLICAS_WITH_WITNESS,
  }));
  const added = await cluster.groups.addAll(wanted);
  return added.map(({ groupId }) => groupId);
}
