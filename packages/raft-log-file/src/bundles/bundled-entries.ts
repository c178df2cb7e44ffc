import type { EntryBatch } from "@dt/raft";
import {
  RECORD_ALIGNMENT,
  RECORD_HEADER_BYTES,
  recordHeaderCrc,
  recordLength,
  recordTerm,
  scanRecords,
  storedBytes,
} from "@dt/raft/internal";
import type { LostEnd } from "../journal/damage-mark.ts";

const ITEM_HEAD_BYTES = 28;
const RECORD_INDEX_AT = 20;
/** Items start at multiples of this offset in a file. */
const ITEM_ALIGNMENT = 4;

/** Consecutive entries of one group and one term. */
export interface BundledRun {
  /** Its `bytes` are empty if `isReadable` is false. */
  readonly batch: EntryBatch;
  /** False for an entry with an intact header and a corrupt payload. */
  readonly isReadable: boolean;
  readonly incarnation: number;
  /** The run was synced and its group id is reliable. Any other run counts only where its chain continues the log. */
  readonly isVerified: boolean;
}

interface Item {
  readonly groupId: number;
  readonly end: number;
  readonly runs: readonly Omit<BundledRun, "isVerified">[];
  /** A record header is corrupt, so the last index of the item is unknown. */
  readonly isCut: boolean;
}

/** The entries of bundles by group, and the groups that corruption may affect. Add the bundles oldest first. */
export class BundledEntries {
  readonly runs = new Map<number, BundledRun[]>();
  /** Some bytes could not be read. */
  hasUnreadable = false;
  readonly #groupIds: ReadonlySet<number>;
  /** The latest corruption with an unknown owner. */
  #sharedLoss: LostEnd | null = null;
  /** What is known about single groups since then. Null: a later entry shows whether the group lost anything. */
  readonly #losses = new Map<number, LostEnd | null>();

  /** `groupIds` are all groups that can own an item. */
  constructor(groupIds: ReadonlySet<number>) {
    this.#groupIds = groupIds;
  }

  /** Returns the corrupt range that may have held entries after the group's last run, or null. */
  lostEndOf(groupId: number): LostEnd | null {
    const own = this.#losses.get(groupId);
    return own === undefined ? this.#sharedLoss : own;
  }

  /** Adds the bundle in `[start, end)` of a file. `isIntact` is the result of its checksum. */
  addBundle(file: string, bytes: Buffer, start: number, end: number, isIntact: boolean): void {
    const items: Item[] = [];
    for (let item = itemAt(bytes, start, end); item !== null; item = itemAt(bytes, item.end, end)) {
      items.push(item);
    }
    // An item header has no checksum. It is trusted if corrupt records explain the bundle's wrong checksum.
    const isExplained =
      items.some(isDamaged) && items.every(({ groupId }) => this.#groupIds.has(groupId));
    const position = { file, offset: start };
    if ((items.at(-1)?.end ?? start) !== end || !(isIntact || isExplained)) {
      this.salvage(bytes, start, end);
      this.addLoss(position);
      return;
    }
    this.hasUnreadable ||= !isIntact;
    for (const item of items) {
      this.#add(item, true);
      this.#losses.set(item.groupId, item.isCut ? position : null);
    }
  }

  /** Adds the intact items that start anywhere in `[start, end)`, a range without reliable structure. */
  salvage(bytes: Buffer, start: number, end: number): void {
    this.hasUnreadable = true;
    for (let at = start; at < end;) {
      const item = itemAt(bytes, at, bytes.length);
      if (item === null || isDamaged(item)) {
        at += ITEM_ALIGNMENT;
      } else {
        this.#add(item, false);
        at = item.end;
      }
    }
  }

  /** Records that entries of any group may be missing at this point. */
  addLoss(position: LostEnd): void {
    this.hasUnreadable = true;
    this.#sharedLoss = position;
    this.#losses.clear();
  }

  #add({ groupId, runs }: Item, isVerified: boolean): void {
    const ofGroup = this.runs.get(groupId) ?? [];
    ofGroup.push(...runs.map((run) => ({ ...run, isVerified })));
    this.runs.set(groupId, ofGroup);
  }
}

function isDamaged({ runs, isCut }: Item): boolean {
  return isCut || runs.some(({ isReadable }) => !isReadable);
}

/** Returns null unless the length in the item's header is valid and ends by `limit`. */
function itemAt(bytes: Buffer, at: number, limit: number): Item | null {
  const start = at + ITEM_HEAD_BYTES;
  const length = start <= limit ? bytes.readUInt32BE(at + 4) : 0;
  const end = start + length;
  if (length < RECORD_HEADER_BYTES || length % RECORD_ALIGNMENT !== 0 || end > limit) {
    return null;
  }
  const groupId = bytes.readUInt32BE(at);
  // Corrupt fields may be outside the range that the usual readers accept.
  const incarnation = Number(bytes.readBigUInt64BE(at + 12));
  const runs: Omit<BundledRun, "isVerified">[] = [];
  let index = Number(bytes.readBigUInt64BE(start + RECORD_INDEX_AT)) - 1;
  let chain = bytes.readUInt32BE(at + 8);
  for (let from = start; ;) {
    const { batches, fault } = scanRecords(bytes, from, end, index, 0, chain);
    runs.push(...batches.map((batch) => ({ batch, isReadable: true, incarnation })));
    if (fault?.reason !== "payload") {
      return { groupId, end, runs, isCut: fault !== null };
    }
    const prevChain = batches.at(-1)?.chain ?? chain;
    index = fault.index;
    chain = recordHeaderCrc(bytes, fault.at);
    const bounds = { firstIndex: index, lastIndex: index, term: recordTerm(bytes, fault.at) };
    const batch = { ...bounds, prevChain, chain, bytes: Buffer.alloc(0) };
    runs.push({ batch, isReadable: false, incarnation });
    from = fault.at + storedBytes(recordLength(bytes, fault.at));
  }
}
