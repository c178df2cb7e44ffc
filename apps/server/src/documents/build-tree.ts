import {
  addNode,
  exactKey,
  indexOf,
  itemsOf,
  leafOf,
  readSegment,
  typeOf,
  type Branch,
  type Scalar,
} from "@dt/kv/internal";
import { tooDeep } from "./too-deep.ts";
import { BLANK, type MapKey, type Tree, type TreeProblem } from "./tree.ts";

/** One stored node below the exported directory. */
interface ListedNode {
  readonly key: string;
  /** Null for a directory. */
  readonly value: Buffer | null;
}

/**
 * Builds the document for the nodes below `prefix`. The inverse of `flattenTree`. Keys that were
 * written by hand may not form a document, which is reported in `problems`.
 */
export function buildTree(
  nodes: Iterable<ListedNode>,
  prefix: string,
  problems: TreeProblem[],
): Tree {
  const root: Branch<Buffer> = new Map();
  const skip = prefix === "" ? 0 : prefix.length + 1;
  for (const { key, value } of nodes) {
    addNode(root, key.slice(skip), value);
  }
  try {
    return treeOf(root, prefix, problems);
  } catch (error) {
    problems.push(tooDeep(error));
    return null;
  }
}

function treeOf(node: Buffer | Branch<Buffer>, path: string, problems: TreeProblem[]): Tree {
  if (!(node instanceof Map)) {
    return typeOf(node) === "blank" ? BLANK : leafOf(node);
  }
  const children = new Map<string, Tree>();
  for (const [segment, child] of node) {
    children.set(segment, treeOf(child, path === "" ? segment : `${path}/${segment}`, problems));
  }
  const items = itemsOf(children);
  if (items !== null) {
    return items;
  }
  if ([...node.keys()].some((segment) => indexOf(segment) !== null)) {
    problems.push({ path, message: "has both list items (@0, @1 ...) and map keys" });
  }
  const map = new Map<MapKey, Tree>();
  const names = new Set<Scalar>();
  for (const [segment, tree] of children) {
    const step = readSegment(segment);
    const key = step.kind === "key" ? step.key : segment;
    if (names.has(key)) {
      problems.push({ path, message: `has the key ${JSON.stringify(key)} in two spellings` });
    }
    names.add(key);
    map.set(exactKey(segment) ?? key, tree);
  }
  return map;
}
