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
