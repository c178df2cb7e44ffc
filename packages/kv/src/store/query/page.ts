import type { ByteKey } from "../byte-key.ts";
import { ValueNode, type DirectoryNode, type Node } from "../node.ts";
import type { TreeReader } from "../tree-reader.ts";
import { TreeWalk } from "../tree-walk.ts";
import { Tree } from "../tree.ts";

export interface PageRequest {
  /** Includes all descendants, each directory before its contents. Otherwise only the children. */
  readonly isRecursive: boolean;
  /** Starts after this key, which must be below the directory but does not have to exist. Null for the first page. */
  readonly startAfter: ByteKey | null;
  /** Maximum nodes on the page, at least 1. */
  readonly limit: number;
  /** Ends the page with the node that reaches this many bytes of keys, and of values unless `isKeysOnly`. */
  readonly maxBytes: number;
  readonly isKeysOnly: boolean;
}

export interface Page {
  readonly nodes: readonly Node[];
  /** Whether more nodes follow. */
  readonly hasMore: boolean;
}

/**
 * Returns one page of a directory in tree order: siblings are sorted by key bytes, and a
 * directory's contents directly follow it.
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

/** Counts the children of a directory. With `isRecursive`, walks and counts all descendants. */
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
