/** A group and the nodes that it has. */
export interface PlacedGroup {
  readonly groupId: number;
  readonly members: readonly number[];
  /** The node that leads it; 0 for none. */
  readonly leaderId: number;
  /** How many members it is to have. */
  readonly size: number;
  /** Its members stay where they are: only the lead may move. */
  readonly isFixed?: boolean;
}

/** Where a group is to be instead. */
export interface Placement {
  readonly groupId: number;
  readonly members: readonly number[];
  /** The node that should lead; 0 where it does not matter. */
  readonly leaderId: number;
}

/**
 * Chooses the next move: the first members of a group, one member of a group, or its leader. Null if nothing should move.
 * `loads` has the cost of each group for a node, by default 1. It is never called automatically.
 */
export type PlacementStrategy = (
  groups: readonly PlacedGroup[],
  nodes: readonly number[],
  loads: ReadonlyMap<number, number>,
) => Placement | null;

/** Spreads groups evenly over the nodes, then their leaders. Each step brings nodes closer together, so it comes to an end. */
export const placeEvenly: PlacementStrategy = (groups, nodes, loads) => {
  const loadOf = ({ groupId }: PlacedGroup): number => loads.get(groupId) ?? 1;
  const stored = new Tally(nodes);
  const led = new Tally(nodes);
  for (const group of groups) {
    group.members.forEach((id) => stored.add(id, loadOf(group)));
    led.add(group.leaderId, loadOf(group));
  }
  return (
    fill(groups, stored, led) ??
    moveMember(groups, stored, led, loadOf) ??
    moveLeader(groups, led, loadOf)
  );
};

/**
 * The members of new groups that share work, as the partitions of a topic do; `siblings` are those that are there already. They are
 * spread over all nodes, and where that leaves a choice, go where there is least: else a node that is new would get all of them.
 */
export function placeTogether(
  count: number,
  size: number,
  siblings: readonly number[],
  groups: readonly PlacedGroup[],
  nodes: readonly number[],
): readonly (readonly number[])[] {
  const others = groups.filter(({ groupId }) => !siblings.includes(groupId));
  // All of them together weigh less than one sibling.
  const loads = new Map(others.map(({ groupId }) => [groupId, 1 / (others.length + 1)]));
  const placed = groups.map((group) => ({ ...group, isFixed: true }));
  return Array.from({ length: count }, () => {
    const group = { groupId: 0, members: [], leaderId: 0, size };
    const { members = [], leaderId = 0 } = placeEvenly([group, ...placed], nodes, loads) ?? {};
    placed.push({ ...group, members, leaderId, isFixed: true });
    return members;
  });
}

/** What each node carries. */
class Tally {
  readonly #loads: Map<number, number>;

  constructor(nodes: readonly number[]) {
    this.#loads = new Map(nodes.map((id) => [id, 0]));
  }

  /** Nodes that are not there any more count for nothing. */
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

  /** Those that carry least come first. */
  get nodes(): number[] {
    return [...this.#loads.keys()].toSorted((a, b) => this.of(a) - this.of(b) || a - b);
  }
}

/** A group that has members on nodes that are gone, or too few. A new one gets all of them at once, another one node. */
function fill(groups: readonly PlacedGroup[], stored: Tally, led: Tally): Placement | null {
  for (const { groupId, members, leaderId, size, isFixed = false } of groups) {
    if (isFixed) {
      continue;
    }
    const staying = members.filter((id) => stored.has(id));
    const free = stored.nodes.filter((id) => !members.includes(id));
    const missing = Math.min(size - staying.length, free.length);
    if (missing > 0) {
      const coming = free.slice(0, members.length === 0 ? missing : 1);
      // The others follow step by step: until then the group needs those that it has.
      const gone = members.find((id) => !stored.has(id));
      const next = [...members.filter((id) => id !== gone), ...coming].toSorted((a, b) => a - b);
      const leader = led.nodes.find((id) => next.includes(id)) ?? 0;
      return { groupId, members: next, leaderId: next.includes(leaderId) ? leaderId : leader };
    }
  }
  return null;
}

/** The move from one node to another that brings the two closest together. A leader stays where another group can go. */
function moveMember(
  groups: readonly PlacedGroup[],
  stored: Tally,
  led: Tally,
  loadOf: (group: PlacedGroup) => number,
): Placement | null {
  let best: Placement | null = null;
  let bestGain = 0;
  const [to] = stored.nodes;
  for (const group of groups) {
    const { groupId, members, leaderId, isFixed = false } = group;
    if (to === undefined || isFixed || members.includes(to)) {
      continue;
    }
    for (const from of members) {
      const load = loadOf(group);
      const gain = load * (stored.of(from) - stored.of(to) - load) - (from === leaderId ? 1e-6 : 0);
      if (gain > bestGain) {
        const next = members.map((id) => (id === from ? to : id)).toSorted((a, b) => a - b);
        const leader = led.nodes.find((id) => next.includes(id)) ?? 0;
        best = { groupId, members: next, leaderId: from === leaderId ? leader : leaderId };
        bestGain = gain;
      }
    }
  }
  return best;
}

function moveLeader(
  groups: readonly PlacedGroup[],
  led: Tally,
  loadOf: (group: PlacedGroup) => number,
): Placement | null {
  let best: Placement | null = null;
  let bestGain = 0;
  for (const group of groups) {
    const { groupId, members, leaderId } = group;
    const to = led.nodes.find((id) => members.includes(id) && id !== leaderId);
    const load = loadOf(group);
    const gain = to === undefined ? 0 : load * (led.of(leaderId) - led.of(to) - load);
    if (to !== undefined && leaderId !== 0 && gain > bestGain) {
      best = { groupId, members, leaderId: to };
      bestGain = gain;
    }
  }
  return best;
}
