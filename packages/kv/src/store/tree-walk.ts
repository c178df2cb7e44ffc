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

/** Iterates in reverse tree order, so a directory follows its contents. Returns placeholders like `TreeWalk.step`. */
export class ReverseWalk implements NodeWalk {
  readonly #tree: TreeReader;
  readonly #isRecursive: boolean;
  /** The directories from the top one to the current one, with their walks. */
  readonly #path: { readonly directory: DirectoryNode; readonly walk: NodeWalk }[] = [];

  /** Starts before the key `before`, which must be below the directory. Null starts at the end. */
  constructor(tree: TreeReader, top: DirectoryNode, before: ByteKey | null, isRecursive: boolean) {
    this.#tree = tree;
    this.#isRecursive = isRecursive;
    for (let directory = top; ;) {
      const child = before === null ? null : tree.rules.childOnPath(directory.key, before);
      const inner = child === null || child === before ? null : tree.find(child);
      if (!isRecursive || !(inner instanceof DirectoryNode)) {
        // A node on the path to `before` precedes it.
        const end = inner === null ? child : (`${inner.key}\0` as ByteKey);
        this.#path.push({ directory, walk: tree.walk(directory, end, true) });
        return;
      }
      this.#path.push({ directory, walk: tree.walk(directory, child, true) });
      directory = inner;
    }
  }

  next(): Node | null {
    const path = this.#path;
    for (let last = path.at(-1); last !== undefined; last = path.at(-1)) {
      const node = last.walk.next();
      if (node === null) {
        path.pop();
        return path.length === 0 ? null : last.directory;
      }
      if (!this.#isRecursive || !(node instanceof DirectoryNode)) {
        return node;
      }
      path.push({ directory: node, walk: this.#tree.walk(node, null, true) });
    }
    return null;
  }
}
