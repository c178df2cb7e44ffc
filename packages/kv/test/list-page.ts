import { ROOT_KEY, type ByteKey } from "../src/store/byte-key.ts";
import type { DirectoryNode } from "../src/store/node.ts";
import { countSelected, readPage, SortBy, type Page } from "../src/store/query/range-page.ts";
import { Scope, type Selection } from "../src/store/query/selection.ts";
import type { TreeReader } from "../src/store/tree-reader.ts";
import { complete, Slice } from "../src/store/work.ts";

export interface PageRequest {
  readonly isRecursive: boolean;
  readonly startAfter: ByteKey | null;
  readonly limit: number;
  readonly maxBytes: number;
  readonly isKeysOnly: boolean;
}

const slice = new Slice(0);

/** Reads one page of a directory in key order. */
export function listPage(tree: TreeReader, directory: DirectoryNode, request: PageRequest): Page {
  const selection = selectionOf(directory, request.isRecursive);
  const query = {
    ...request,
    selection,
    sortBy: SortBy.key,
    isDescending: false,
    isCounted: false,
  };
  const { nodes, hasMore } = complete(
    readPage(tree, query, Infinity, request.maxBytes, slice),
    slice,
  );
  return { nodes, hasMore };
}

export function countNodes(
  tree: TreeReader,
  directory: DirectoryNode,
  isRecursive: boolean,
): number {
  return complete(countSelected(tree, selectionOf(directory, isRecursive), slice), slice);
}

function selectionOf({ key }: DirectoryNode, isRecursive: boolean): Selection {
  return { scope: isRecursive ? Scope.below : Scope.children, key, end: ROOT_KEY };
}
