// Hot path: per write. Bench: bench/store.bench.ts. No closures.
import { ChangeCursor } from "./change-cursor.ts";
import { ChangeLog, slotOf } from "./change-log.ts";
import { NO_CHANGE, oldVersion, type Node } from "../node.ts";
import type { ChangePage } from "./change-page.ts";
import { CHANGE_BYTES, DEFAULT_LIMITS, type HistoryLimits } from "./history-limits.ts";
import type { RecordSpace } from "../record-space.ts";
import { readModRevision } from "../record.ts";
import type { RemovedNodes } from "./removed-nodes.ts";

/** What a key counts that lives on in the history alone. */
const REMOVED_KEY_BYTES = 128;

/** In the links between changes the numbers begin again here, so that they stay small integers. */
const LINK_MASK = 0x3fff_ffff;

export type { ChangeCursor } from "./change-cursor.ts";

/** Is told that the history is worth a look. It is called while entries are applied: defer the work. */
export interface HistoryListener {
  /** Somebody waits for the next revision. */
  readonly isUrgent: boolean;
  /** Once after a batch of entries: revisions have come, or the floor has moved. */
  changed(): void;
  /** A snapshot took the place of everything. Every cursor is lost: go on with the revision after the last one seen. */
  replaced(): void;
}

/** Keeps changes in memory, those from the number `begin` on. Those before `end` were there when it was made. */
export interface Pin {
  readonly begin: number;
  readonly end: number;
}

/**
 * The changes of a store, back to `floor`. They are the same on all replicas, also on those that began with a snapshot, so
 * a reader can go on at another replica by the revision alone.
 *
 * ```
 * const cursor = history.from(revision);       // null: below the floor
 * while (budget > 0 && history.next(cursor)) { // the fields of `cursor` tell of one change
 * }                                            // go on with it in a later turn, in the middle of a revision, too
 * if (cursor.isLost) { ... }                   // too slow: the floor has passed it
 * ```
 */
export class History {
  /** One at a time; null when nobody listens. */
  listener: HistoryListener | null = null;
  /** False: the floor follows every write at once. */
  isKept = false;
  /** A key was written twice since the last commit. */
  hasRewritten = false;
  /** Replicas forget by these and by the stamps of entries alone, so that all have the same floor. */
  #limits = DEFAULT_LIMITS;
  #log = new ChangeLog();
  #removed: RemovedNodes;
  #records: RecordSpace;
  #revision = 0;
  #floor = 1;
  /** Number of the first change of the floor's revision, and of the first one that is not committed. */
  #first = 0;
  #committed = 0;
  /** The oldest revision whose changes are in memory. */
  #oldest = 1;
  #bytes = 0;
  /** Counts `takeOver`. */
  #era = 0;
  #pins = new Set<Pin>();
  #pinned = Infinity;

  /** `records` gets back the places of records that are forgotten. */
  constructor(records: RecordSpace, removed: RemovedNodes) {
    this.#records = records;
    this.#removed = removed;
  }

  /** Of the last write; 0 for a new store. */
  get revision(): number {
    return this.#revision;
  }

  /**
   * The oldest revision whose changes can be read; `revision + 1` when there are none. The state can be read as it was after
   * revision `floor - 1` and every later one.
   */
  get floor(): number {
    return this.#floor;
  }

  get limits(): HistoryLimits {
    return this.#limits;
  }

  /** As its limits count them. */
  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Stands before the first change of `revision`, which may be one that is still to come. Null when it is below the floor.
   */
  from(revision: number): ChangeCursor | null {
    return revision < this.#floor
      ? null
      : new ChangeCursor(this.#era, revision, this.#log.search(revision, this.#first));
  }

  /** Moves to the next change; false when there is none yet, or when the cursor is lost. */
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

  /** Becomes what `other` is, which must not be used any more; whoever listens hears of it. Pins hold nothing any more. */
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

  /** Shows the change with this number, which is in memory. */
  show(cursor: ChangeCursor, number: number): void {
    cursor.show(this.#log.pageOf(number), slotOf(number));
  }

  /**
   * Notes that `node` has its new record, or none, in place of buf[start, end), which belongs to the history from now on.
   * `end` is 0 for a key that was not there.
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

  /** Makes one revision of all changes since the last commit, if there are any, and forgets what is over the limits. */
  commit(timestampMs: number): void {
    const { end } = this.#log;
    if (end === this.#committed) {
      return;
    }
    this.#committed = end;
    this.#revision++;
    this.#forget(timestampMs);
  }

  /** From now on so much is kept. */
  keep(limits: HistoryLimits, timestampMs: number): void {
    this.#limits = limits;
    this.#forget(timestampMs);
  }

  /**
   * Takes back all changes since the last commit, the last one first. `undo` gives a node its record buf[start, end) back, or
   * takes it away when `end` is 0.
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
   * What the key of `node` held after `revision`, which is not below `floor - 1`. `node` is the one that has the key, or had it
   * last, and was changed after `revision` or removed.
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

  /** From now on the state after the present revision can be read until `unpin`; with `isWhole` all that is above the floor. */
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

  /** The last write had this revision, and nothing is known of it. */
  startAt(revision: number): void {
    this.#revision = revision;
    this.#floor = revision + 1;
    this.#oldest = revision + 1;
  }

  /** Makes room for the changes from `floor` to the present revision; whoever asks for it fills it at once. */
  restore(floor: number, count: number): ChangeLog {
    this.#log.reserve(count);
    this.#committed = count;
    this.#floor = floor;
    this.#oldest = floor;
    return this.#log;
  }

  /** All changes are there again. */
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

  /** Forgets the revision of the floor. */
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

  /** Gives back the memory of the oldest change. */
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

  /** The last change of a key that is there again, if it is in memory. */
  #revive(node: Node): number {
    const removed = this.#removed.find(node.key);
    if (removed === null) {
      return NO_CHANGE;
    }
    this.#removed.remove(removed);
    this.hasRewritten ||= this.#numberOf(removed.lastChange) >= this.#committed;
    return removed.lastChange;
  }

  /** The number that a link stands for. */
  #numberOf(link: number): number {
    const { end } = this.#log;
    return end - (((end & LINK_MASK) - link) & LINK_MASK);
  }
}

/** The same on all replicas, whatever the memory is that they use. */
function bytesOf(page: ChangePage, slot: number): number {
  const bytes = CHANGE_BYTES + page.beforeEnd(slot) - page.beforeStart(slot);
  return page.afterEnd(slot) === 0
    ? bytes + REMOVED_KEY_BYTES + page.nodeOf(slot).key.length
    : bytes;
}
