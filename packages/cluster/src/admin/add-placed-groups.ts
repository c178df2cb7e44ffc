import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { systemReplicas } from "../metadata/system-groups.ts";
import { validEntry, wantedGroups } from "../metadata/valid-groups.ts";
import { REPLICAS_WITH_WITNESS } from "../metadata/wanted-replicas.ts";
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
 * Adds groups that want this many `replicas`, or as many as a system group. They are placed on reachable nodes if there are enough, and spread evenly
 * together with their existing `siblings`, whose leader zones they inherit. Resolves with their ids.
 */
export async function addPlacedGroups(
  cluster: ClusterAdmin,
  { kind, topic }: PlacedKind,
  count: number,
  replicas: number | "system",
  siblings: readonly number[] = [],
): Promise<number[]> {
  const topology = await cluster.groups.topology();
  const added = await cluster.groups.addPlanned((listed, reachable, voters, awaited) => {
    const size = replicas === "system" ? systemReplicas(voters.length) : replicas;
    const defaultReplicas = replicas === "system" ? size : undefined;
    const existing = wantedGroups(listed).map(({ groupId, entry }) => ({
      groupId,
      members: entry.members,
    }));
    existing.push({ groupId: CONFIG_GROUP_ID, members: [...voters] });
    const sibling = listed.find(({ groupId }) => groupId === siblings[0]);
    const leaderZones = validEntry(sibling)?.leaderZones;
    const spread = new Spread(reachable, leaderZones ?? topology.leaderZones);
    const all = new Spread(topology.nodes, leaderZones ?? topology.leaderZones);
    return placeTogether(count, size, siblings, existing, [...reachable.keys()], spread).map(
      (up) => {
        // The group can start only with a majority of its members.
        const down = all.choose(Math.min(size - up.length, up.length - 1), awaited, up);
        const members = [...up, ...down].toSorted((a, b) => a - b);
        // Two replicas need a witness, because neither is a majority.
        const hasWitness = members.length === REPLICAS_WITH_WITNESS;
        return {
          kind,
          members,
          replicas: size,
          defaultReplicas,
          awaited,
          topic,
          leaderZones,
          hasWitness,
        };
      },
    );
  }, topic);
  return added.map(({ groupId }) => groupId);
}
