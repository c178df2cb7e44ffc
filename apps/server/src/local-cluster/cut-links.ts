import type { ClusterNode } from "./cluster-node.ts";

/** Which nodes of a local cluster are cut off from each other. */
export class CutLinks {
  readonly #links = new Map<string, readonly [one: number, other: number]>();

  get pairs(): readonly (readonly [one: number, other: number])[] {
    return [...this.#links.values()];
  }

  add({ nodeId: one }: ClusterNode, { nodeId: other }: ClusterNode): void {
    if (one !== other) {
      this.#links.set(nameOf(one, other), [Math.min(one, other), Math.max(one, other)]);
    }
  }

  /** All of them when no node is named, all of one when only that is. */
  end(one?: number, other?: number): void {
    for (const [name, pair] of this.#links) {
      const isMeant = [one, other].every((id) => id === undefined || pair.includes(id));
      if (isMeant) {
        this.#links.delete(name);
      }
    }
  }

  /** Each node holds back what it sends. */
  tell(nodes: readonly ClusterNode[]): void {
    for (const node of nodes) {
      const others = nodes.filter(({ nodeId }) => this.#links.has(nameOf(node.nodeId, nodeId)));
      node.cutFrom(others.map(({ port }) => port));
    }
  }
}

function nameOf(one: number, other: number): string {
  return `${Math.min(one, other)}-${Math.max(one, other)}`;
}
