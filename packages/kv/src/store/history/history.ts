// Hot path: per write. Bench: bench/store.bench.ts. No closures.
//
// A put never overwrites a record. The history refers to the old and the new one, and releases the old one with the change.
// A past state is the current state with later changes looked up per key (tree-at.ts), and a snapshot is such a read.
// Deleted keys are in separate lists, so a list of the current state never skips them.
//
// Costs:
// - The history is held in memory on every replica. A history that exceeds memory would have to be read from the log on disk
//   instead.
// - Puts spread over the whole history instead of reusing memory in the CPU cache. A put therefore takes more CPU time than
//   an overwrite, most of all with few keys.
//
// Rejected alternatives:
// - Overwriting without a history is fastest, but supports none of these features.
// - Copying the old record to a log before overwriting it costs about the same with few keys, and more with many.
// - Storing changes as objects instead of typed arrays costs more in garbage collection than the writes themselves.
import { Lane } from "@dt/rpc/internal";
import type { ByteKey } from "../byte-key.ts";
import { ChangeCursor } from "./change-cursor.ts";
import { ChangeLog, slotOf } from "./change-log.ts";
import { NO_CHANGE, oldVersion, type Node } from "../node.ts";
import type { ChangePage } from "./change-page.ts";
import type { DeleteList, DroppedDeletes } from "./dropped-deletes.ts";
import { CHANGE_BYTES, DEFAULT_LIMITS, type HistoryLimits } from "./history-limits.ts";
import type { RecordSpace } from "../record-space.ts";
import { readModRevision } from "../record.ts";
import type { RemovedNodes } from "./removed-nodes.ts";
import { keyWork, NODE_WORK, SLICE_WORK, UPDATE_WORK, type Job, type Meter } from "../work.ts";

/** The overhead charged for a deleted key that only the history retains. */
const REMOVED_KEY_BYTES = 128;

/** Change numbers in links wrap around at this mask, so that they stay small integers in V8. */
const LINK_MASK = 0x3fff_ffff;

/** The work that a write spends on freeing discarded changes. The rest is freed in later turns. */
const INLINE_FREE_WORK = 2048;
/** The most changes before the floor that are searched for deletes in one turn. */
const MAX_UNFREED_SCAN = 100_000;
const freeing = new Lane("long");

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
 * restored from a snapshot, so a reader can resume on another replica with only a revision. A replica that is short of
 * memory has a higher floor than the others; see `trim`.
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
  /** Called after a batch of entries, and when memory was freed. */
  onResized: () => void = () => {};
  /** Called after changes were freed or unpinned. It must only schedule work. */
  onFreed: () => void = () => {};
  /** The size of all records ever written. Deletes do not count, because they only move memory into the history. */
  writtenBytes = 0;
  /** The revision of the last explicit compaction. */
  compactedBelow = 0;
  /** If false, every change is discarded immediately. */
  isKept = false;
  /** A key was written twice since the last commit. */
  hasRewritten = false;
  #limits = DEFAULT_LIMITS;
  #log = new ChangeLog();
  #removed: RemovedNodes;
  #records: RecordSpace;
  #dropped: DroppedDeletes | null;
  #revision = 0;
  #floor = 1;
  /** The numbers of the first change at the floor and of the first uncommitted change. */
  #first = 0;
  #committed = 0;
  /** The oldest revision whose changes are in memory. */
  #oldest = 1;
  /** The number of the first readable change. Earlier ones wait to be freed. It starts a revision. */
  #begin = 0;
  /** Earlier revisions were discarded by age or by compaction, not for their size. */
  #expiredBelow = 0;
  /** The total size of the changes before `#first`, and of all changes. */
  #firstOffset = 0;
  #endOffset = 0;
  #isFreeing = false;
  /** Incremented by `takeOver` and `jumpTo`. */
  #era = 0;
  #pins = new Set<Pin>();
  /** The first change that the listener retains, and the first that anything retains. */
  #retained = Infinity;
  #pinned = Infinity;

  /** The slots of discarded records are released to `records`, and discarded deletes are noted in `dropped`. */
  constructor(records: RecordSpace, removed: RemovedNodes, dropped: DroppedDeletes | null = null) {
    this.#dropped = dropped;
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
    return this.#endOffset - this.#firstOffset;
  }

  /** The number of uncommitted changes. */
  get pendingCount(): number {
    return this.#log.end - this.#committed;
  }

  /** Like `bytes`, but includes the changes before the floor that are still in memory. */
  get heldBytes(): number {
    return this.#endOffset - this.#offsetOf(this.#log.begin);
  }

  /** No change in memory refers to a current record of an earlier revision. 0 while a pinned reader may hold any record. */
  get movableBelow(): number {
    return this.#pins.size > 0 ? 0 : this.#oldest;
  }

  /** The oldest revision at which a new watch can start. It is below the floor while large changes are retained. */
  get watchFloor(): number {
    return Math.max(this.#expiredBelow, this.#revisionAt(this.#begin));
  }

  /**
   * Returns a cursor before the first change of `revision`, which may be in the future. Returns null below the floor.
   */
  from(revision: number): ChangeCursor | null {
    return revision < this.#floor ? null : this.resume(revision);
  }

  /** Like `from`, but also accepts a revision below the floor if it is retained. */
  resume(revision: number): ChangeCursor | null {
    return revision < this.#revisionAt(this.#begin)
      ? null
      : new ChangeCursor(this.#era, revision, this.#search(revision));
  }

  /** Whether the key, or a key with this prefix, may have been deleted from `revision` up to the floor. */
  mayHaveDeleted(key: ByteKey, isPrefix: boolean, revision: number): boolean {
    const isHit = ([deleted, at]: [ByteKey, number]): boolean =>
      at >= revision && (isPrefix ? deleted.startsWith(key) : deleted === key);
    return (
      (this.#unfreedDeletes()?.some(isHit) ?? true) ||
      (this.#dropped?.mayHave(key, isPrefix, revision) ?? true)
    );
  }

  /** The known deletes before the floor, for a snapshot. Null if none are known. The list starts after any revision that a client has compacted. */
  droppedDeletes(): DeleteList | null {
    const freed = this.#dropped?.list();
    const unfreed = freed && this.#unfreedDeletes();
    if (!unfreed) {
      return null;
    }
    const completeFrom = Math.max(freed.completeFrom, this.compactedBelow);
    const deletes = [...freed.deletes, ...unfreed].filter(([, at]) => at >= completeFrom);
    return completeFrom < this.floor ? { completeFrom, deletes } : null;
  }

  /** Call it at the end of a restore. */
  restoreDropped({ completeFrom, deletes }: DeleteList): void {
    this.#dropped?.startAt(completeFrom);
    deletes.forEach(([key, revision]) => this.#dropped?.add(key, revision));
  }

  /** The deletes before the floor that are still in memory. Null if the scan would take too long for one turn. */
  #unfreedDeletes(): [ByteKey, number][] | null {
    const log = this.#log;
    if (this.#first - log.begin > MAX_UNFREED_SCAN) {
      return null;
    }
    const deletes: [ByteKey, number][] = [];
    for (let number = log.begin; number < this.#first; number++) {
      const page = log.pageOf(number);
      const slot = slotOf(number);
      if (page.afterEnd(slot) === 0) {
        deletes.push([page.nodeOf(slot).key, page.revisionOf(slot)]);
      }
    }
    return deletes;
  }

  /** Keeps the changes from `revision` on readable for the listener, even below the floor. Infinity releases them. */
  retain(revision: number): void {
    this.#retained = revision === Infinity ? Infinity : this.#search(revision);
    this.#repin();
  }

  /** Advances the cursor. Returns false if there is no next change yet, or if the cursor is lost. */
  next(cursor: ChangeCursor): boolean {
    const log = this.#log;
    if (cursor.era !== this.#era || cursor.number < this.#begin) {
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
    this.#dropped = other.#dropped;
    this.#revision = other.#revision;
    this.#floor = other.#floor;
    this.#first = other.#first;
    this.#committed = other.#committed;
    this.#oldest = other.#oldest;
    this.#begin = other.#begin;
    this.#expiredBelow = 0;
    this.compactedBelow = 0;
    // The replaced tree may have been in the middle of a transaction.
    this.hasRewritten = false;
    this.#firstOffset = other.#firstOffset;
    this.#endOffset = other.#endOffset;
    this.#retained = Infinity;
    this.#pins = other.#pins;
    this.#pinned = other.#pinned;
    this.#era++;
    this.listener?.replaced();
    this.onResized();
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
    page.setOffset(slotOf(number), this.#endOffset);
    this.#endOffset += CHANGE_BYTES + end - start;
    if (node.recordEnd === 0) {
      this.#removed.add(node);
      this.#endOffset += REMOVED_KEY_BYTES + node.key.length;
    } else {
      this.writtenBytes += CHANGE_BYTES + node.recordEnd - node.recordStart;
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
  *rollBack(
    undo: (node: Node, buf: Buffer, start: number, end: number) => void,
    meter: Meter,
  ): Job<void> {
    const log = this.#log;
    while (log.end > this.#committed) {
      const page = log.pageOf(log.end - 1);
      const slot = slotOf(log.end - 1);
      const node = page.nodeOf(slot);
      const previous = page.previousOf(slot);
      this.#endOffset = page.offsetOf(slot);
      if (page.afterEnd(slot) === 0) {
        this.#removed.remove(node);
      }
      node.lastChange = previous;
      undo(node, page.beforeBuf(slot), page.beforeStart(slot), page.beforeEnd(slot));
      if (page.beforeEnd(slot) === 0 && previous !== NO_CHANGE) {
        const removal = this.#numberOf(previous);
        // The earlier removal may have been freed between two slices of this write.
        if (removal >= log.begin) {
          this.#removed.add(log.pageOf(removal).nodeOf(slotOf(removal)));
        }
      }
      log.dropLast();
      if (meter.spend(NODE_WORK + keyWork(node.key))) {
        yield;
      }
    }
    this.hasRewritten = false;
  }

  /** Moves the floor up to `revision`, but not beyond the next write. */
  forgetBelow(revision: number): void {
    const floor = Math.min(revision, this.#revision + 1);
    if (floor > this.#floor) {
      this.#moveFloor(floor, this.#search(floor));
      this.#free(INLINE_FREE_WORK);
    }
    this.#expiredBelow = Math.max(this.#expiredBelow, floor);
    this.compactedBelow = Math.max(this.compactedBelow, floor);
    this.listener?.changed();
  }

  /** Discards the oldest revisions until at most `maxBytes` are left. It affects only this replica. */
  trim(maxBytes: number): void {
    while (this.#first < this.#committed && this.bytes > maxBytes) {
      this.#passFloor();
    }
    this.#free(0);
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
   * Keeps the changes after `revision`, and therefore the state at it, readable until `unpin`. `revision` must be at
   * least `floor - 1`.
   */
  pin(revision: number): Pin {
    const pin: Pin = { begin: this.#search(revision + 1), end: this.#committed };
    this.#pins.add(pin);
    this.#pinned = Math.min(this.#pinned, pin.begin);
    return pin;
  }

  unpin(pin: Pin): void {
    if (this.#pins.delete(pin)) {
      this.#repin();
      this.onFreed();
    }
  }

  /** Starts an empty history after this revision. */
  startAt(revision: number): void {
    this.#revision = revision;
    this.#floor = revision + 1;
    this.#oldest = revision + 1;
    this.#dropped?.startAt(revision + 1);
  }

  /** Continues at a later revision, and discards all changes. Pins stay valid, but all cursors are lost. */
  jumpTo(revision: number): void {
    this.#revision = revision;
    this.#era++;
    this.retain(Infinity);
    this.forgetBelow(revision + 1);
    this.listener?.replaced();
  }

  /** Allocates the changes from `floor` to the current revision. The caller must fill them immediately. */
  restore(floor: number, count: number): ChangeLog {
    this.#log.reserve(count);
    this.#committed = count;
    this.#floor = floor;
    this.#oldest = floor;
    this.#dropped?.startAt(floor);
    return this.#log;
  }

  /** Computes the size after a restore. */
  count(): void {
    for (let number = this.#first; number < this.#committed; number++) {
      const page = this.#log.pageOf(number);
      page.setOffset(slotOf(number), this.#endOffset);
      this.#endOffset += bytesOf(page, slotOf(number));
    }
  }

  #repin(): void {
    this.#pinned = this.#retained;
    for (const { begin } of this.#pins) {
      this.#pinned = Math.min(this.#pinned, begin);
    }
    if (this.#begin < this.#first) {
      this.#free(INLINE_FREE_WORK);
      this.onResized();
    }
  }

  #forget(timestampMs: number): void {
    while (this.#first < this.#committed) {
      if (!this.isKept || this.#isExpired(timestampMs)) {
        this.#expiredBelow = this.#floor + 1;
      } else if (this.bytes <= this.#limits.bytes) {
        break;
      }
      this.#passFloor();
    }
    if (this.#log.begin < this.#first) {
      this.#free(this.#isFreeing ? NODE_WORK : INLINE_FREE_WORK);
    }
  }

  #isExpired(nowMs: number): boolean {
    const { revisions, ageMs } = this.#limits;
    const isCountReached = this.#revision - this.#floor >= revisions;
    return (
      isCountReached &&
      this.#log.pageOf(this.#first).timestampOf(slotOf(this.#first)) < nowMs - ageMs
    );
  }

  /** Discards the revision at the floor. */
  #passFloor(): void {
    const floor = this.#floor + 1;
    const next = this.#first + 1;
    const isSingle = next === this.#committed || this.#log.revisionOf(next) === floor;
    this.#moveFloor(floor, isSingle ? next : this.#search(floor));
  }

  #moveFloor(floor: number, first: number): void {
    this.#floor = floor;
    this.#first = first;
    this.#firstOffset = this.#offsetOf(first);
  }

  /** Frees the changes that nothing retains. Any that exceed `work` are freed in later turns. */
  #free(work: number): void {
    const log = this.#log;
    this.#begin = Math.max(this.#begin, Math.min(this.#first, this.#pinned));
    for (let left = work; left > 0 && log.begin < this.#begin;) {
      const page = log.pageOf(log.begin);
      const slot = slotOf(log.begin);
      left -= page.afterEnd(slot) === 0 ? NODE_WORK + keyWork(page.nodeOf(slot).key) : UPDATE_WORK;
      this.#release(page, slot);
    }
    this.#oldest = this.#revisionAt(log.begin);
    if (log.begin < this.#begin && !this.#isFreeing) {
      this.#isFreeing = true;
      freeing.defer(() => {
        this.#isFreeing = false;
        this.#free(SLICE_WORK);
        this.onResized();
      });
    } else if (log.begin >= this.#begin) {
      this.onFreed();
    }
  }

  /** Returns the number of the first readable change at or after `revision`, or of the first uncommitted one. */
  #search(revision: number): number {
    return revision > this.#revision ? this.#committed : this.#log.search(revision, this.#begin);
  }

  #revisionAt(number: number): number {
    return number < this.#committed ? this.#log.revisionOf(number) : this.#revision + 1;
  }

  #offsetOf(number: number): number {
    const log = this.#log;
    return number < log.end ? log.pageOf(number).offsetOf(slotOf(number)) : this.#endOffset;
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
      this.#dropped?.add(node.key, page.revisionOf(slot));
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
