// Hot path: per applied entry. No closures, no promises, no views.
import { readUint64 } from "@dt/codec";
import type { BatchBounds, EntryBatch } from "../../entry/entry-batch.ts";
import { SESSION_PREFIX_BYTES } from "../../entry/session-prefix.ts";
import { type LevelPayload, readLevel } from "../../entry/level-payload.ts";
import { EntryType, RECORD_HEADER_BYTES, storedBytes } from "../../entry/record.ts";

/** Decides about SESSION entries. */
export interface SessionGate {
  admits(buf: Buffer, start: number, end: number, index: number, timestampMs: number): boolean;
  /** Is told the timestamp of every entry of a group that works at a level. */
  readonly clock: { passTo(timestampMs: number): void };
}

/** Judges kinds of entries; throws for one that must not be passed over. */
export interface KindChecker {
  /** A LEVEL entry. */
  onLevel(payload: LevelPayload, index: number, timestampMs: number): void;
  /** Asked once for each run of entries with the same bizType, at level 1 and above. */
  onKind(bizType: number, level: number, index: number): void;
  onUnknownType(type: number, index: number): never;
}

/**
 * Walks the normal entries of one batch; those of the group itself, such as configurations, are stepped over. The
 * fields describe the entry that `next` stopped at. `[start, end)` of `buf` is its payload, valid until the cursor is
 * moved to another batch.
 */
export class EntryCursor {
  index = 0;
  term = 0;
  timestampMs = 0;
  bizType = 0;
  /** What replicas do alike at this entry: 0 until every member knows level 1, and so on; never falls. */
  level = 0;
  buf: Buffer = Buffer.alloc(0);
  start = 0;
  end = 0;
  /** Normal entries stopped at so far. */
  count = 0;
  #at = 0;
  /** Of the records in `buf`. */
  #limit = 0;
  #indexAt = 0;
  #first = 0;
  #isDense = true;
  /** Looks at SESSION entries first; null = they are stepped over. */
  readonly #gate: SessionGate | null;
  /** SESSION entries of this batch that were met. */
  sessionCount = 0;
  /** After an admitted SESSION entry: its result is settled before the next entry is looked at. */
  #isHeld = false;
  readonly #kindChecker: KindChecker | null;
  /** The bizType that was judged last; -1 = none at this level. */
  #judged = -1;
  readonly #clock: SessionGate["clock"] | null;

  constructor(gate: SessionGate | null = null, kindChecker: KindChecker | null = null) {
    this.#gate = gate;
    this.#clock = gate?.clock ?? null;
    this.#kindChecker = kindChecker;
  }

  /** The state machine stands at an entry of this level. */
  startAt(level: number): void {
    this.level = level;
    this.#judged = -1;
  }

  reset(batch: EntryBatch): void {
    this.resetTo(batch.bytes, 0, batch.bytes.length, batch);
  }

  /** As `reset`, for the records in `[start, end)` of `buf`. */
  resetTo(buf: Buffer, start: number, end: number, { firstIndex, term }: BatchBounds): void {
    this.buf = buf;
    this.term = term;
    this.index = firstIndex - 1;
    this.count = 0;
    this.#at = start;
    this.#limit = end;
    this.#indexAt = firstIndex;
    this.#first = 0;
    this.#isDense = true;
    this.sessionCount = 0;
    this.#isHeld = false;
  }

  /** The entry stopped at last is a SESSION entry, and `next` gives no more until `resume`. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Goes on behind a SESSION entry; true when the batch is not at its end. */
  resume(): boolean {
    this.#isHeld = false;
    return this.#at < this.#limit;
  }

  /** Moves to the next normal entry; false when there is none. */
  next(): boolean {
    const { buf } = this;
    let at = this.#at;
    if (this.#isHeld) {
      return false;
    }
    while (at < this.#limit) {
      const length = buf.readUInt32BE(at);
      const type = buf[at + 8];
      const index = this.#indexAt++;
      const here = at;
      at += storedBytes(length);
      if (type === EntryType.normal) {
        this.#at = at;
        if (this.count === 0) {
          this.#first = index;
        } else if (index !== this.#first + this.count) {
          this.#isDense = false;
        }
        this.count++;
        this.index = index;
        this.bizType = buf.readUInt16BE(here + 10);
        this.timestampMs = readUint64(buf, here + 28);
        this.start = here + RECORD_HEADER_BYTES;
        this.end = here + length;
        if (this.level > 0) {
          this.#look();
        }
        return true;
      }
      if (type === EntryType.session && this.#gate !== null) {
        this.#isDense = false;
        this.sessionCount++;
        if (this.#isAdmitted(this.#gate, here, length, index)) {
          this.#at = at;
          return true;
        }
      } else if (type !== EntryType.noop && type !== EntryType.config) {
        this.#stepOver(type ?? 0, here, length, index);
      }
    }
    this.#at = at;
    return false;
  }

  /**
   * For a state machine that fetches into the processor's caches what entries are going to need: writes `start` and `end` of this
   * entry, and of those right behind it with the same bizType, in pairs into `bounds`. Returns how many entries, at least 1. The
   * cursor stays where it is.
   */
  lookAhead(bounds: Int32Array): number {
    const { buf, bizType } = this;
    bounds[0] = this.start;
    bounds[1] = this.end;
    let count = 1;
    for (let at = this.#at; at < this.#limit && 2 * count + 1 < bounds.length; count++) {
      if (buf[at + 8] !== EntryType.normal || buf.readUInt16BE(at + 10) !== bizType) {
        break;
      }
      const length = buf.readUInt32BE(at);
      bounds[2 * count] = at + RECORD_HEADER_BYTES;
      bounds[2 * count + 1] = at + length;
      at += storedBytes(length);
    }
    return count;
  }

  /** Of a group that works at a level: its clock goes on with every entry, and no kind is passed over. */
  #look(): void {
    this.#clock?.passTo(this.timestampMs);
    if (this.bizType !== this.#judged) {
      this.#kindChecker?.onKind(this.bizType, this.level, this.index);
      this.#judged = this.bizType;
    }
  }

  #stepOver(type: number, here: number, length: number, index: number): void {
    // For the report when the entry is of a kind that nobody here knows.
    this.index = index;
    if (type === EntryType.level) {
      const payload = readLevel(this.buf, here + RECORD_HEADER_BYTES, here + length);
      this.#kindChecker?.onLevel(payload, index, readUint64(this.buf, here + 28));
      this.startAt(payload.level);
    } else if (type !== EntryType.session) {
      this.#kindChecker?.onUnknownType(type, index);
    }
  }

  #isAdmitted(gate: SessionGate, here: number, length: number, index: number): boolean {
    const { buf } = this;
    const start = here + RECORD_HEADER_BYTES;
    const timestampMs = readUint64(buf, here + 28);
    // For the report when the entry cannot be read.
    this.index = index;
    if (!gate.admits(buf, start, here + length, index, timestampMs)) {
      return false;
    }
    this.#isHeld = true;
    this.count++;
    this.bizType = buf.readUInt16BE(here + 10);
    this.timestampMs = timestampMs;
    this.start = start + SESSION_PREFIX_BYTES;
    this.end = here + length;
    if (this.level > 0) {
      this.#look();
    }
    return true;
  }

  /** Index of the first normal entry when all of them are consecutive, else 0. */
  get denseFirstIndex(): number {
    return this.#isDense && this.count > 0 ? this.#first : 0;
  }

  /** Drops the reference to the batch. */
  release(): void {
    this.buf = EMPTY_BUFFER;
    this.#limit = 0;
  }
}

const EMPTY_BUFFER: Buffer = Buffer.alloc(0);
