import { keyText, toByteKey } from "../byte-key.ts";
import { DirectoryNode, ValueNode } from "../node.ts";
import type { Tree } from "../tree.ts";

/** A value of a tree in this process. */
export interface LocalValue {
  readonly key: string;
  /** Revision of the last write to it. */
  readonly modRevision: number;
  copyValue(): Buffer;
}

/**
 * The values right in a directory of a tree in this process, as far as this replica has applied it: without a request, and
 * without a copy of what is not asked for. Go through them in one turn; the tree changes between turns.
 */
export function* valuesIn(tree: Tree, directory: string): Generator<LocalValue> {
  const node = tree.find(toByteKey(directory));
  if (!(node instanceof DirectoryNode)) {
    return;
  }
  const walk = node.children.walk(null);
  for (let child = walk.next(); child !== null; child = walk.next()) {
    if (child instanceof ValueNode) {
      const value = child;
      const { modRevision } = value;
      yield { key: keyText(value.key), modRevision, copyValue: () => value.copyValue() };
    }
  }
}
