// Hot path: per applied entry. No closures, no promises, no views.
import { readUint64 } from "@dt/codec/internal";
import type { BatchBounds, EntryBatch } from "../../entry/entry-batch.ts";
import { SESSION_PREFIX_BYTES } from "../../entry/session-prefix.ts";
import { type LevelPayload, readLevel } from "../../entry/level-payload.ts";
import { EntryType, RECORD_HEADER_BYTES, storedBytes } from "../../entry/record.ts";

/** Decides whether SESSION entries are applied. */
export interface SessionGate {
  admits(
    buf: Buffer,
    start: number,
    end: number,
    index: number,
    timestampMs: number,
    bizType: number,
    level: number,
  ): boolean;
  /** Receives the timestamp of every entry at feature level 1 and above. */
  readonly clock: { passTo(timestampMs: number): void };
}

/** Checks entry kinds, and throws for an unknown kind that must not be skipped. */
export interface KindChecker {
  /** Called for each LEVEL entry. */
  onLevel(payload: LevelPayload, index: number, timestampMs: number): void;
  /** Called once per run of entries with the same bizType, at feature level 1 and above. */
  onKind(bizType: number, level: number, index: number): void;
  onUnknownType(type: number, index: number): never;
}

/**
 * Iterates over the state machine entries of one batch, skipping internal entries such as configurations. The fields
 * describe the current entry. Its payload is buf[start, end), which is valid until the cursor moves to another batch.
 */
export class EntryCursor {
  index = 0;
  term = 0;
  timestampMs = 0;
  bizType = 0;
  /**
   * The group's feature level at this entry. It rises once every member supports a higher level, and never decreases.
   */
  level = 0;
  buf: Buffer = Buffer.alloc(0);
  start = 0;
  end = 0;
  /** The number of entries returned so far. */
  count = 0;
  /** Whether the state machine may call `yieldTurn`. @internal */
  canYield = false;
  /** `yieldTurn` was called in this batch. @internal */
  hasYielded = false;
  #at = 0;
  /** The end of the records in `buf`. */
  #limit = 0;
  #indexAt = 0;
  #first = 0;
  #isDense = true;
  /** Filters SESSION entries. If null, they are skipped. */
  readonly #gate: SessionGate | null;
  /** The number of SESSION entries seen in this batch. */
  sessionCount = 0;
  /** Set after an admitted SESSION entry, whose result must be stored before the next entry is read. */
  #isHeld = false;
  readonly #kindChecker: KindChecker | null;
  /** The last bizType checked, or -1 if none has been checked at this feature level. */
  #checkedType = -1;
  readonly #clock: SessionGate["clock"] | null;

  constructor(gate: SessionGate | null = null, kindChecker: KindChecker | null = null) {
    this.#gate = gate;
    this.#clock = gate?.clock ?? null;
    this.#kindChecker = kindChecker;
  }

  /** Sets the current feature level. */
  startAt(level: number): void {
    this.level = level;
    this.#checkedType = -1;
  }

  reset(batch: EntryBatch): void {
    this.resetTo(batch.bytes, 0, batch.bytes.length, batch);
  }

  /** Like `reset`, for the records in buf[start, end). */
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
    this.hasYielded = false;
  }

  /**
   * Ends the batch with the current entry, and leaves the other entries to a later turn of the event loop. If
   * `applyBatch` returns without the current entry's result, it is called again in later turns until it pushes that
   * result. Meanwhile the group takes no snapshot, but serves reads of earlier entries, and `buf` is not valid.
   * @internal
   */
  yieldTurn(): void {
    this.#limit = this.#at;
    this.hasYielded = true;
  }

  /** The current entry is a SESSION entry, and `next` returns false until `resume` is called. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Continues after a SESSION entry. Returns true if the batch has more records. */
  resume(): boolean {
    this.#isHeld = false;
    return this.#at < this.#limit;
  }

  /** Moves to the next state machine entry. Returns false if there is none. */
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
          this.#checkEntry();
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
   * Writes the `start` and `end` of the current entry, and of the directly following entries with the
   * same bizType, into `bounds` as pairs. Returns the number of entries, at least 1, and does not move
   * the cursor. A state machine can use this to prefetch data into the CPU cache.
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

  /** At feature level 1 and above, every entry advances the session clock and has its kind checked. */
  #checkEntry(): void {
    this.#clock?.passTo(this.timestampMs);
    if (this.bizType !== this.#checkedType) {
      this.#kindChecker?.onKind(this.bizType, this.level, this.index);
      this.#checkedType = this.bizType;
    }
  }

  #stepOver(type: number, here: number, length: number, index: number): void {
    // Used in the error if the entry's kind is unknown.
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
    // Used in the error if the entry is malformed.
    this.index = index;
    const bizType = buf.readUInt16BE(here + 10);
    if (!gate.admits(buf, start, here + length, index, timestampMs, bizType, this.level)) {
      return false;
    }
    this.#isHeld = true;
    this.count++;
    this.bizType = bizType;
    this.timestampMs = timestampMs;
    this.start = start + SESSION_PREFIX_BYTES;
    this.end = here + length;
    if (this.level > 0) {
      this.#checkEntry();
    }
    return true;
  }

  /** The index of the first normal entry if all of them are consecutive, otherwise 0. */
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
