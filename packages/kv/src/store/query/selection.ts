import { ROOT_KEY, type ByteKey } from "../byte-key.ts";
import { DirectoryNode, type Node } from "../node.ts";
import type { NodeWalk, TreeReader } from "../tree-reader.ts";
import { TreeWalk } from "../tree-walk.ts";

export const Scope = { key: 0, children: 1, below: 2, prefix: 3, range: 4 } as const;
export type Scope = (typeof Scope)[keyof typeof Scope];

/** A set of keys in a store. */
export interface Selection {
  readonly scope: Scope;
  /** The key, the directory, the prefix or the start of the range. */
  readonly key: ByteKey;
  /** The exclusive end of a range, or the root key if it is unbounded. */
  readonly end: ByteKey;
}

const NOTHING: NodeWalk = { next: () => null };

/** Iterates over the selected nodes in tree order, starting after `after`. */
export function walkSelection(
  tree: TreeReader,
  { scope, key, end }: Selection,
  after: ByteKey | null,
): NodeWalk {
  switch (scope) {
    case Scope.key:
      return new FirstWalk(after === null ? tree.find(key) : null, NOTHING);
    case Scope.children:
    case Scope.below: {
      const directory = tree.find(key);
      return directory instanceof DirectoryNode
        ? new TreeWalk(tree, directory, after, scope === Scope.below)
        : NOTHING;
    }
    case Scope.prefix:
      return new UntilWalk(walkFrom(tree, key, after), (node) => !node.key.startsWith(key));
    case Scope.range:
      return end === ROOT_KEY
        ? walkFrom(tree, key, after)
        : new UntilWalk(
            walkFrom(tree, key, after),
            ({ key: at }) => tree.rules.compare(at, end) >= 0,
          );
  }
}

/** Iterates from `key` (inclusive), or from after `after` if that is later. */
function walkFrom(tree: TreeReader, key: ByteKey, after: ByteKey | null): NodeWalk {
  const root = tree.find(ROOT_KEY) as DirectoryNode;
  const isBegun = after !== null && tree.rules.compare(after, key) >= 0;
  const start = isBegun ? after : key;
  const first = isBegun || key === ROOT_KEY ? null : tree.find(key);
  return new FirstWalk(first, new TreeWalk(tree, root, start === ROOT_KEY ? null : start, true));
}

/** Yields an optional first node, then the nodes of another walk. */
class FirstWalk implements NodeWalk {
  #first: Node | null;
  readonly #rest: NodeWalk;

  constructor(first: Node | null, rest: NodeWalk) {
    this.#first = first;
    this.#rest = rest;
  }

  next(): Node | null {
    const first = this.#first;
    this.#first = null;
    return first ?? this.#rest.next();
  }
}

/** Stops at the first node past the end. */
class UntilWalk implements NodeWalk {
  readonly #walk: NodeWalk;
  readonly #isPastEnd: (node: Node) => boolean;

  constructor(walk: NodeWalk, isPastEnd: (node: Node) => boolean) {
    this.#walk = walk;
    this.#isPastEnd = isPastEnd;
  }

  next(): Node | null {
    const node = this.#walk.next();
    return node === null || this.#isPastEnd(node) ? null : node;
  }
}
