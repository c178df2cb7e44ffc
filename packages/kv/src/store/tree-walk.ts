import { isBelow, type ByteKey } from "./byte-key.ts";
import { DirectoryNode, type Node } from "./node.ts";
import type { NodeWalk, TreeReader } from "./tree-reader.ts";

/**
 * Iterates over a directory in tree order: siblings are sorted by key bytes, and in a recursive
 * walk a directory's contents directly follow it.
 */
export class TreeWalk implements NodeWalk {
  readonly #tree: TreeReader;
  readonly #isRecursive: boolean;
  /** The stack of active walks, outermost first. */
  readonly #walks: NodeWalk[] = [];

  /**
   * Starts after the key `after`, which must be below the directory but does not have to exist.
   * Null starts at the beginning.
   */
  constructor(
    tree: TreeReader,
    directory: DirectoryNode,
    after: ByteKey | null,
    isRecursive: boolean,
  ) {
    this.#tree = tree;
    this.#isRecursive = isRecursive;
    let at: Node | null = directory;
    while (at instanceof DirectoryNode) {
      if (after === null || !isBelow(after, at.key)) {
        this.#walks.push(tree.walk(at, null));
        return;
      }
      const child: ByteKey = tree.rules.childOnPath(at.key, after);
      this.#walks.push(tree.walk(at, child));
      at = isRecursive ? tree.find(child) : null;
    }
  }

  next(): Node | null {
    for (;;) {
      const node = this.step();
      if (node === null || node.isInTree) {
        return node;
      }
    }
  }

  /** Like `next`, but also returns the placeholder nodes of keys that did not exist at the revision. */
  step(): Node | null {
    const walks = this.#walks;
    for (let walk = walks.at(-1); walk !== undefined; walk = walks.at(-1)) {
      const node = walk.next();
      if (node !== null) {
        if (this.#isRecursive && node instanceof DirectoryNode && node.isInTree) {
          walks.push(this.#tree.walk(node, null));
        }
        return node;
      }
      walks.pop();
    }
    return null;
  }
}
