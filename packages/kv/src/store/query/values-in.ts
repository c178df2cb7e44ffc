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
      const value = child;
      const { modRevision } = value;
      yield { key: keyText(value.key), modRevision, copyValue: () => value.copyValue() };
    }
  }
}
