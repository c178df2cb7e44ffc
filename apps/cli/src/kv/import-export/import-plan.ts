import type { KvClient } from "@dt/kv";
import type { StoredNode } from "../../tree/flatten-tree.ts";
import { listPages } from "../list-pages.ts";

/** The stored values below the prefix of an import. Null marks a directory. */
export type Held = ReadonlyMap<string, Buffer | null>;

export interface Change {
  readonly key: string;
  readonly before: Buffer | null;
  readonly after: Buffer | null;
}

/** The changes that an import makes to the store. */
export interface ImportPlan {
  /** New and changed values and new directories, in document order. `before` is null for a new key. */
  readonly changes: readonly Change[];
  readonly unchanged: number;
  /** Stored keys that are not in the document: values, and directories that contain none of those values. */
  readonly missing: readonly Change[];
  /** Missing keys that conflict with a value or directory of the document, deepest first. */
  readonly inTheWay: readonly string[];
  /** All other missing keys, including emptied directories, deepest first. */
  readonly leftOver: readonly string[];
}

/** Reads the stored keys at and below `prefix`. */
export async function readHeld(store: KvClient, prefix: string): Promise<Held> {
  const held = new Map<string, Buffer | null>();
  const root = await store.get(prefix);
  if (root === null) {
    return held;
  }
  if (root.kind === "value") {
    return held.set(prefix, root.value);
  }
  if (prefix !== "") {
    held.set(prefix, null);
  }
  for await (const { entries } of listPages((options) => store.list(prefix, options), {
    recursive: true,
  })) {
    for (const { key, node } of entries) {
      held.set(key, node.kind === "value" ? node.value : null);
    }
  }
  return held;
}

export function planImport(nodes: readonly StoredNode[], held: Held): ImportPlan {
  const directories = new Set<string>();
  const values = new Set<string>();
  const changes: Change[] = [];
  for (const node of nodes) {
    (node.kind === "value" ? values : directories).add(node.key);
    addParents(node.key, directories);
    const before = held.get(node.key);
    const after = node.kind === "value" ? Buffer.from(node.value) : null;
    const isSame = before === null ? after === null : after !== null && before?.equals(after);
    if (isSame !== true) {
      changes.push({ key: node.key, before: before ?? null, after });
    }
  }
  const missing = [...held]
    .filter(([key, value]) => !(value === null ? directories : values).has(key))
    .map(([key, before]): Change => ({ key, before, after: null }));
  const deepestFirst = missing.map(({ key }) => key).toReversed();
  const isInTheWay = (key: string): boolean =>
    values.has(key) || directories.has(key) || parentsOf(key).some((parent) => values.has(parent));
  return {
    changes,
    unchanged: nodes.length - changes.length,
    missing: missing.filter(
      ({ key, before }, index) =>
        before !== null || missing[index + 1]?.key.startsWith(`${key}/`) !== true,
    ),
    inTheWay: deepestFirst.filter(isInTheWay),
    leftOver: deepestFirst.filter((key) => !isInTheWay(key)),
  };
}

function addParents(key: string, directories: Set<string>): void {
  for (let at = key.lastIndexOf("/"); at > 0; at = key.lastIndexOf("/", at - 1)) {
    const parent = key.slice(0, at);
    if (directories.has(parent)) {
      return;
    }
    directories.add(parent);
  }
}

function parentsOf(key: string): string[] {
  const parents = new Set<string>();
  addParents(key, parents);
  return [...parents];
}
