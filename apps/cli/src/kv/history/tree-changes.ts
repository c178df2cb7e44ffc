import type { KvNode } from "@dt/kv";
import type { KeyNode } from "@dt/kv/internal";
import type { TreeState } from "./tree-state.ts";

/** The change of a key between two states. Null means that the key does not exist. */
export interface NodeChange {
  readonly key: string;
  readonly before: KvNode | null;
  readonly after: KvNode | null;
}

/** Returns the differences between two states in key order, with each directory before its contents. */
export function changesBetween(
  { nodes: before }: Pick<TreeState, "nodes">,
  { nodes: after }: Pick<TreeState, "nodes">,
): NodeChange[] {
  const changes: NodeChange[] = [];
  for (const key of new Set([...before.keys(), ...after.keys()])) {
    const change = { key, before: before.get(key) ?? null, after: after.get(key) ?? null };
    if (!isSame(change)) {
      changes.push(change);
    }
  }
  return changes.toSorted((a, b) => (pathOf(a) < pathOf(b) ? -1 : 1));
}

/** Returns both sides of each change. */
export function nodesOf(changes: readonly NodeChange[]): KeyNode[] {
  return changes.flatMap(
    ({ key, before, after }) =>
      [
        [key, before],
        [key, after],
      ] as const,
  );
}

function isSame({ before, after }: NodeChange): boolean {
  return before?.kind === "value" && after?.kind === "value"
    ? before.value.equals(after.value)
    : before?.kind === after?.kind;
}

/** Makes the separator sort before every character of a name. */
function pathOf({ key }: NodeChange): string {
  return key.replaceAll("/", "\u0000");
}
