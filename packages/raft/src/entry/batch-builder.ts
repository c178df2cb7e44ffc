// Hot path: per proposed entry. Bench: apps/bench raft. No closures, no promises.
import { added } from "./short-lists.ts";
import { crc32 } from "@dt/codec";
import { BatchMemory } from "./batch-memory.ts";
import { cutBatch, type EntryBatch } from "./entry-batch.ts";
import {
  draftRecord,
  RECORD_HEADER_BYTES,
  recordBytes,
  recordLength,
  sealDraft,
  sealRecord,
  storedBytes,
  type EntryType,
} from "./record.ts";

/** Consecutive pending entries in one slab, which will become a batch. */
interface Part {
  readonly slab: Buffer;
  readonly memory: BatchMemory | undefined;
  readonly start: number;
  readonly end: number;
}

const NO_SLAB: Buffer = Buffer.alloc(0);
const FIRST_SLAB_BYTES = 4096;
/** Slabs are sized for about this many batches, so a group with small batches uses little memory. */
const SLAB_BATCHES = 16;

/**
 * Collects payloads in record layout before their index, term and chain checksum are known, and then seals them into
 * batches. Each payload is copied only once. The sealed bytes go to the network and the disk unchanged.
 *
 * A sealed batch is a view of its slab, and the builder continues after it. With `isReused`, a slab
 * is reused once all its batches have been released, see `EntryBatch.memory`.
 */
export class BatchBuilder {
  readonly #maxBatchBytes: number;
  readonly #isReused: boolean;
  /** The memory of the current slab. */
  #memory: BatchMemory | undefined;
  #slab: Buffer = NO_SLAB;
  /** The number of batches started in the current slab. */
  #slabBatches = 0;
  /** The range of the newest part in the slab. It is empty if both are equal. */
  #start = 0;
  #end = 0;
  /** The earlier parts; null = none. */
  #parts: Part[] | null = null;
  #count = 0;
  #byteLength = 0;

  /**
   * Batches are limited to `maxBatchBytes`, unless a single entry is larger. With `isReused`, the
   * last holder of a batch releases its memory.
   */
  constructor(maxBatchBytes: number, isReused = false) {
    this.#maxBatchBytes = maxBatchBytes;
    this.#isReused = isReused;
  }

  /** The number of entries added since the last seal. */
  get count(): number {
    return this.#count;
  }

  /** The size of the pending entries, including headers and padding. */
  get byteLength(): number {
    return this.#byteLength;
  }

  /** Adds one entry; copies `[start, end)` of `payload`. */
  add(type: EntryType, bizType: number, payload: Buffer, start: number, end: number): void {
    const payloadBytes = end - start;
    const bytes = recordBytes(payloadBytes);
    const at = this.#makeRoom(bytes);
    const slab = this.#slab;
    const to = at + RECORD_HEADER_BYTES;
    payload.copy(slab, to, start, end);
    draftRecord(slab, at, payloadBytes, crc32(slab, to, to + payloadBytes), type, bizType);
    this.#end = at + bytes;
    this.#count++;
    this.#byteLength += bytes;
  }

  /** Turns everything added since the last seal into batches, the first starting at `firstIndex`. */
  seal(firstIndex: number, term: number, timestampMs: number, prevChain: number): EntryBatch[] {
    let first = firstIndex;
    let chain = prevChain;
    let batches: EntryBatch[] | null = null;
    for (const { slab, memory, start, end } of this.#takeParts()) {
      const before = chain;
      let index = first;
      for (let at = start; at < end; at += storedBytes(recordLength(slab, at))) {
        chain = sealDraft(slab, at, term, index++, timestampMs, chain);
      }
      batches = added(
        batches,
        cutBatch(slab, start, end, first, index - 1, term, before, chain, memory),
      );
      first = index;
    }
    return batches ?? [];
  }

  /** Discards the pending entries. */
  discard(): void {
    for (const { memory } of this.#takeParts()) {
      memory?.release();
    }
  }

  #takeParts(): Part[] {
    const parts = this.#withNewestPart();
    this.#parts = null;
    this.#count = 0;
    this.#byteLength = 0;
    return parts;
  }

  /** Closes the newest part and returns all parts. */
  #withNewestPart(): Part[] {
    const parts = this.#parts;
    if (this.#start === this.#end) {
      return parts ?? [];
    }
    const part = { slab: this.#slab, memory: this.#memory, start: this.#start, end: this.#end };
    this.#start = this.#end;
    this.#slabBatches++;
    this.#memory?.keep();
    parts?.push(part);
    return parts ?? [part];
  }

  /** Returns the offset for the next record of `bytes` bytes. */
  #makeRoom(bytes: number): number {
    const fits = this.#end + bytes <= this.#slab.length;
    if (
      this.#start < this.#end &&
      (!fits || this.#end - this.#start + bytes > this.#maxBatchBytes)
    ) {
      this.#parts = this.#withNewestPart();
    }
    if (!fits) {
      this.#nextSlab(Math.max(this.#nextSlabBytes(), bytes));
    }
    return this.#end;
  }

  /** Doubles or halves the slab size if the last slab held far too few or too many batches. */
  #nextSlabBytes(): number {
    const batches = this.#slabBatches;
    const shrink = batches > SLAB_BATCHES * 2 ? 0.5 : 1;
    const factor = batches < SLAB_BATCHES / 2 ? 2 : shrink;
    const bytes = Math.max(FIRST_SLAB_BYTES, Math.floor(this.#slab.length * factor));
    return Math.min(bytes, this.#maxBatchBytes);
  }

  #nextSlab(bytes: number): void {
    this.#start = 0;
    this.#end = 0;
    this.#slabBatches = 0;
    if (this.#isReused) {
      this.#memory?.release();
      this.#memory = BatchMemory.take(bytes);
      this.#slab = this.#memory.buf;
    } else {
      this.#slab = Buffer.allocUnsafeSlow(bytes);
    }
  }
}

/** A batch of one entry, such as the no-op of a new leader or a configuration. */
export function singleEntry(
  type: EntryType,
  payload: Buffer,
  index: number,
  term: number,
  timestampMs: number,
  prevChain: number,
  bizType = 0,
): EntryBatch {
  const bytes = Buffer.allocUnsafeSlow(recordBytes(payload.length));
  payload.copy(bytes, RECORD_HEADER_BYTES);
  const payloadCrc = crc32(payload, 0, payload.length);
  const length = payload.length;
  const chain = sealRecord(
    bytes,
    0,
    length,
    payloadCrc,
    type,
    bizType,
    term,
    index,
    timestampMs,
    prevChain,
  );
  return {
    firstIndex: index,
    lastIndex: index,
    term,
    prevChain,
    chain,
    bytes,
    memory: undefined,
  };
}
