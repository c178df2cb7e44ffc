import type { ByteKey } from "./byte-key.ts";
import { ChildList } from "./child-list.ts";
import { NO_RECORD } from "./record-space.ts";
import {
  readCreatedMs,
  readCreateRevision,
  readModRevision,
  readUpdatedMs,
  readVersion,
  RECORD_HEAD_BYTES,
} from "./record.ts";

/** The change number that means "no change". */
export const NO_CHANGE = -1;

/** The entry under a key. A node cannot change between value and directory without being deleted. */
export type Node = ValueNode | DirectoryNode;

/**
 * The record is recordBuf[recordStart, recordEnd), in the layout of record.ts. The tree's
 * RecordSpace owns and reuses that memory, so copy anything that outlives the current call.
 */
class TreeNode {
  readonly key: ByteKey;
  recordBuf: Buffer = NO_RECORD;
  recordStart = 0;
  recordEnd = 0;
  /** A link to the key's last change. Only History uses it. */
  lastChange = NO_CHANGE;

  constructor(key: ByteKey) {
    this.key = key;
  }

  /** False once the node has been removed and has no record. */
  get isInTree(): boolean {
    return this.recordEnd > 0;
  }

  /** Revision of the write that created the node; at least 1 except for the root. */
  get createRevision(): number {
    return readCreateRevision(this.recordBuf, this.recordStart);
  }

  /** Revision of the last write to this node; createRevision <= modRevision <= revision of the tree. */
  get modRevision(): number {
    return readModRevision(this.recordBuf, this.recordStart);
  }

  get version(): number {
    return readVersion(this.recordBuf, this.recordStart);
  }

  get createdMs(): number {
    return readCreatedMs(this.recordBuf, this.recordStart);
  }

  get updatedMs(): number {
    return readUpdatedMs(this.recordBuf, this.recordStart);
  }

  /** Detaches the record. The caller is responsible for releasing its slot. */
  dropRecord(): void {
    this.recordBuf = NO_RECORD;
    this.recordStart = 0;
    this.recordEnd = 0;
  }

  /** Bytes of the value; 0 for a directory. */
  get valueLength(): number {
    return this.recordEnd - this.recordStart - RECORD_HEAD_BYTES;
  }
}

export class ValueNode extends TreeNode {
  /** Whether the value equals buf[start, end). */
  holds(buf: Buffer, start: number, end: number): boolean {
    const valueStart = this.recordStart + RECORD_HEAD_BYTES;
    return this.recordBuf.compare(buf, start, end, valueStart, this.recordEnd) === 0;
  }

  copyValue(): Buffer {
    return Buffer.from(
      this.recordBuf.subarray(this.recordStart + RECORD_HEAD_BYTES, this.recordEnd),
    );
  }
}

/** Writes below a directory do not change its own revision and version. */
export class DirectoryNode extends TreeNode {
  readonly children: ChildList<Node> = new ChildList<Node>();
}

/** Returns a past version of `node` with the record buf[start, end). */
export function oldVersion(node: Node, buf: Buffer, start: number, end: number): Node {
  const old = node instanceof ValueNode ? new ValueNode(node.key) : new DirectoryNode(node.key);
  old.recordBuf = buf;
  old.recordStart = start;
  old.recordEnd = end;
  return old;
}
