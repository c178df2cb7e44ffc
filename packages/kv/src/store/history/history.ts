// Hot path: per write. Bench: bench/store.bench.ts. No closures.
import { ChangeCursor } from "./change-cursor.ts";
import { ChangeLog, slotOf } from "./change-log.ts";
import { NO_CHANGE, oldVersion, type Node } from "../node.ts";
import type { ChangePage } from "./change-page.ts";
import { CHANGE_BYTES, DEFAULT_LIMITS, type HistoryLimits } from "./history-limits.ts";
import type { RecordSpace } from "../record-space.ts";
import { readModRevision } from "../record.ts";
import type { RemovedNodes } from "./removed-nodes.ts";

/** The overhead charged for a deleted key that only the history retains. */
const REMOVED_KEY_BYTES = 128;

/** Change numbers in links wrap around at this mask, so that they stay small integers in V8. */
const LINK_MASK = 0x3fff_ffff;

export type { ChangeCursor } from "./change-cursor.ts";

/** Receives notifications from the history. It is called while entries are applied, so it must defer its work. */
export interface HistoryListener {
  /** A watch is waiting for the next revision. */
  readonly isUrgent: boolean;
  /** Called once after each batch of entries, which may have added revisions or moved the floor. */
  changed(): void;
  /** A snapshot replaced the tree. All cursors are lost, so resume after the last revision seen. */
  replaced(): void;
}

/** Retains the changes from number `begin` on. `end` is the end of the log when the pin was created. */
export interface Pin {
  readonly begin: number;
  readonly end: number;
}

/**
 * The changes of a store, back to the revision `floor`. They are identical on all replicas, including those
 * restored from a snapshot, so a reader can resume on another replica with only a revision.
 *
 * ```
 * const cursor = history.from(revision);       // null if the revision is below the floor
 * while (budget > 0 && history.next(cursor)) { // `cursor` holds one change
 * }                                            // can resume in a later turn, even within a revision
 * if (cursor.isLost) { ... }                   // the reader was too slow, and the floor passed it
 * ```
 */
export class History {
  /** The only listener, or null. */
  listener: HistoryListener | null = null;
  /** If false, every change is discarded immediately. */
  isKept = false;
  /** A key was written twice since the last commit. */
  hasRewritten = false;
  /** Retention depends only on these limits and on entry timestamps, so all replicas have the same floor. */
  #limits = DEFAULT_LIMITS;
  #log = new ChangeLog();
  #removed: RemovedNodes;
  #records: RecordSpace;
  #revision = 0;
  #floor = 1;
  /** The numbers of the first change at the floor and of the first uncommitted change. */
  #first = 0;
  #committed = 0;
  /** The oldest revision whose changes are in memory. */
  #oldest = 1;
  #bytes = 0;
  /** Incremented by `takeOver`. */
  #era = 0;
  #pins = new Set<Pin>();
  #pinned = Infinity;

  /** The slots of discarded records are released to `records`. */
  constructor(records: RecordSpace, removed: RemovedNodes) {
    this.#records = records;
    this.#removed = removed;
  }

  /** The revision of the last write, or 0 for a new store. */
  get revision(): number {
    return this.#revision;
  }

  /**
   * The oldest revision whose changes can be read, or `revision + 1` if there are none. The state
   * can be read as of revision `floor - 1` and later.
   */
  get floor(): number {
    return this.#floor;
  }

  get limits(): HistoryLimits {
    return this.#limits;
  }

  /** The size that counts against the `bytes` limit. */
  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Returns a cursor before the first change of `revision`, which may be in the future. Returns null below the floor.
   */
  from(revision: number): ChangeCursor | null {
    return revision < this.#floor
      ? null
      : new ChangeCursor(this.#era, revision, this.#log.search(revision, this.#first));
  }

  /** Advances the cursor. Returns false if there is no next change yet, or if the cursor is lost. */
  next(cursor: ChangeCursor): boolean {
    const log = this.#log;
    if (cursor.era !== this.#era || cursor.number < log.begin) {
      cursor.isLost = true;
      return false;
    }
    while (cursor.number < this.#committed) {
      const { number } = cursor;
      const revision = log.revisionOf(number);
      cursor.number = number + 1;
      if (revision >= cursor.from) {
        cursor.show(log.pageOf(number), slotOf(number));
        cursor.isLastOfRevision =
          number + 1 === this.#committed || log.revisionOf(number + 1) !== revision;
        return true;
      }
    }
    return false;
  }

  /**
   * Takes the contents of `other`, which must not be used afterwards. Notifies the listener and invalidates all pins.
   */
  takeOver(other: History): void {
    this.#limits = other.#limits;
    this.#log = other.#log;
    this.#removed = other.#removed;
    this.#records = other.#records;
    this.#revision = other.#revision;
    this.#floor = other.#floor;
    this.#first = other.#first;
    this.#committed = other.#committed;
    this.#oldest = other.#oldest;
    this.#bytes = other.#bytes;
    this.#pins = other.#pins;
    this.#pinned = other.#pinned;
    this.#era++;
    this.listener?.replaced();
  }

  /** Loads the change with this number into the cursor. The change must be in memory. */
  show(cursor: ChangeCursor, number: number): void {
    cursor.show(this.#log.pageOf(number), slotOf(number));
  }

  /**
   * Records that the record of `node` replaced buf[start, end), which the history now owns. A
   * deleted node has no record. `end` is 0 if the key did not exist.
   */
  add(node: Node, timestampMs: number, buf: Buffer, start: number, end: number): void {
    const log = this.#log;
    const number = log.end;
    const page = log.push();
    const revision = this.#revision + 1;
    let previous = NO_CHANGE;
    if (end === 0) {
      previous = this.#revive(node);
    } else {
      const modRevision = readModRevision(buf, start);
      if (modRevision >= this.#oldest) {
        previous = node.lastChange;
        this.hasRewritten ||= modRevision === revision;
      }
    }
    page.set(slotOf(number), node, revision, timestampMs, buf, start, end, previous);
    node.lastChange = number & LINK_MASK;
    this.#bytes += CHANGE_BYTES + end - start;
    if (node.recordEnd === 0) {
      this.#removed.add(node);
      this.#bytes += REMOVED_KEY_BYTES + node.key.length;
    }
  }

  /** Commits any pending changes as one revision, and discards changes that exceed the limits. */
  commit(timestampMs: number): void {
    const { end } = this.#log;
    if (end === this.#committed) {
      return;
    }
    this.#committed = end;
    this.#revision++;
    this.#forget(timestampMs);
  }

  /** Sets the retention limits. */
  keep(limits: HistoryLimits, timestampMs: number): void {
    this.#limits = limits;
    this.#forget(timestampMs);
  }

  /**
   * Undoes all uncommitted changes, newest first. `undo` restores a node's record buf[start, end),
   * or removes the node if `end` is 0.
   */
  rollBack(undo: (node: Node, buf: Buffer, start: number, end: number) => void): void {
    const log = this.#log;
    while (log.end > this.#committed) {
      const page = log.pageOf(log.end - 1);
      const slot = slotOf(log.end - 1);
      const node = page.nodeOf(slot);
      const previous = page.previousOf(slot);
      this.#bytes -= bytesOf(page, slot);
      if (page.afterEnd(slot) === 0) {
        this.#removed.remove(node);
      }
      node.lastChange = previous;
      undo(node, page.beforeBuf(slot), page.beforeStart(slot), page.beforeEnd(slot));
      if (page.beforeEnd(slot) === 0 && previous !== NO_CHANGE) {
        const removal = this.#numberOf(previous);
        this.#removed.add(log.pageOf(removal).nodeOf(slotOf(removal)));
      }
      log.dropLast();
    }
    this.hasRewritten = false;
  }

  /** Moves the floor up to `revision`, but not beyond the next write. */
  forgetBelow(revision: number): void {
    while (this.#first < this.#committed && this.#floor < revision) {
      this.#passFloor();
    }
  }

  /**
   * Returns the key's node as of `revision`, which must be at least `floor - 1`. `node` is the
   * key's current or last node, and was changed after `revision` or removed.
   */
  versionAt(node: Node, revision: number): Node | null {
    const log = this.#log;
    let number = node.lastChange === NO_CHANGE ? -1 : this.#numberOf(node.lastChange);
    if (number < log.begin || log.revisionOf(number) <= revision) {
      return null;
    }
    for (;;) {
      const page = log.pageOf(number);
      const slot = slotOf(number);
      const previous = page.previousOf(slot);
      const earlier = previous === NO_CHANGE ? -1 : this.#numberOf(previous);
      if (earlier < log.begin || log.revisionOf(earlier) <= revision) {
        const end = page.beforeEnd(slot);
        return end === 0
          ? null
          : oldVersion(page.nodeOf(slot), page.beforeBuf(slot), page.beforeStart(slot), end);
      }
      number = earlier;
    }
  }

  /**
   * Keeps the state at the current revision readable until `unpin`. With `isWhole`, also retains
   * the whole current history.
   */
  pin(isWhole: boolean): Pin {
    const end = this.#committed;
    const pin: Pin = { begin: isWhole ? this.#first : end, end };
    this.#pins.add(pin);
    this.#pinned = Math.min(this.#pinned, pin.begin);
    return pin;
  }

  unpin(pin: Pin): void {
    if (!this.#pins.delete(pin)) {
      return;
    }
    this.#pinned = Math.min(Infinity, ...[...this.#pins].map(({ begin }) => begin));
    const log = this.#log;
    const end = Math.min(this.#first, this.#pinned);
    if (log.begin < end) {
      while (log.begin < end) {
        this.#release(log.pageOf(log.begin), slotOf(log.begin));
      }
      this.#oldest = end < log.end ? log.revisionOf(end) : this.#revision + 1;
    }
  }

  /** Starts an empty history after this revision. */
  startAt(revision: number): void {
    this.#revision = revision;
    this.#floor = revision + 1;
    this.#oldest = revision + 1;
  }

  /** Allocates the changes from `floor` to the current revision. The caller must fill them immediately. */
  restore(floor: number, count: number): ChangeLog {
    this.#log.reserve(count);
    this.#committed = count;
    this.#floor = floor;
    this.#oldest = floor;
    return this.#log;
  }

  /** Computes the size after a restore. */
  count(): void {
    for (let number = this.#first; number < this.#committed; number++) {
      this.#bytes += bytesOf(this.#log.pageOf(number), slotOf(number));
    }
  }

  #forget(timestampMs: number): void {
    while (this.#first < this.#committed && (!this.isKept || this.#isOver(timestampMs))) {
      this.#passFloor();
    }
  }

  #isOver(nowMs: number): boolean {
    const { revisions, ageMs, bytes } = this.#limits;
    if (this.#bytes > bytes) {
      return true;
    }
    const isCountReached = this.#revision - this.#floor >= revisions;
    return (
      isCountReached &&
      this.#log.pageOf(this.#first).timestampOf(slotOf(this.#first)) < nowMs - ageMs
    );
  }

  /** Discards the revision at the floor. */
  #passFloor(): void {
    const log = this.#log;
    const revision = this.#floor;
    do {
      const page = log.pageOf(this.#first);
      const slot = slotOf(this.#first);
      this.#bytes -= bytesOf(page, slot);
      if (this.#first < this.#pinned) {
        this.#release(page, slot);
      }
      this.#first++;
    } while (this.#first < this.#committed && log.revisionOf(this.#first) === revision);
    this.#floor = revision + 1;
    if (log.begin === this.#first) {
      this.#oldest = revision + 1;
    }
  }

  /** Frees the oldest change. */
  #release(page: ChangePage, slot: number): void {
    const start = page.beforeStart(slot);
    const end = page.beforeEnd(slot);
    if (end > 0) {
      this.#records.release(page.beforeBuf(slot), start, end);
    }
    if (page.afterEnd(slot) === 0) {
      const node = page.nodeOf(slot);
      if (this.#removed.find(node.key) === node) {
        this.#removed.remove(node);
      }
    }
    page.clear(slot);
    this.#log.dropFirst();
  }

  /** Returns the last change of a recreated key, if that change is still in memory. */
  #revive(node: Node): number {
    const removed = this.#removed.find(node.key);
    if (removed === null) {
      return NO_CHANGE;
    }
    this.#removed.remove(removed);
    this.hasRewritten ||= this.#numberOf(removed.lastChange) >= this.#committed;
    return removed.lastChange;
  }

  /** Converts a link to a change number. */
  #numberOf(link: number): number {
    const { end } = this.#log;
    return end - (((end & LINK_MASK) - link) & LINK_MASK);
  }
}

/** Returns the size charged for a change. It is the same on all replicas, regardless of actual memory use. */
function bytesOf(page: ChangePage, slot: number): number {
  const bytes = CHANGE_BYTES + page.beforeEnd(slot) - page.beforeStart(slot);
  return page.afterEnd(slot) === 0
    ? bytes + REMOVED_KEY_BYTES + page.nodeOf(slot).key.length
    : bytes;
}
