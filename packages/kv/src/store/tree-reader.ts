import type { ByteKey } from "./byte-key.ts";
import type { KeyRules } from "./key-rules.ts";
import type { DirectoryNode, Node } from "./node.ts";
import type { History } from "./history/history.ts";
import type { Leases } from "./leases.ts";

/** A read-only view of a tree, either current or as of a past revision. */
export interface TreeReader {
  readonly rules: KeyRules;
  readonly revision: number;
  find(key: ByteKey): Node | null;
  /**
   * Iterates over the children of a directory in order, starting after `after`. The tree must not
   * change during the iteration. With `isDescending`, the order is reversed.
   */
  walk(directory: DirectoryNode, after: ByteKey | null, isDescending?: boolean): NodeWalk;
}

export interface NodeWalk {
  /**
   * Returns null at the end. A node whose `isInTree` is false represents a key that did not exist
   * at the view's revision. It is returned because skipping it also takes time.
   */
  next(): Node | null;
}

/** The interface of the current tree that past-revision views and restores use. */
export interface LiveTree extends TreeReader {
  readonly root: DirectoryNode;
  readonly history: History;
  readonly leases: Leases;
  readonly era: number;
  /** Like `find`, but also sees a partly applied write. */
  findLatest(key: ByteKey): Node | null;
  findAt(buf: Buffer, start: number, end: number): Node | null;
}
