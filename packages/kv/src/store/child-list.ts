// Hot path: per created key. Bench: bench/store.bench.ts. No closures.
import type { ByteKey } from "./byte-key.ts";

/** Maximum children per leaf. An insertion into a full leaf moves half of them on average. */
const LEAF_MAX = 256;

/** Nodes in key order. The keys are duplicated here so that a search does not touch the nodes. */
interface Leaf<N> {
  readonly keys: ByteKey[];
  readonly nodes: N[];
}

/**
 * The children of a directory in key byte order, stored as a list of sorted, non-empty leaves. An insertion or
 * removal costs one search and a move within one leaf, regardless of the number of children.
 */
export class ChildList<N extends { readonly key: ByteKey }> {
  readonly #leaves: Leaf<N>[] = [];
  #count = 0;

  get count(): number {
    return this.#count;
  }

  /** Null when no child has this key. */
  find(key: ByteKey): N | null {
    const leaf = this.#leaves[this.#leafOf(key)];
    const node = leaf?.nodes[lowerBound(leaf.keys, key)];
    return node?.key === key ? node : null;
  }

  /** Appends a node if its key sorts after all others. Otherwise returns false. */
  append(node: N): boolean {
    const leaves = this.#leaves;
    const { key } = node;
    const leaf = leaves[leaves.length - 1];
    if (leaf === undefined || leaf.keys.length === LEAF_MAX) {
      if (leaf !== undefined && (leaf.keys[LEAF_MAX - 1] as ByteKey) >= key) {
        return false;
      }
      leaves.push({ keys: [key], nodes: [node] });
    } else {
      const { keys, nodes } = leaf;
      if ((keys[keys.length - 1] as ByteKey) >= key) {
        return false;
      }
      keys.push(key);
      nodes.push(node);
    }
    this.#count++;
    return true;
  }

  /** The key must not be in the list. */
  insert(node: N): void {
    const leaves = this.#leaves;
    const { key } = node;
    const leafAt = this.#leafOf(key);
    const leaf = leaves[leafAt];
    this.#count++;
    if (leaf === undefined) {
      leaves.push({ keys: [key], nodes: [node] });
      return;
    }
    const { keys, nodes } = leaf;
    const at = lowerBound(keys, key);
    if (at === keys.length) {
      if (at === LEAF_MAX) {
        // Start a new leaf, so that ascending keys such as sequence numbers and timestamps fill their leaves.
        leaves.splice(leafAt + 1, 0, { keys: [key], nodes: [node] });
      } else {
        keys.push(key);
        nodes.push(node);
      }
      return;
    }
    keys.splice(at, 0, key);
    nodes.splice(at, 0, node);
    if (keys.length > LEAF_MAX) {
      const half = LEAF_MAX >> 1;
      leaves.splice(leafAt + 1, 0, { keys: keys.splice(half), nodes: nodes.splice(half) });
    }
  }

  /** The node must be in the list. */
  remove(node: N): void {
    const leafAt = this.#leafOf(node.key);
    const { keys, nodes } = this.#leaves[leafAt] as Leaf<N>;
    const at = lowerBound(keys, node.key);
    keys.splice(at, 1);
    nodes.splice(at, 1);
    if (keys.length === 0) {
      this.#leaves.splice(leafAt, 1);
    }
    this.#count--;
  }

  /** Iterates over all children, or those after the key `after`. The list must not change during the iteration. */
  walk(after: ByteKey | null): ChildWalk<N> {
    const leafAt = after === null ? 0 : this.#leafOf(after);
    const keys = this.#leaves[leafAt]?.keys;
    if (after === null || keys === undefined) {
      return new ChildWalk(this.#leaves, 0, 0);
    }
    const at = lowerBound(keys, after);
    return new ChildWalk(this.#leaves, leafAt, keys[at] === after ? at + 1 : at);
  }

  /** Like `walk`, but in descending order and before the key `before`. */
  walkBack(before: ByteKey | null): ChildWalk<N> {
    const leafAt = before === null ? this.#leaves.length - 1 : this.#leafOf(before);
    const keys = this.#leaves[leafAt]?.keys ?? [];
    const end = before === null ? keys.length : lowerBound(keys, before);
    return new ChildWalk(this.#leaves, leafAt, end - 1, -1);
  }

  /** The last leaf whose first key is not above `key`, or the first leaf. */
  #leafOf(key: ByteKey): number {
    const leaves = this.#leaves;
    let low = 0;
    let high = leaves.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (((leaves[middle] as Leaf<N>).keys[0] as ByteKey) <= key) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }
}

/** An iterator over a ChildList. */
export class ChildWalk<N> {
  readonly #leaves: readonly Leaf<N>[];
  #leafAt: number;
  #at: number;
  readonly #step: 1 | -1;

  constructor(leaves: readonly Leaf<N>[], leafAt: number, at: number, step: 1 | -1 = 1) {
    this.#step = step;
    this.#leaves = leaves;
    this.#leafAt = leafAt;
    this.#at = at;
  }

  /** Returns null at the end. */
  next(): N | null {
    for (;;) {
      const leaf = this.#leafAt < 0 ? undefined : this.#leaves[this.#leafAt];
      if (leaf === undefined) {
        return null;
      }
      const node = this.#at < 0 ? undefined : leaf.nodes[this.#at];
      if (node !== undefined) {
        this.#at += this.#step;
        return node;
      }
      this.#leafAt += this.#step;
      this.#at = this.#step > 0 ? 0 : (this.#leaves[this.#leafAt]?.nodes.length ?? 0) - 1;
    }
  }
}

/** Returns the index of the first key that is not less than `key`. */
function lowerBound(keys: readonly ByteKey[], key: ByteKey): number {
  let low = 0;
  let high = keys.length;
  // Fast path for ascending keys.
  if (high > 0 && (keys[high - 1] as ByteKey) < key) {
    return high;
  }
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] as ByteKey) < key) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}
