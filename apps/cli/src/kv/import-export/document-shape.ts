import { EMPTY_LIST_TEXT, indexOf } from "@dt/kv/internal";
import type { StoredNode } from "@dt/server/internal";
import { parentsOf } from "../leased-keys.ts";

/** The keys of a document by kind. */
export interface DocumentShape {
  readonly values: ReadonlySet<string>;
  /** Maps and non-empty lists, and the directories above the document. */
  readonly directories: ReadonlySet<string>;
  /** Lists, including empty ones. */
  readonly lists: ReadonlySet<string>;
}

/** Whether the last segment is a list index. */
export function isItemKey(key: string): boolean {
  return indexOf(key.slice(key.lastIndexOf("/") + 1)) !== null;
}

export function shapeOf(nodes: readonly StoredNode[], prefix: string): DocumentShape {
  const [values, directories, lists] = [new Set<string>(), new Set<string>(), new Set<string>()];
  for (const node of nodes) {
    (node.kind === "value" ? values : directories).add(node.key);
    parentsOf(node.key).forEach((parent) => directories.add(parent));
    if (node.kind === "value" && node.value === EMPTY_LIST_TEXT) {
      lists.add(node.key);
    }
  }
  for (const key of [...values, ...directories]) {
    // A prefix such as `hosts/@1` selects one item, and the other items stay.
    if (key.length > prefix.length && isItemKey(key)) {
      lists.add(parentsOf(key)[0] ?? "");
    }
  }
  return { values, directories, lists };
}
