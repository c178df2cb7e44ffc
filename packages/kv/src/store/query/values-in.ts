import { keyText, toByteKey } from "../byte-key.ts";
import { DirectoryNode, ValueNode } from "../node.ts";
import type { Tree } from "../tree.ts";

/** A value in a local tree. */
export interface LocalValue {
  readonly key: string;
  /** The revision of the last write to the value. */
  readonly modRevision: number;
  copyValue(): Buffer;
}

/**
 * Yields the values directly in a directory of a local tree, as this replica has applied them. Sends no request and
 * copies values only on demand. Finish the iteration in one turn, because the tree changes between turns.
 */
export function* valuesIn(tree: Tree, directory: string): Generator<LocalValue> {
  const node = tree.find(toByteKey(directory));
  if (!(node instanceof DirectoryNode)) {
    return;
  }
  const walk = tree.walk(node, null);
  for (let child = walk.next(); child !== null; child = walk.next()) {
    if (child instanceof ValueNode && child.isInTree) {
      yield toLocalValue(child);
    }
  }
}

/**
 * Like `valuesIn`, but returns only the values written after `revision`, at a cost that depends on the writes since then.
 * Returns null if the history does not reach back that far, or if a key in the directory was deleted.
 */
export function changedValuesIn(
  tree: Tree,
  directory: string,
  revision: number,
): LocalValue[] | null {
  const { history } = tree;
  const isKnown = tree.keepsHistory && revision >= 0 && revision <= tree.revision;
  const cursor = isKnown ? history.from(revision + 1) : null;
  if (cursor === null) {
    return null;
  }
  const prefix = directory === "" ? "" : `${toByteKey(directory)}/`;
  const changed = new Set<ValueNode>();
  while (history.next(cursor)) {
    if (cursor.key.startsWith(prefix) && !cursor.key.includes("/", prefix.length)) {
      const node = tree.find(cursor.key);
      if (cursor.isDelete || !(node instanceof ValueNode) || !node.isInTree) {
        return null;
      }
      changed.add(node);
    }
  }
  return cursor.isLost ? null : Array.from(changed, toLocalValue);
}

/** Like `valuesIn`, for one key. Returns null if it has no value. */
export function valueAt(
  tree: Tree,
  key: string,
): (LocalValue & { readonly createRevision: number }) | null {
  const node = tree.find(toByteKey(key));
  return node instanceof ValueNode && node.isInTree
    ? { ...toLocalValue(node), createRevision: node.createRevision }
    : null;
}

function toLocalValue(node: ValueNode): LocalValue {
  const { key, modRevision } = node;
  return { key: keyText(key), modRevision, copyValue: () => node.copyValue() };
}

/** The timestamp of the last write to a value of a local tree; 0 if there is no such value. */
export function updatedMsOf(tree: Tree, key: string): number {
  const node = tree.find(toByteKey(key));
  return node instanceof ValueNode ? node.updatedMs : 0;
}
