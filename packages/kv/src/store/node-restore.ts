// Hot path: per key of a restart. Bench: dt bench keys. No closures.
import assert from "node:assert/strict";
import { isKeyAt, readKey } from "./byte-key.ts";
import type { KeyIndex } from "./key-index.ts";
import { DirectoryNode, ValueNode, type Node } from "./node.ts";
import type { RecordSpace } from "./record-space.ts";
import type { LiveTree } from "./tree-reader.ts";

/**
 * Restores nodes with their records into an empty tree. Any order works, but tree order is fastest
 * because it needs no search.
 */
export class NodeRestore {
  readonly #tree: LiveTree;
  readonly #nodes: KeyIndex;
  readonly #records: RecordSpace;
  readonly #onAdded: (node: Node) => void;
  /** The directories from the root to the parent of the last node. */
  readonly #path: DirectoryNode[];

  constructor(
    tree: LiveTree,
    nodes: KeyIndex,
    records: RecordSpace,
    onAdded: (node: Node) => void,
  ) {
    this.#onAdded = onAdded;
    this.#tree = tree;
    this.#nodes = nodes;
    this.#records = records;
    this.#path = [tree.root];
  }

  /**
   * Adds the node with the key buf[keyStart, keyEnd) and a copy of the record buf[keyEnd, end). Returns
   * false and changes nothing if its directory does not exist. Throws if the key already exists.
   */
  add(
    isDirectory: boolean,
    buf: Buffer,
    keyStart: number,
    keyEnd: number,
    end: number,
    lease: bigint | null,
  ): boolean {
    const parentEnd = this.#tree.rules.parentEnd(buf, keyStart, keyEnd);
    const parent = this.#directory(buf, keyStart, parentEnd);
    if (parent === null) {
      return false;
    }
    const key = readKey(buf, keyStart, keyEnd);
    const node = isDirectory ? new DirectoryNode(key) : new ValueNode(key);
    this.#records.restore(node, buf, keyEnd, end, lease);
    if (!parent.children.append(node)) {
      assert(this.#find(buf, keyStart, keyEnd) === null, "a node is restored twice");
      parent.children.insert(node);
    }
    this.#nodes.addLater(node, buf, keyStart, keyEnd);
    this.#onAdded(node);
    if (node instanceof DirectoryNode) {
      this.#path.push(node);
    }
    if (lease !== null) {
      const found = this.#tree.leases.find(lease);
      assert(found !== null, "a node refers to an unknown lease");
      found.nodes.add(node);
    }
    return true;
  }

  finish(): void {
    this.#nodes.settle();
  }

  /** Returns the directory with the key buf[start, end), or null. */
  #directory(buf: Buffer, start: number, end: number): DirectoryNode | null {
    const path = this.#path;
    for (let at = path.length - 1; at >= 0; at--) {
      const directory = path[at] as DirectoryNode;
      if (isKeyAt(directory.key, buf, start, end)) {
        path.length = at + 1;
        return directory;
      }
    }
    const found = this.#find(buf, start, end);
    if (!(found instanceof DirectoryNode)) {
      return null;
    }
    path.length = 1;
    path.push(found);
    return found;
  }

  #find(buf: Buffer, start: number, end: number): Node | null {
    this.#nodes.settle();
    return this.#nodes.find(buf, start, end);
  }
}
