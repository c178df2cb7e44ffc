import { isBelow, ROOT_KEY, type ByteKey } from "../byte-key.ts";
import { DirectoryNode, type Node } from "../node.ts";
import type { NodeWalk, TreeReader } from "../tree-reader.ts";
import { ReverseWalk, TreeWalk } from "../tree-walk.ts";
import { keyWork, type Job, type Meter } from "../work.ts";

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

/** Sorts after every byte. A key with this suffix is the upper bound of all keys that start with it. */
const BEYOND = "\u0100";

/**
 * Calls `visit` for the selected nodes in tree order or its reverse, starting after `after`, until it returns false.
 * The view must keep its revision between slices.
 */
export function* scan(
  tree: TreeReader,
  selection: Selection,
  after: ByteKey | null,
  isDescending: boolean,
  meter: Meter,
  visit: (node: Node) => boolean,
): Job<void> {
  const open = isDescending ? walkSelectionBack : walkSelection;
  let walk = open(tree, selection, after);
  for (let node = walk.next(); node !== null; node = walk.next()) {
    if (node.isInTree && !visit(node)) {
      return;
    }
    if (meter.spend(keyWork(node.key))) {
      yield;
      // Writes may have moved the nodes in their lists.
      walk = open(tree, selection, node.key);
    }
  }
}

/** Iterates over the selected nodes in tree order, starting after `after`. Includes placeholders; see `NodeWalk`. */
function walkSelection(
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
        ? steps(new TreeWalk(tree, directory, after, scope === Scope.below))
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
  return new FirstWalk(
    first,
    steps(new TreeWalk(tree, root, start === ROOT_KEY ? null : start, true)),
  );
}

function steps(walk: TreeWalk): NodeWalk {
  return { next: () => walk.step() };
}

/** Like `walkSelection`, but in reverse order and before `before`. */
function walkSelectionBack(
  tree: TreeReader,
  { scope, key, end }: Selection,
  before: ByteKey | null,
): NodeWalk {
  const { rules } = tree;
  if (before !== null && rules.compare(before, key) <= 0) {
    return NOTHING;
  }
  if (scope === Scope.key) {
    return new FirstWalk(tree.find(key), NOTHING);
  }
  if (scope === Scope.children || scope === Scope.below) {
    const directory = tree.find(key);
    const start = before !== null && isBelow(before, key) ? before : null;
    return directory instanceof DirectoryNode
      ? new ReverseWalk(tree, directory, start, scope === Scope.below)
      : NOTHING;
  }
  const rangeEnd = end === ROOT_KEY ? null : end;
  const bound = scope === Scope.prefix ? ((key + BEYOND) as ByteKey) : rangeEnd;
  const start =
    bound === null || (before !== null && rules.compare(before, bound) < 0) ? before : bound;
  return new UntilWalk(
    new ReverseWalk(tree, tree.find(ROOT_KEY) as DirectoryNode, start, true),
    (node) => rules.compare(node.key, key) < 0,
  );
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
