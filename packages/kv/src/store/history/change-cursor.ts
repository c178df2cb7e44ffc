import { ROOT_KEY, type ByteKey } from "../byte-key.ts";
import type { ChangePage } from "./change-page.ts";
import { DirectoryNode } from "../node.ts";
import { NO_RECORD } from "../record-space.ts";

/**
 * A position in the history, with the fields of the last change read. All changes of a revision become visible
 * together. Each has a distinct key, and a directory precedes its contents. The records are valid only until the
 * history discards the change, so copy anything that is needed after the current turn.
 */
export class ChangeCursor {
  /** The next change was compacted, or a snapshot replaced the tree. The cursor cannot continue. */
  isLost = false;
  revision = 0;
  /** The leader's timestamp of the write. */
  timestampMs = 0;
  key: ByteKey = ROOT_KEY;
  isDelete = false;
  /** Whether the changed node is a directory. */
  isDirectory = false;
  isLastOfRevision = false;
  /** The record after the change (see record.ts). `afterEnd` is 0 for a delete. */
  afterBuf: Buffer = NO_RECORD;
  afterStart = 0;
  afterEnd = 0;
  /** The record before the change. `beforeEnd` is 0 if the key did not exist. */
  beforeBuf: Buffer = NO_RECORD;
  beforeStart = 0;
  beforeEnd = 0;
  /** The read position. Only History uses these fields. */
  readonly era: number;
  readonly from: number;
  number: number;

  constructor(era: number, from: number, number: number) {
    this.era = era;
    this.from = from;
    this.number = number;
  }

  /** The first revision that has not been read completely. */
  get position(): number {
    return Math.max(this.from, this.isLastOfRevision ? this.revision + 1 : this.revision);
  }

  /** Loads a change. Only History calls this. */
  show(page: ChangePage, slot: number): void {
    const node = page.nodeOf(slot);
    this.revision = page.revisionOf(slot);
    this.timestampMs = page.timestampOf(slot);
    this.key = node.key;
    this.isDirectory = node instanceof DirectoryNode;
    this.afterBuf = page.afterBuf(slot);
    this.afterStart = page.afterStart(slot);
    this.afterEnd = page.afterEnd(slot);
    this.isDelete = this.afterEnd === 0;
    this.beforeBuf = page.beforeBuf(slot);
    this.beforeStart = page.beforeStart(slot);
    this.beforeEnd = page.beforeEnd(slot);
  }
}
