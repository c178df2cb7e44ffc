import type { LabelsByNode } from "../metadata/labels.ts";
import { Spread } from "./spread.ts";

/** A group and its current nodes, as input to a `PlacementStrategy`. */
export interface PlacedGroup {
  readonly groupId: number;
  readonly members: readonly number[];
  /** 0 if the group has no leader. */
  readonly leaderId: number;
  /** The wanted number of members. */
  readonly size: number;
  /** The members must not change. Only leadership may move. */
  readonly isFixed?: boolean;
  /** The preferred leader zones, best first. */
  readonly leaderZones?: readonly string[] | undefined;
}

/** The new placement of a group. */
export interface Placement {
  readonly groupId: number;
  readonly members: readonly number[];
  /** The node that should lead, or 0 for any. */
  readonly leaderId: number;
}

/**
 * Chooses the next move: the first members of a group, one member of a group, or its leader.
 * Returns null if nothing should move. `loads` has the cost of each group for a node, by default 1.
 * `labels` has the zone and machine of each node.
 * Only administrative operations call it; groups never move automatically.
 */
export type PlacementStrategy = (
  groups: readonly PlacedGroup[],
  nodes: readonly number[],
  loads: ReadonlyMap<number, number>,
  labels?: LabelsByNode,
) => Placement | null;

/**
 * Spreads each group over zones and then over machines, and prefers its leader zones. Within that rule, it spreads
 * replicas evenly over the nodes, and then leaders. Each move reduces the imbalance, so the process terminates.
 */
export const placeEvenly: PlacementStrategy = (groups, nodes, loads, labels = new Map()) => {
  const loadOf = ({ groupId }: PlacedGroup): number => loads.get(groupId) ?? 1;
  const stored = new Tally(nodes);
  const led = new Tally(nodes);
  for (const group of groups) {
    group.members.forEach((id) => stored.add(id, loadOf(group)));
    led.add(group.leaderId, loadOf(group));
  }
  const layout = { groups, stored, led, labels, loadOf };
  return fill(layout) ?? moveMember(layout) ?? moveLeader(layout);
};

interface Layout {
  readonly groups: readonly PlacedGroup[];
  readonly stored: Tally;
  readonly led: Tally;
  readonly labels: LabelsByNode;
  readonly loadOf: (group: PlacedGroup) => number;
}

/**
 * Chooses the members of new groups that share a workload, such as the partitions of a topic.
 * `siblings` are the existing ones. They are spread over all nodes, and the total load only breaks
 * ties. Otherwise a new node would get all of them.
 */
export function placeTogether(
  count: number,
  size: number,
  siblings: readonly number[],
  groups: readonly Pick<PlacedGroup, "groupId" | "members">[],
  nodes: readonly number[],
  spread: Spread = new Spread(new Map()),
): readonly (readonly number[])[] {
  const siblingIds = new Set(siblings);
  // All other groups together weigh less than one sibling.
  const siblingLoad = groups.length + 1;
  const stored = new Tally(nodes);
  for (const { groupId, members } of groups) {
    members.forEach((id) => stored.add(id, siblingIds.has(groupId) ? siblingLoad : 1));
  }
  return Array.from({ length: count }, () => {
    const members = spread.choose(size, stored.nodes).toSorted((a, b) => a - b);
    members.forEach((id) => stored.add(id, siblingLoad));
    return members;
  });
}

/** The load of each node. */
class Tally {
  readonly #loads: Map<number, number>;

  constructor(nodes: readonly number[]) {
    this.#loads = new Map(nodes.map((id) => [id, 0]));
  }

  /** Unknown nodes are ignored. */
  add(nodeId: number, load: number): void {
    const before = this.#loads.get(nodeId);
    if (before !== undefined) {
      this.#loads.set(nodeId, before + load);
    }
  }

  has(nodeId: number): boolean {
    return this.#loads.has(nodeId);
  }

  of(nodeId: number): number {
    return this.#loads.get(nodeId) ?? 0;
  }

  /** Least loaded first. */
  get nodes(): number[] {
    return [...this.#loads.keys()].toSorted((a, b) => this.of(a) - this.of(b) || a - b);
  }
}

/**
 * Finds a group with too few members, or with members on removed nodes. A new group gets all its
 * members, any other gets one.
 */
function fill({ groups, stored, led, labels }: Layout): Placement | null {
  for (const { groupId, members, leaderId, size, leaderZones, isFixed = false } of groups) {
    if (isFixed) {
      continue;
    }
    const staying = members.filter((id) => stored.has(id));
    const free = stored.nodes.filter((id) => !members.includes(id));
    const missing = Math.min(size - staying.length, free.length);
    if (missing > 0) {
      const spread = new Spread(labels, leaderZones);
      const coming = spread.choose(members.length === 0 ? missing : 1, free, staying);
      // Replace one member at a time, because the group still needs the others.
      const gone = members.find((id) => !stored.has(id));
      const next = [...members.filter((id) => id !== gone), ...coming].toSorted((a, b) => a - b);
      const [leader = 0] = spread.leaders(led.nodes.filter((id) => next.includes(id)));
      return { groupId, members: next, leaderId: next.includes(leaderId) ? leaderId : leader };
    }
  }
  return null;
}

/** The replica move that most improves a group's spread, or else most reduces the imbalance. Prefers to move a follower. */
function moveMember({ groups, stored, led, labels, loadOf }: Layout): Placement | null {
  let best: Placement | null = null;
  let [bestSpread, bestGain] = [0, 0];
  const { nodes } = stored;
  for (const group of groups.filter(({ isFixed }) => isFixed !== true)) {
    const { groupId, members, leaderId, leaderZones } = group;
    const spread = new Spread(labels, leaderZones);
    const free = nodes.filter((id) => !members.includes(id));
    for (const from of members) {
      const rest = members.filter((id) => id !== from);
      const [to] = spread.choose(1, free, rest);
      if (to === undefined) {
        break;
      }
      const load = loadOf(group);
      const gain = load * (stored.of(from) - stored.of(to) - load) - (from === leaderId ? 1e-6 : 0);
      const spreadGain = spread.gain(members, from, to);
      if (spreadGain > bestSpread || (spreadGain === bestSpread && gain > bestGain)) {
        const next = [...rest, to].toSorted((a, b) => a - b);
        const [leader = 0] = spread.leaders(led.nodes.filter((id) => next.includes(id)));
        best = { groupId, members: next, leaderId: from === leaderId ? leader : leaderId };
        [bestSpread, bestGain] = [spreadGain, gain];
      }
    }
  }
  return best;
}

function moveLeader({ groups, led, labels, loadOf }: Layout): Placement | null {
  let best: Placement | null = null;
  let bestGain = 0;
  const { nodes } = led;
  for (const group of groups) {
    const { groupId, members, leaderId, leaderZones } = group;
    const spread = new Spread(labels, leaderZones);
    const [to] = spread.leaders(nodes.filter((id) => members.includes(id)));
    if (to === undefined || leaderId === 0) {
      continue;
    }
    const load = loadOf(group);
    const isMisplaced = spread.rank(to) < spread.rank(leaderId);
    const gain = isMisplaced ? Infinity : load * (led.of(leaderId) - led.of(to) - load);
    if (gain > bestGain) {
      best = { groupId, members, leaderId: to };
      bestGain = gain;
    }
  }
  return best;
}
