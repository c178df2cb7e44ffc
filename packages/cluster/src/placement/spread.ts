import type { LabelsByNode } from "../metadata/labels.ts";

/** Each criterion of `Spread` outweighs all later ones. */
const SHARED_ZONE = 2 ** 32;
const SHARED_MACHINE = 2 ** 16;

/**
 * The placement rule for one group: spread the replicas over zones, then over machines, and then prefer the leader zones.
 * Without labels, all nodes are equally good.
 */
export class Spread {
  readonly #labels: LabelsByNode;
  readonly #leaderZones: readonly string[];

  constructor(labels: LabelsByNode, leaderZones: readonly string[] = []) {
    this.#labels = labels;
    this.#leaderZones = leaderZones;
  }

  /** The position of the node's zone in the leader zones. All other zones come last. */
  rank(nodeId: number): number {
    const at = this.#leaderZones.indexOf(this.#labels.get(nodeId)?.zone ?? "");
    return at < 0 ? this.#leaderZones.length : at;
  }

  /** The cost of a replica on `nodeId` beside the other `members`. Lower is better. */
  cost(nodeId: number, members: readonly number[]): number {
    const own = this.#labels.get(nodeId);
    let cost = this.rank(nodeId);
    for (const id of members) {
      const other = this.#labels.get(id);
      if (id !== nodeId && own !== undefined && own.zone === other?.zone) {
        cost += own.zone === undefined ? 0 : SHARED_ZONE;
        cost += own.machine !== undefined && own.machine === other?.machine ? SHARED_MACHINE : 0;
      }
    }
    return cost;
  }

  /** How much better `members` are placed if `to` replaces `from`. Negative if they are placed worse. */
  gain(members: readonly number[], from: number, to: number): number {
    const rest = members.filter((id) => id !== from);
    return this.cost(from, rest) - this.cost(to, rest);
  }

  /** Chooses up to `count` nodes to join `members`. The order of `candidates` breaks ties. */
  choose(count: number, candidates: readonly number[], members: readonly number[] = []): number[] {
    const all = [...members];
    for (let i = 0; i < count; i++) {
      const free = candidates.filter((id) => !all.includes(id));
      all.push(...lowest(free, (id) => this.cost(id, all)).slice(0, 1));
    }
    return all.slice(members.length);
  }

  /** Those of `nodes` that are in the best leader zone. */
  leaders(nodes: readonly number[]): number[] {
    return lowest(nodes, (id) => this.rank(id));
  }
}

function lowest(ids: readonly number[], costOf: (id: number) => number): number[] {
  const costs = ids.map((id) => costOf(id));
  const least = Math.min(...costs);
  return ids.filter((_, at) => costs[at] === least);
}
