import {
  MAX_KEY_BYTES,
  MAX_VALUE_BYTES,
  encodeLeaf,
  itemSegment,
  keySegment,
  type Leaf,
} from "@dt/kv/internal";
import { MAX_LEAVES, TOO_MANY_LEAVES } from "./input-limits.ts";
import {
  isTreeList,
  isTreeMap,
  type Exact,
  type Tree,
  type TreeMap,
  type TreeProblem,
} from "./tree.ts";

/** A node to store: a value, or a directory for an empty map. */
export type StoredNode =
  | { readonly kind: "value"; readonly key: string; readonly value: string | Exact }
  | { readonly kind: "directory"; readonly key: string };

/**
 * Converts a document to nodes, with each leaf under its path below `prefix` (empty for the root).
 * Reports anything that cannot be stored in `problems`.
 */
export function flattenTree(tree: Tree, prefix: string, problems: TreeProblem[]): StoredNode[] {
  const nodes: StoredNode[] = [];
  const isWhole = visit(tree, prefix, nodes, problems);
  if (!isWhole) {
    problems.push({ path: prefix, message: TOO_MANY_LEAVES });
  }
  return nodes;
}

/** Returns false if there are too many nodes. */
function visit(tree: Tree, key: string, nodes: StoredNode[], problems: TreeProblem[]): boolean {
  if (nodes.length + problems.length >= MAX_LEAVES) {
    return false;
  }
  if (Buffer.byteLength(key) > MAX_KEY_BYTES) {
    const path = `${key.slice(0, 40)}...`;
    problems.push({ path, message: `the key is longer than ${MAX_KEY_BYTES} bytes` });
    return true;
  }
  if (isTreeMap(tree)) {
    return visitMap(tree, key, nodes, problems);
  }
  if (isTreeList(tree) && tree.length > 0) {
    return tree.every((item, index) => visit(item, join(key, itemSegment(index)), nodes, problems));
  }
  const leaf: Leaf | Exact = isTreeList(tree) ? [] : tree;
  const problem = checkLeaf(leaf, key);
  if (problem === null) {
    nodes.push({ kind: "value", key, value: storedAs(leaf) });
  } else {
    problems.push({ path: key, message: problem });
  }
  return true;
}

function visitMap(
  map: TreeMap,
  key: string,
  nodes: StoredNode[],
  problems: TreeProblem[],
): boolean {
  if (map.size === 0 && key !== "") {
    nodes.push({ kind: "directory", key });
  }
  const segments = new Set<string>();
  for (const [name, child] of map) {
    const segment = keySegment(name);
    if (typeof name === "string" && !name.isWellFormed()) {
      problems.push({ path: key, message: `the key ${JSON.stringify(name)} is not valid Unicode` });
    } else if (segments.has(segment)) {
      problems.push({
        path: join(key, segment),
        message: "two keys of the document map to this key",
      });
    } else if (!visit(child, join(key, segment), nodes, problems)) {
      return false;
    }
    segments.add(segment);
  }
  return true;
}

function storedAs(leaf: Leaf | Exact): string | Exact {
  return Buffer.isBuffer(leaf) ? leaf : encodeLeaf(leaf);
}

function checkLeaf(leaf: Leaf | Exact, key: string): string | null {
  if (key === "") {
    return "the document is a single value and needs a key: use --prefix";
  }
  if (typeof leaf === "string" && !leaf.isWellFormed()) {
    return "the string is not valid Unicode";
  }
  return Buffer.byteLength(storedAs(leaf)) > MAX_VALUE_BYTES
    ? `the value is larger than ${MAX_VALUE_BYTES} bytes`
    : null;
}

function join(directory: string, segment: string): string {
  return directory === "" ? segment : `${directory}/${segment}`;
}
