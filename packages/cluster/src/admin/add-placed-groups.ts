import { ServerError } from "../errors.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { REPLICAS_WITH_WITNESS } from "../metadata/wanted-replicas.ts";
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
  const added = await cluster.groups.addPlanned((listed, reachable, voters) => {
    const existing = listed.flatMap(({ groupId, entry }) =>
      entry instanceof ServerError || entry.state === "removed"
        ? []
        : { groupId, members: entry.members },
    );
    existing.push({ groupId: CONFIG_GROUP_ID, members: [...voters] });
    // Two replicas need a witness, because neither is a majority.
    return placeTogether(count, size, siblings, existing, reachable).map((members) => ({
      kind,
      members,
      replicas: size,
      topic,
      // This includes a group that got two replicas because a third node is down.
      hasWitness: members.length === REPLICAS_WITH_WITNESS,
    }));
  });
  return added.map(({ groupId }) => groupId);
}
