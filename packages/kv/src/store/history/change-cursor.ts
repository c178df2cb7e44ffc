import { ROOT_KEY, type ByteKey } from "../byte-key.ts";
import type { ChangePage } from "./change-page.ts";
import { DirectoryNode } from "../node.ts";
import { NO_RECORD } from "../record-space.ts";

/**
 * One change of a history, and the place behind it. All changes of a revision are there when its first one is. Each has a
 * key of its own, and a directory comes before what is in it. The records stay as they are until the history forgets the
 * change: copy what is needed after the current turn.
 */
export class ChangeCursor {
  /** The floor has passed the next change, or a snapshot took the place of everything: nothing more comes. */
  isLost = false;
  revision = 0;
  /** The leader's time of the write. */
  timestampMs = 0;
  key: ByteKey = ROOT_KEY;
  isDelete = false;
  /** What was made or deleted is a directory; else a value was put or deleted. */
  isDirectory = false;
  isLastOfRevision = false;
  /** What the key holds since then, laid out as record.ts says; `afterEnd` is 0 for a delete. */
  afterBuf: Buffer = NO_RECORD;
  afterStart = 0;
  afterEnd = 0;
  /** What the key held before; `beforeEnd` is 0 when it was not there. */
  beforeBuf: Buffer = NO_RECORD;
  beforeStart = 0;
  beforeEnd = 0;
  /** Where the history goes on; only for itself. */
  readonly era: number;
  readonly from: number;
  number: number;

  constructor(era: number, from: number, number: number) {
    this.era = era;
    this.from = from;
    this.number = number;
  }

  /** Only for the history. */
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
