import { labelsByNode, type LabelsByNode } from "../metadata/labels.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { areSameNodes } from "../metadata/next-members.ts";
import { needsWitness } from "../metadata/wanted-replicas.ts";
import { isReachable, type ClusterStatus, type GroupRow } from "../status/cluster-status.ts";
import { toPlaced } from "./placed-groups.ts";
import type { PlacedGroup, Placement, PlacementStrategy } from "./placement.ts";
import { Spread } from "./spread.ts";

/** The members that a group gets for its wanted replica count. */
export interface Resize extends Placement {
  readonly wantedReplicas: number;
  readonly hasWitness: boolean;
}

/**
 * Adds members to every under-replicated group, as far as nodes are available. It also finishes an interrupted resize,
 * and drops members that have left the cluster. It never removes a replica from a node of the cluster.
 */
export function planWidening(clusterStatus: ClusterStatus, placing: PlacementStrategy): Resize[] {
  const planner = new Planner(clusterStatus, placing);
  return clusterStatus.groups.flatMap((group) => {
    const { groupId, state, members, replicas, wantedReplicas, hasWitness } = group;
    const present = planner.presentOf(group);
    const hasSpareWitness = hasWitness && !needsWitness(present.length, wantedReplicas, true);
    const changesWitness = hasSpareWitness || group.wantsWitness === true;
    const isComplete = replicas >= wantedReplicas && present.length === members.length;
    const isManaged = groupId !== CONFIG_GROUP_ID && state === "wanted" && present.length > 0;
    if (!isManaged || (isComplete && !changesWitness)) {
      return [];
    }
    const resize = planner.resize(group, wantedReplicas, Math.max(wantedReplicas, present.length));
    const isSame = areSameNodes(resize.members, members) && replicas === members.length;
    return isSame && !changesWitness ? [] : [resize];
  });
}

/** Gives each of `groups` exactly `count` members, as far as nodes are available. */
export function planReplicas(
  clusterStatus: ClusterStatus,
  groups: readonly GroupRow[],
  count: number,
  placing: PlacementStrategy,
): Resize[] {
  const planner = new Planner(clusterStatus, placing);
  return groups.map((group) => planner.resize(group, count, count));
}

/** Chooses members group by group. Each choice counts toward the load of the nodes for the next one. */
class Planner {
  readonly #placing: PlacementStrategy;
  readonly #labels: LabelsByNode;
  readonly #nodes: ReadonlySet<number>;
  /** The nodes that may get a replica. */
  readonly #available: readonly number[];
  readonly #placed: Map<number, PlacedGroup>;

  constructor({ nodes, groups }: ClusterStatus, placing: PlacementStrategy) {
    this.#placing = placing;
    this.#labels = labelsByNode(nodes);
    this.#nodes = new Set(nodes.map(({ nodeId }) => nodeId));
    this.#available = nodes
      .filter((node) => isReachable(node) && !node.isDrained)
      .map(({ nodeId }) => nodeId);
    this.#placed = new Map(
      toPlaced(groups).map((group) => [group.groupId, { ...group, isFixed: true }]),
    );
  }

  /** The members that are still nodes of the cluster. A group that was moving to lost nodes stays on its voters. */
  presentOf({ members, voters }: GroupRow): readonly number[] {
    const present = members.filter((id) => this.#nodes.has(id));
    return present.length > 0 ? present : voters.filter((id) => this.#nodes.has(id));
  }

  resize(group: GroupRow, wantedReplicas: number, size: number): Resize {
    const { groupId, leaderId } = group;
    const present = this.presentOf(group);
    const members = (
      present.length > size ? this.#shrink(group, present, size) : this.#grow(group, present, size)
    ).toSorted((a, b) => a - b);
    this.#placed.set(groupId, { groupId, members, leaderId, size, isFixed: true });
    const hasWitness = needsWitness(members.length, wantedReplicas, group.hasWitness);
    return { groupId, members, leaderId, wantedReplicas, hasWitness };
  }

  #grow(
    { groupId, leaderId, leaderZones }: GroupRow,
    present: readonly number[],
    size: number,
  ): number[] {
    let members = [...present];
    // A member that is down keeps its replica.
    const nodes = [...new Set([...this.#available, ...present])];
    while (members.length < Math.min(size, nodes.length)) {
      const others = [...this.#placed.values()].filter((each) => each.groupId !== groupId);
      const own = { groupId, members, leaderId, size, leaderZones };
      const next = this.#placing([own, ...others], nodes, new Map(), this.#labels);
      if (next?.groupId !== groupId || next.members.length <= members.length) {
        break;
      }
      members = [...next.members];
    }
    return members;
  }

  /** Keeps available voters first. Among them it keeps the best spread, then the leader, then the nodes with the fewest groups. */
  #shrink(
    { leaderId, voters, leaderZones }: GroupRow,
    present: readonly number[],
    size: number,
  ): number[] {
    const placed = [...this.#placed.values()];
    const followerRank = (id: number): number =>
      voters.includes(id) && this.#available.includes(id) ? 1 : 2;
    const ranked = present.map((id) => ({
      id,
      rank: id === leaderId ? 0 : followerRank(id),
      load: placed.filter(({ members }) => members.includes(id)).length,
    }));
    const sorted = ranked.toSorted((a, b) => a.rank - b.rank || a.load - b.load);
    const spread = new Spread(this.#labels, leaderZones);
    const kept = spread.choose(
      size,
      sorted.filter(({ rank }) => rank < 2).map(({ id }) => id),
    );
    return [
      ...kept,
      ...spread.choose(
        size - kept.length,
        sorted.map(({ id }) => id),
        kept,
      ),
    ];
  }
}
