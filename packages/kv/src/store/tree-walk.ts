import { isBelow, type ByteKey } from "./byte-key.ts";
import { DirectoryNode, type Node } from "./node.ts";
import type { NodeWalk, TreeReader } from "./tree-reader.ts";

/**
 * What is in a directory, in tree order: siblings in the byte order of their keys, and when it is recursive a directory's
 * content right behind it.
 */
export class TreeWalk implements NodeWalk {
  readonly #tree: TreeReader;
  readonly #isRecursive: boolean;
  /** The walks that are under way, outermost first. */
  readonly #walks: NodeWalk[] = [];

  /** Begins behind `after`, which need not be there but lies below the directory; null for the begin. */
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

  /** As `next`, but it also stops at keys that were not there: nodes without a record. */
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
