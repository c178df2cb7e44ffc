// Hot path: per proposed entry. Bench: apps/bench raft. No closures, no promises.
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

/** Consecutive pending entries in one slab: a batch to be. */
interface Part {
  readonly slab: Buffer;
  readonly memory: BatchMemory | undefined;
  readonly start: number;
  readonly end: number;
}

const NO_SLAB: Buffer = Buffer.alloc(0);
const FIRST_SLAB_BYTES = 4096;
/** A slab is made for about so many batches: a group that proposes little at a time needs little, however long it does. */
const SLAB_BATCHES = 16;

/**
 * Collects payloads in the layout of records while index, term and chain are not known yet, and seals them
 * into batches when they are. A payload is copied once, here; the sealed bytes are what the network and
 * the disk get.
 *
 * A sealed batch keeps a view of the slab it was built in, and the builder goes on behind it. A slab can be used again when
 * all its batches were given back, see `EntryBatch.memory`, if the builder is made for that.
 */
export class BatchBuilder {
  readonly #maxBatchBytes: number;
  readonly #isReused: boolean;
  /** That of the slab, as long as batches are built in it. */
  #memory: BatchMemory | undefined;
  #slab: Buffer = NO_SLAB;
  /** Batches that were begun in the slab. */
  #slabBatches = 0;
  /** Where the newest part begins and ends in the slab; there is none while they are equal. */
  #start = 0;
  #end = 0;
  /** The parts before it; null for none. */
  #parts: Part[] | null = null;
  #count = 0;
  #byteLength = 0;

  /**
   * No batch is larger than `maxBatchBytes`, unless a single entry is. With `isReused`, who has a batch last gives its memory
   * back.
   */
  constructor(maxBatchBytes: number, isReused = false) {
    this.#maxBatchBytes = maxBatchBytes;
    this.#isReused = isReused;
  }

  /** Entries added since the last seal. */
  get count(): number {
    return this.#count;
  }

  /** Bytes that the pending entries will take, headers and padding included. */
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
    return this.#takeParts().map(({ slab, memory, start, end }) => {
      const before = chain;
      let index = first;
      for (let at = start; at < end; at += storedBytes(recordLength(slab, at))) {
        chain = sealDraft(slab, at, term, index++, timestampMs, chain);
      }
      const batch = cutBatch(slab, start, end, first, index - 1, term, before, chain, memory);
      first = index;
      return batch;
    });
  }

  /** Forgets the pending entries. */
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

  /** Ends it. */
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

  /** Where the next record of `bytes` goes. */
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

  /** Twice or half of the last one, when that had far too few batches or too many. */
  #nextSlabBytes(): number {
    const batches = this.#slabBatches;
    const factor = batches < SLAB_BATCHES / 2 ? 2 : batches > SLAB_BATCHES * 2 ? 0.5 : 1;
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
