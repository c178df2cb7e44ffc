import type { ByteKey } from "./byte-key.ts";
import type { KeyRules } from "./key-rules.ts";
import type { DirectoryNode, Node } from "./node.ts";
import type { History } from "./history/history.ts";
import type { Leases } from "./leases.ts";

/** A tree as somebody reads it: as it is, or as it was after one revision. */
export interface TreeReader {
  readonly rules: KeyRules;
  readonly revision: number;
  find(key: ByteKey): Node | null;
  /** What is right in a directory, in order, or the part behind `after`. The tree must not change meanwhile. */
  walk(directory: DirectoryNode, after: ByteKey | null): NodeWalk;
}

export interface NodeWalk {
  /**
   * Null when there is nothing more. A node without a record (`isInTree`) stands for a key that was not there at the
   * revision that is read: passing over it takes time, too.
   */
  next(): Node | null;
}

/** The current tree, as its views of past revisions and its restore steps use it. */
export interface LiveTree extends TreeReader {
  readonly root: DirectoryNode;
  readonly history: History;
  readonly leases: Leases;
  readonly era: number;
  findAt(buf: Buffer, start: number, end: number): Node | null;
}
