import type { ByteKey } from "../byte-key.ts";
import { ValueNode, type DirectoryNode, type Node } from "../node.ts";
import type { TreeReader } from "../tree-reader.ts";
import { TreeWalk } from "../tree-walk.ts";
import { Tree } from "../tree.ts";

export interface PageRequest {
  /** Everything below the children too, each directory before what is in it; else the children only. */
  readonly isRecursive: boolean;
  /** Starts behind this key, which need not exist (any more) but lies below the directory; null for the first page. */
  readonly startAfter: ByteKey | null;
  /** Nodes on the page, at most; at least 1. */
  readonly limit: number;
  /** Ends the page with the node that reaches this many bytes of keys, and of values unless `isKeysOnly`. */
  readonly maxBytes: number;
  readonly isKeysOnly: boolean;
}

export interface Page {
  readonly nodes: readonly Node[];
  /** Whether there is something after the last node. */
  readonly hasMore: boolean;
}

/**
 * One page of what is in a directory, in tree order: siblings in the byte order of their keys, a directory's
 * content right behind it.
 */
export function listPage(tree: TreeReader, directory: DirectoryNode, request: PageRequest): Page {
  const { limit, maxBytes, isKeysOnly, isRecursive, startAfter } = request;
  const walk = new TreeWalk(tree, directory, startAfter, isRecursive);
  const nodes: Node[] = [];
  let bytes = 0;
  for (let node = walk.next(); node !== null; node = walk.next()) {
    if (nodes.length >= limit || bytes >= maxBytes) {
      return { nodes, hasMore: true };
    }
    nodes.push(node);
    bytes += node.key.length;
    if (!isKeysOnly && node instanceof ValueNode) {
      bytes += node.valueLength;
    }
  }
  return { nodes, hasMore: false };
}

/** Nodes in a directory; with `isRecursive` everything below it, which takes a walk over all of that. */
export function countNodes(
  tree: TreeReader,
  directory: DirectoryNode,
  isRecursive: boolean,
): number {
  if (!isRecursive && tree instanceof Tree) {
    return directory.children.count;
  }
  const walk = new TreeWalk(tree, directory, null, isRecursive);
  let count = 0;
  while (walk.next() !== null) {
    count++;
  }
  return count;
}
