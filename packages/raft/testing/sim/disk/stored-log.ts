import { crc32 } from "@dt/codec";
import { readUint64, writeUint64 } from "@dt/codec/internal";
import {
  endsBefore,
  laterEnd,
  LOG_START,
  type ConfigEntry,
  type LogBase,
  type RemovedEnd,
  type HardState,
} from "../../../src/core/log/log-state.ts";
import type { Write } from "../../../src/core/output.ts";
import { type EntryBatch, scanRecords } from "../../../src/entry/entry-batch.ts";
import {
  EntryType,
  RECORD_HEADER_BYTES,
  recordHeaderCrc,
  recordLength,
  recordTerm,
  recordTimestamp,
  recordType,
  storedBytes,
} from "../../../src/entry/record.ts";
import type { LogState, TermRun } from "../../../src/log/raft-log.ts";
import { ensure } from "../runtime/sim-failure.ts";

const HARD_STATE_BYTES = 28;

/**
 * The contents of one node's log, as encoded records and a checksummed hard state. A restarted
 * node's state is decoded from these bytes.
 */
export class StoredLog {
  /** The entry before the first record. */
  #base: LogBase = LOG_START;
  /** One record per entry; the entry with index i is at i - 1 - base.index. */
  #records: Buffer[] = [];
  /** The term and chain checksum of each record, cached because they are read often. */
  #terms: number[] = [];
  #chains: number[] = [];
  /** The corrupt bytes that readers see, by index. The original record is kept for `repair`. */
  readonly #damaged = new Map<number, Buffer>();
  #hardState: Buffer = encodeHardState({ term: 0, vote: 0, commitIndex: 0 });
  #removedEnd: RemovedEnd = LOG_START;

  get lastIndex(): number {
    return this.#base.index + this.#records.length;
  }

  /** The first stored index; `lastIndex + 1` if the log is empty. */
  get firstIndex(): number {
    return this.#base.index + 1;
  }

  get lastTerm(): number {
    return this.termAt(this.lastIndex);
  }

  get lastChain(): number {
    return this.chainAt(this.lastIndex);
  }

  get hardState(): HardState {
    return decodeHardState(this.#hardState);
  }

  /** Term of an entry, or of the one before the first. */
  termAt(index: number): number {
    return index === this.#base.index ? this.#base.term : this.#known(this.#terms, index);
  }

  /** Returns the chain checksum, which covers the whole log up to `index`. */
  chainAt(index: number): number {
    return index === this.#base.index ? this.#base.chain : this.#known(this.#chains, index);
  }

  recordAt(index: number): Buffer {
    return this.#known(this.#records, index);
  }

  /** Whether any entry is corrupt. */
  get isDamaged(): boolean {
    return this.#damaged.size > 0;
  }

  /** Makes readers of `index` see `bytes` until the entry is overwritten or repaired. */
  damage(index: number, bytes: Buffer): void {
    this.recordAt(index);
    this.#damaged.set(index, bytes);
  }

  /** Restores the original records. */
  repair(): void {
    this.#damaged.clear();
  }

  setHardState(state: HardState): void {
    this.#hardState = encodeHardState(state);
  }

  /** Deletes everything except term, vote and the end of the log. */
  remove(): void {
    const { term, vote } = this.hardState;
    this.#removedEnd = laterEnd(this.#removedEnd, { index: this.lastIndex, term: this.lastTerm });
    this.reset(LOG_START);
    this.setHardState({ term, vote, commitIndex: 0 });
  }

  /** Whether the log still lacks entries that it had when it was removed. */
  get isBehindRemoved(): boolean {
    return endsBefore({ index: this.lastIndex, term: this.lastTerm }, this.#removedEnd);
  }

  /** Removes the entries from `index` on. */
  truncateFrom(index: number): void {
    ensure(
      index >= this.firstIndex && index <= this.lastIndex + 1,
      "log",
      () => `truncation from ${index} in a log that ends at ${this.lastIndex}`,
    );
    const kept = index - this.firstIndex;
    this.#records.length = kept;
    this.#terms.length = kept;
    this.#chains.length = kept;
    for (const damaged of this.#damaged.keys()) {
      if (damaged >= index) {
        this.#damaged.delete(damaged);
      }
    }
  }

  /** Removes all entries and continues after `base`. */
  reset(base: LogBase): void {
    this.#base = base;
    this.#records = [];
    this.#terms = [];
    this.#chains = [];
    this.#damaged.clear();
  }

  /** Removes the existing entries before `beforeIndex`. */
  dropHead(beforeIndex: number): void {
    const end = Math.min(beforeIndex - 1, this.lastIndex);
    if (end <= this.#base.index) {
      return;
    }
    const base = { index: end, term: this.termAt(end), chain: this.chainAt(end) };
    const dropped = end - this.#base.index;
    this.#records = this.#records.slice(dropped);
    this.#terms = this.#terms.slice(dropped);
    this.#chains = this.#chains.slice(dropped);
    this.#base = base;
    for (const damaged of this.#damaged.keys()) {
      if (damaged <= end) {
        this.#damaged.delete(damaged);
      }
    }
  }

  /** Adds a batch, or its first `count` entries. */
  append(batch: EntryBatch, count = Infinity): void {
    ensure(
      batch.firstIndex === this.lastIndex + 1 && batch.prevChain === this.lastChain,
      "log",
      () =>
        `batch ${batch.term}:${batch.firstIndex}..${batch.lastIndex} does not follow ` +
        `${this.lastTerm}:${this.lastIndex}`,
    );
    const { bytes } = batch;
    let at = 0;
    for (let left = count; at < bytes.length && left > 0; left--) {
      const end = at + storedBytes(recordLength(bytes, at));
      this.#records.push(Buffer.from(bytes.subarray(at, end)));
      this.#terms.push(recordTerm(bytes, at));
      this.#chains.push(recordHeaderCrc(bytes, at));
      at = end;
    }
  }

  /** Applies a write in order: hard state, reset, truncation, entries. */
  apply(write: Write): void {
    this.applyPart(write, Infinity);
  }

  /**
   * Applies the first `steps` steps of a write. The hard state, the reset, the truncation and each
   * entry are one step each.
   */
  applyPart(write: Write, steps: number): void {
    let left = steps;
    if (write.hardState !== null && left-- > 0) {
      this.setHardState(write.hardState);
    }
    if (write.reset !== null && left-- > 0) {
      this.reset(write.reset);
    }
    if (write.truncateFrom > 0 && left-- > 0) {
      this.truncateFrom(write.truncateFrom);
    }
    for (const batch of write.batches) {
      if (left <= 0) {
        return;
      }
      this.append(batch, left);
      left -= batch.lastIndex - batch.firstIndex + 1;
    }
  }

  /** Scans the bytes and returns the log state, or null if they are corrupt. */
  open(): LogState | null {
    const batches = this.#scan(this.firstIndex, this.lastIndex);
    return batches === null ? null : this.#stateOf(batches);
  }

  /** Like `open`, but fails if the log is corrupt. */
  state(): LogState {
    const state = this.open();
    ensure(state !== null, "log", "the stored bytes are corrupt");
    return state;
  }

  #stateOf(batches: readonly EntryBatch[]): LogState {
    const termRuns: TermRun[] = batches.map(({ firstIndex, term }) => ({ firstIndex, term }));
    return {
      hardState: this.hardState,
      firstIndex: this.firstIndex,
      lastIndex: this.lastIndex,
      lastChain: this.lastChain,
      termRuns,
      prevIndex: this.#base.index,
      prevTerm: this.#base.term,
      prevChain: this.#base.chain,
      configs: this.#configs(),
      ...(this.#removedEnd.term > 0 ? { removedEnd: this.#removedEnd } : {}),
    };
  }

  /**
   * Reads entries from `firstIndex` up to `lastIndex`, limited to about `maxBytes` but at least
   * one. Returns null if one is corrupt.
   */
  read(firstIndex: number, lastIndex: number, maxBytes: number): EntryBatch[] | null {
    let end = firstIndex;
    let bytes = this.recordAt(firstIndex).length;
    while (end < Math.min(lastIndex, this.lastIndex)) {
      bytes += this.recordAt(end + 1).length;
      if (bytes > maxBytes) {
        break;
      }
      end++;
    }
    return this.#scan(firstIndex, end);
  }

  /** Returns the first index with a timestamp at or after `timestampMs`, or `lastIndex + 1` if there is none. */
  firstIndexAtOrAfter(timestampMs: number): number {
    const at = this.#records.findIndex((record) => recordTimestamp(record, 0) >= timestampMs);
    return at < 0 ? this.lastIndex + 1 : this.firstIndex + at;
  }

  /** Returns an independent copy. */
  clone(): StoredLog {
    const copy = new StoredLog();
    copy.#base = this.#base;
    copy.#records = this.#records.slice();
    copy.#terms = this.#terms.slice();
    copy.#chains = this.#chains.slice();
    for (const [index, bytes] of this.#damaged) {
      copy.#damaged.set(index, bytes);
    }
    copy.#hardState = this.#hardState;
    copy.#removedEnd = this.#removedEnd;
    return copy;
  }

  #known<T>(of: readonly T[], index: number): T {
    const found = of[index - 1 - this.#base.index];
    ensure(
      found !== undefined,
      "log",
      () => `no entry ${index} in a log from ${this.firstIndex} to ${this.lastIndex}`,
    );
    return found;
  }

  #configs(): ConfigEntry[] {
    const configs: ConfigEntry[] = [];
    for (const [i, record] of this.#records.entries()) {
      if (recordType(record, 0) === EntryType.config) {
        const payload = record.subarray(RECORD_HEADER_BYTES, recordLength(record, 0));
        configs.push({ index: this.firstIndex + i, term: recordTerm(record, 0), payload });
      }
    }
    return configs;
  }

  /** Returns null if the records do not parse, which only injected corruption may cause. */
  #scan(firstIndex: number, lastIndex: number): EntryBatch[] | null {
    const records = this.#records.slice(firstIndex - this.firstIndex, lastIndex - this.#base.index);
    let isDamaged = false;
    for (const [index, found] of this.#damaged) {
      if (index >= firstIndex && index <= lastIndex) {
        records[index - firstIndex] = found;
        isDamaged = true;
      }
    }
    const bytes = Buffer.concat(records);
    const prev = firstIndex - 1;
    const run = scanRecords(bytes, 0, bytes.length, prev, this.termAt(prev), this.chainAt(prev));
    const fault = JSON.stringify(run.fault);
    ensure(run.fault === null || isDamaged, "log", () => `stored bytes do not parse: ${fault}`);
    ensure(
      run.fault !== null || !isDamaged,
      "log",
      () => `corruption at or after ${firstIndex} was not detected`,
    );
    return run.fault === null ? run.batches : null;
  }
}

/** Counts the steps of a write between which a crash can occur, see `StoredLog.applyPart`. */
export function writeSteps(write: Write): number {
  let steps = (write.hardState === null ? 0 : 1) + (write.truncateFrom > 0 ? 1 : 0);
  steps += write.reset === null ? 0 : 1;
  for (const batch of write.batches) {
    steps += batch.lastIndex - batch.firstIndex + 1;
  }
  return steps;
}

function encodeHardState(state: HardState): Buffer {
  const bytes = Buffer.alloc(HARD_STATE_BYTES);
  writeUint64(bytes, 0, state.term);
  writeUint64(bytes, 8, state.vote);
  writeUint64(bytes, 16, state.commitIndex);
  bytes.writeUInt32BE(crc32(bytes, 0, 24), 24);
  return bytes;
}

function decodeHardState(bytes: Buffer): HardState {
  ensure(crc32(bytes, 0, 24) === bytes.readUInt32BE(24), "log", "the hard state is corrupt");
  return {
    term: readUint64(bytes, 0),
    vote: readUint64(bytes, 8),
    commitIndex: readUint64(bytes, 16),
  };
}
