import { indexOf } from "./key-segment.ts";

/** A stored directory: its values and subdirectories by key segment. */
export type Branch<L> = Map<string, Branch<L> | L>;

/** Adds a value below `root`, or a directory if `leaf` is null. Creates the missing parents. */
export function addNode<L>(root: Branch<L>, key: string, leaf: L | null): void {
  const segments = key.split("/");
  const name = segments.pop() ?? "";
  const parent = segments.reduce(branchAt<L>, root);
  if (leaf === null) {
    branchAt(parent, name);
  } else {
    parent.set(name, leaf);
  }
}

function branchAt<L>(parent: Branch<L>, segment: string): Branch<L> {
  let child = parent.get(segment);
  if (!(child instanceof Map)) {
    child = new Map();
    parent.set(segment, child);
  }
  return child;
}

/** Returns the children in index order if all of them are list items. Returns null for a map, which may be empty. */
export function itemsOf<T>(children: Iterable<readonly [string, T]>): T[] | null {
  const items: [number, T][] = [];
  for (const [segment, child] of children) {
    const index = indexOf(segment);
    if (index === null) {
      return null;
    }
    items.push([index, child]);
  }
  return items.length === 0 ? null : items.toSorted(([a], [b]) => a - b).map(([, child]) => child);
}

/** Like `itemsOf`, but also accepts hand-written indexes with leading zeros, unless a single one such as `@01` is a name. */
export function listOf<T>(children: ReadonlyMap<string, T>): T[] | null {
  const [first = ""] = children.keys();
  if (!first.startsWith("@") || (children.size === 1 && /^@0+[1-9]/u.test(first))) {
    return null;
  }
  const items = new Map(Array.from(children, ([segment, child]) => [unpadded(segment), child]));
  return items.size === children.size ? itemsOf(items) : null;
}

export function unpadded(segment: string): string {
  return segment.replace(/^@0+(?=\d)/u, "@");
}
