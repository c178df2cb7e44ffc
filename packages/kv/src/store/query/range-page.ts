import type { ByteKey } from "../byte-key.ts";
import { DirectoryNode, ValueNode, type Node } from "../node.ts";
import { countNodes } from "./page.ts";
import { RECORD_HEAD_BYTES } from "../record.ts";
import { Scope, walkSelection, type Selection } from "./selection.ts";
import type { NodeWalk, TreeReader } from "../tree-reader.ts";

export const SortBy = { key: 0, version: 1, createRevision: 2, modRevision: 3, value: 4 } as const;
export type SortBy = (typeof SortBy)[keyof typeof SortBy];

/** A range read. */
export interface RangeQuery {
  readonly selection: Selection;
  /** Starts after this key in the requested order. Null to start at the beginning. */
  readonly startAfter: ByteKey | null;
  /** Maximum nodes on the page, or 0 for no explicit limit. */
  readonly limit: number;
  readonly sortBy: SortBy;
  readonly isDescending: boolean;
  readonly isKeysOnly: boolean;
  readonly isCounted: boolean;
}

export interface RangePage {
  readonly nodes: readonly Node[];
  readonly hasMore: boolean;
  /** The total number of matches, ignoring the limit. 0 unless requested. */
  readonly count: number;
}

/** The page ends with the node that reaches `maxBytes` of keys and values, and has at least one node if any match. */
export function readPage(
  tree: TreeReader,
  query: RangeQuery,
  maxNodes: number,
  maxBytes: number,
): RangePage {
  const { selection, isCounted, isKeysOnly, limit } = query;
  const walk =
    query.sortBy === SortBy.key && !query.isDescending
      ? walkSelection(tree, selection, query.startAfter)
      : new ArrayWalk(sortedNodes(tree, query));
  const most = Math.min(limit || maxNodes, maxNodes);
  const nodes: Node[] = [];
  let bytes = 0;
  let hasMore = false;
  for (let node = walk.next(); node !== null; node = walk.next()) {
    if (nodes.length >= most || bytes >= maxBytes) {
      hasMore = true;
      break;
    }
    nodes.push(node);
    bytes += node.key.length + (isKeysOnly || !(node instanceof ValueNode) ? 0 : node.valueLength);
  }
  return { nodes, hasMore, count: isCounted ? countSelected(tree, selection) : 0 };
}

function countSelected(tree: TreeReader, selection: Selection): number {
  const { scope, key } = selection;
  const directory = scope === Scope.children ? tree.find(key) : null;
  if (directory instanceof DirectoryNode) {
    return countNodes(tree, directory, false);
  }
  const walk = walkSelection(tree, selection, null);
  let count = 0;
  while (walk.next() !== null) {
    count++;
  }
  return count;
}

/** Scans the whole selection, because only ascending key order is indexed. */
function sortedNodes(tree: TreeReader, query: RangeQuery): Node[] {
  const { selection, sortBy, isDescending, startAfter } = query;
  const nodes: Node[] = [];
  const walk = walkSelection(tree, selection, null);
  for (let node = walk.next(); node !== null; node = walk.next()) {
    if (startAfter === null || tree.rules.compare(node.key, startAfter) < 0) {
      nodes.push(node);
    }
  }
  if (sortBy === SortBy.key) {
    return nodes.toReversed();
  }
  const compare = COMPARE[sortBy];
  return nodes.toSorted(isDescending ? (a, b) => compare(b, a) : compare);
}

const COMPARE: Readonly<Record<Exclude<SortBy, 0>, (a: Node, b: Node) => number>> = {
  [SortBy.version]: (a, b) => a.version - b.version,
  [SortBy.createRevision]: (a, b) => a.createRevision - b.createRevision,
  [SortBy.modRevision]: (a, b) => a.modRevision - b.modRevision,
  [SortBy.value]: (a, b) =>
    a.recordBuf.compare(
      b.recordBuf,
      b.recordStart + RECORD_HEAD_BYTES,
      b.recordEnd,
      a.recordStart + RECORD_HEAD_BYTES,
      a.recordEnd,
    ),
};

class ArrayWalk implements NodeWalk {
  readonly #nodes: readonly Node[];
  #at = 0;

  constructor(nodes: readonly Node[]) {
    this.#nodes = nodes;
  }

  next(): Node | null {
    return this.#nodes[this.#at++] ?? null;
  }
}
