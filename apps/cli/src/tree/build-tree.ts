import { leafOf } from "./leaf-text.ts";
import { exactKey, readSegment } from "./key-segment.ts";
import { tooDeep } from "./too-deep.ts";
import type { MapKey, Scalar, Tree, TreeProblem } from "./tree.ts";

/** One stored node below the exported directory. */
interface ListedNode {
  readonly key: string;
  /** Null for a directory. */
  readonly value: Buffer | null;
}

/** A directory under construction: values and subdirectories by segment. */
type Branch = Map<string, Buffer | Branch>;

/**
 * Builds the document for the nodes below `prefix`. The inverse of `flattenTree`. Keys that were
 * written by hand may not form a document, which is reported in `problems`.
 */
export function buildTree(
  nodes: Iterable<ListedNode>,
  prefix: string,
  problems: TreeProblem[],
): Tree {
  const root: Branch = new Map();
  const skip = prefix === "" ? 0 : prefix.length + 1;
  for (const { key, value } of nodes) {
    insert(root, key.slice(skip).split("/"), value);
  }
  try {
    return treeOf(root, prefix, problems);
  } catch (error) {
    problems.push(tooDeep(error));
    return null;
  }
}

/** Directories precede their contents, but a page may start anywhere, so missing parents are created. */
function insert(root: Branch, segments: readonly string[], value: Buffer | null): void {
  let branch = root;
  const last = segments.length - 1;
  for (const [depth, segment] of segments.entries()) {
    if (depth === last && value !== null) {
      branch.set(segment, value);
      return;
    }
    let child = branch.get(segment);
    if (!(child instanceof Map)) {
      child = new Map();
      branch.set(segment, child);
    }
    branch = child;
  }
}

function treeOf(node: Buffer | Branch, path: string, problems: TreeProblem[]): Tree {
  if (!(node instanceof Map)) {
    return leafOf(node);
  }
  const children = [...node].map(([segment, child]) => ({
    segment,
    step: readSegment(segment),
    tree: treeOf(child, path === "" ? segment : `${path}/${segment}`, problems),
  }));
  const items = children.flatMap(({ step, tree }) =>
    step.kind === "item" ? [{ index: step.index, tree }] : [],
  );
  if (items.length === children.length && items.length > 0) {
    return items.toSorted((a, b) => a.index - b.index).map(({ tree }) => tree);
  }
  if (items.length > 0) {
    problems.push({
      path,
      message: "has both list items (@0, @1 ...) and map keys",
    });
  }
  const map = new Map<MapKey, Tree>();
  const names = new Set<Scalar>();
  for (const { segment, step, tree } of children) {
    const key = step.kind === "key" ? step.key : segment;
    if (names.has(key)) {
      problems.push({ path, message: `has the key ${JSON.stringify(key)} in two spellings` });
    }
    names.add(key);
    map.set(exactKey(segment) ?? key, tree);
  }
  return map;
}
