import type { ClusterNode } from "./cluster-node.ts";

/** The cut and delayed links of a local cluster. */
export class CutLinks {
  /** The added round-trip time between nodes in different zones. */
  roundTripMs = 0;
  readonly #links = new Map<string, readonly [one: number, other: number]>();

  get pairs(): readonly (readonly [one: number, other: number])[] {
    return [...this.#links.values()];
  }

  add({ nodeId: one }: ClusterNode, { nodeId: other }: ClusterNode): void {
    if (one !== other) {
      this.#links.set(nameOf(one, other), [Math.min(one, other), Math.max(one, other)]);
    }
  }

  /** Restores one link, all links of one node, or, without arguments, all links. */
  end(one?: number, other?: number): void {
    for (const [name, pair] of this.#links) {
      const isMeant = [one, other].every((id) => id === undefined || pair.includes(id));
      if (isMeant) {
        this.#links.delete(name);
      }
    }
  }

  /** Sends each node the ports to which it must hold back or delay traffic. */
  notify(nodes: readonly ClusterNode[]): void {
    for (const node of nodes) {
      const others = nodes.filter(({ nodeId }) => this.#links.has(nameOf(node.nodeId, nodeId)));
      const remote = nodes.filter(({ zone }) => zone !== node.zone);
      node.cutFrom(others.map(portOf), { ports: remote.map(portOf), ms: this.roundTripMs / 2 });
    }
  }
}

function portOf({ port }: ClusterNode): number {
  return port;
}

function nameOf(one: number, other: number): string {
  return `${Math.min(one, other)}-${Math.max(one, other)}`;
}
