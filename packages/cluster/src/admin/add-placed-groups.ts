import { ServerError } from "../errors.ts";
import { ADMIN_TIMEOUT_MS } from "../metadata/group-admin.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { REPLICAS_WITH_WITNESS } from "../metadata/wanted-replicas.ts";
import { whenSupported } from "../metadata/when-supported.ts";
import { placeTogether } from "../placement/placement.ts";
import { Spread } from "../placement/spread.ts";
import type { ClusterAdmin } from "./cluster-admin.ts";

/** The fields of new group entries, except their placement. */
export interface PlacedKind {
  readonly kind: string;
  /** Set for the partitions of a topic. */
  readonly topic?: string;
}

/**
 * Adds groups that want `size` replicas. They are placed on reachable nodes, and spread evenly
 * together with their existing `siblings`, whose leader zones they inherit. Resolves with their ids.
 */
export async function addPlacedGroups(
  cluster: ClusterAdmin,
  { kind, topic }: PlacedKind,
  count: number,
  size: number,
  siblings: readonly number[] = [],
): Promise<number[]> {
  const topology = await whenSupported(ADMIN_TIMEOUT_MS, () => cluster.groups.topology());
  const added = await cluster.groups.addPlanned((listed, reachable, voters) => {
    const existing = listed.flatMap(({ groupId, entry }) =>
      entry instanceof ServerError || entry.state === "removed"
        ? []
        : { groupId, members: entry.members },
    );
    existing.push({ groupId: CONFIG_GROUP_ID, members: [...voters] });
    const sibling = listed.find(({ groupId }) => groupId === siblings[0])?.entry;
    const leaderZones = sibling instanceof ServerError ? undefined : sibling?.leaderZones;
    const spread = new Spread(reachable, leaderZones ?? topology.leaderZones);
    // Two replicas need a witness, because neither is a majority.
    return placeTogether(count, size, siblings, existing, [...reachable.keys()], spread).map(
      (members) => ({
        kind,
        members,
        replicas: size,
        topic,
        leaderZones,
        // This includes a group that got two replicas because a third node is down.
        hasWitness: members.length === REPLICAS_WITH_WITNESS,
      }),
    );
  });
  return added.map(({ groupId }) => groupId);
}
