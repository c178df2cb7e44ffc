import assert from "node:assert/strict";
import { readKey, ROOT_KEY } from "../byte-key.ts";
import { slotOf, type ChangeLog } from "./change-log.ts";
import { NO_CHANGE, DirectoryNode, ValueNode, type Node } from "../node.ts";
import type { RecordSpace } from "../record-space.ts";
import { readModRevision } from "../record.ts";
import type { RemovedNodes } from "./removed-nodes.ts";
import type { LiveTree } from "../tree-reader.ts";

/** A change read from a snapshot. */
export interface RestoredChange {
  readonly buf: Buffer;
  /** The key is buf[keyStart, keyEnd). */
  readonly keyStart: number;
  readonly keyEnd: number;
  readonly isDirectory: boolean;
  readonly isDelete: boolean;
  readonly revision: number;
  readonly timestampMs: number;
  /** The previous record is buf[start, end), with the lease `lease`. `end` is 0 if the key did not exist. */
  readonly start: number;
  readonly end: number;
  readonly lease: bigint | null;
}

/**
 * Restores the history into a tree whose nodes are already restored. Changes arrive newest first,
 * so the result of each change is already known as the previous record of the next one. Throws if
 * the changes are inconsistent with the tree.
 */
export class HistoryRestore {
  readonly #tree: LiveTree;
  readonly #log: ChangeLog;
  readonly #removed: RemovedNodes;
  readonly #records: RecordSpace;
  /**
   * The earliest change seen so far for each key with several changes, indexed by the key's current
   * or last node. Keys that were only created need no entry.
   */
  readonly #earliest = new Map<Node, number>();
  /** Scratch nodes for the old and new records of the change being added. */
  readonly #before: Node = new ValueNode(ROOT_KEY);
  readonly #after: Node = new ValueNode(ROOT_KEY);
  #number: number;
  #revision: number;

  constructor(tree: LiveTree, log: ChangeLog, removed: RemovedNodes, records: RecordSpace) {
    this.#tree = tree;
    this.#log = log;
    this.#removed = removed;
    this.#records = records;
    this.#number = log.end;
    this.#revision = tree.revision;
  }

  add(change: RestoredChange): void {
    const { buf, revision, isDelete, start, end, lease } = change;
    const isNext = revision === this.#revision || revision === this.#revision - 1;
    assert(this.#number > 0 && isNext, "the changes are out of order");
    assert(end === 0 ? !isDelete : readModRevision(buf, start) < revision);
    this.#number--;
    this.#revision = revision;
    const node = this.#changed(change);
    const before = this.#before;
    before.dropRecord();
    if (end > 0) {
      this.#records.restore(before, buf, start, end, lease);
    }
    const { recordBuf, recordStart, recordEnd } = before;
    const page = this.#log.pageOf(this.#number);
    const slot = slotOf(this.#number);
    page.set(
      slot,
      this.#after,
      revision,
      change.timestampMs,
      recordBuf,
      recordStart,
      recordEnd,
      NO_CHANGE,
    );
    page.setNode(slot, node);
  }

  /** Throws when changes are missing. */
  finish(): void {
    const isWhole = this.#number === 0 && this.#revision === this.#tree.history.floor;
    assert(isWhole, "changes are missing");
    this.#tree.history.count();
  }

  /** Returns the node of this change, and sets `#after` to the record that the change wrote, if any. */
  #changed(change: RestoredChange): Node {
    const { buf, keyStart, keyEnd, isDelete, isDirectory, revision } = change;
    const number = this.#number;
    const after = this.#after;
    const last =
      this.#tree.findAt(buf, keyStart, keyEnd) ??
      this.#removed.find(readKey(buf, keyStart, keyEnd));
    let node = last;
    if (last === null) {
      after.dropRecord();
    } else if (last.lastChange === NO_CHANGE) {
      after.recordBuf = last.recordBuf;
      after.recordStart = last.recordStart;
      after.recordEnd = last.recordEnd;
      last.lastChange = number;
    } else {
      const later = this.#earliest.get(last) ?? last.lastChange;
      const page = this.#log.pageOf(later);
      const slot = slotOf(later);
      page.setPrevious(slot, number);
      after.recordBuf = page.beforeBuf(slot);
      after.recordStart = page.beforeStart(slot);
      after.recordEnd = page.beforeEnd(slot);
      node = page.nodeOf(slot);
      this.#earliest.set(last, number);
    }
    if (isDelete) {
      assert(!after.isInTree, "a deleted key still exists");
      const key = readKey(buf, keyStart, keyEnd);
      const removed = isDirectory ? new DirectoryNode(key) : new ValueNode(key);
      if (last === null) {
        removed.lastChange = number;
        this.#removed.add(removed);
      }
      return removed;
    }
    const isSame = node instanceof DirectoryNode === isDirectory;
    assert(node !== null && after.isInTree && after.modRevision === revision && isSame);
    return node;
  }
}
