import type { ByteKey } from "../byte-key.ts";
import { PinnedTree } from "../history/tree-at.ts";
import { DirectoryNode, oldVersion, ValueNode, type Node } from "../node.ts";
import { RECORD_HEAD_BYTES } from "../record.ts";
import { scan, Scope, type Selection } from "./selection.ts";
import type { TreeReader } from "../tree-reader.ts";
import { Tree } from "../tree.ts";
import { bytesWork, mergeInSlices, sortInSlices, type Job, type Meter } from "../work.ts";

/** A sorted read sorts at least this many candidates at a time. */
const MIN_CANDIDATES = 64;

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

export interface Page {
  readonly nodes: readonly Node[];
  /** Whether more nodes follow. */
  readonly hasMore: boolean;
}

export interface RangePage extends Page {
  /** The total number of matches, ignoring the limit. 0 unless requested. */
  readonly count: number;
}

/** The page ends with the node that reaches `maxBytes` of keys and values, and has at least one node if any match. */
export function* readPage(
  tree: TreeReader,
  query: RangeQuery,
  maxNodes: number,
  maxBytes: number,
  meter: Meter,
): Job<RangePage> {
  const { selection, isCounted, isDescending, isKeysOnly, limit, sortBy, startAfter } = query;
  const most = Math.min(limit || maxNodes, maxNodes);
  const nodes: Node[] = [];
  let bytes = 0;
  let hasMore = false;
  const add = (node: Node): boolean => {
    hasMore = nodes.length >= most || bytes >= maxBytes;
    if (!hasMore) {
      nodes.push(stable(tree, node));
      bytes +=
        node.key.length + (isKeysOnly || !(node instanceof ValueNode) ? 0 : node.valueLength);
    }
    return !hasMore;
  };
  if (sortBy === SortBy.key) {
    yield* scan(tree, selection, startAfter, isDescending, meter, add);
  } else {
    (yield* firstSorted(tree, selection, sortBy, isDescending, most + 1, meter)).every(add);
  }
  return { nodes, hasMore, count: isCounted ? yield* countSelected(tree, selection, meter) : 0 };
}

export function* countSelected(tree: TreeReader, selection: Selection, meter: Meter): Job<number> {
  const { scope, key } = selection;
  const isCurrent = tree instanceof Tree && !tree.isPaused;
  const directory = isCurrent && scope === Scope.children ? tree.find(key) : null;
  if (directory instanceof DirectoryNode) {
    return directory.children.count;
  }
  let count = 0;
  yield* scan(tree, selection, null, false, meter, () => ++count > 0);
  return count;
}

/** Returns a node that later writes do not modify. Only a pinned view is read across writes. */
function stable(tree: TreeReader, node: Node): Node {
  return tree instanceof PinnedTree
    ? oldVersion(node, node.recordBuf, node.recordStart, node.recordEnd)
    : node;
}

/**
 * Returns the first `count` nodes in the requested order, with ties in tree order. Scans the whole selection, because
 * only keys are indexed, but holds at most about twice `count` nodes.
 */
function* firstSorted(
  tree: TreeReader,
  selection: Selection,
  sortBy: Exclude<SortBy, 0>,
  isDescending: boolean,
  count: number,
  meter: Meter,
): Job<Node[]> {
  const ascending = COMPARE[sortBy];
  const compare = isDescending ? (a: Node, b: Node) => ascending(b, a) : ascending;
  const weigh = (node: Node): number =>
    sortBy === SortBy.value ? 1 + bytesWork(node.valueLength) : 1;
  let best: Node[] = [];
  for (let after: ByteKey | null = null; ;) {
    const candidates: Node[] = [];
    const worst = best[count - 1];
    const most = Math.max(count, MIN_CANDIDATES);
    yield* scan(tree, selection, after, false, meter, (node) => {
      meter.spend(weigh(node) - 1);
      if (worst === undefined || compare(node, worst) < 0) {
        candidates.push(stable(tree, node));
      }
      return candidates.length < most;
    });
    after = candidates[most - 1]?.key ?? null;
    const sorted = yield* sortInSlices(candidates, compare, weigh, meter);
    best = (yield* mergeInSlices(best, sorted, compare, weigh, meter)).slice(0, count);
    if (after === null) {
      return best;
    }
  }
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
