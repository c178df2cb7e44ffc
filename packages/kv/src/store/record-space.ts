// Hot path: per write. Bench: bench/store.bench.ts. No closures; a small record allocates nothing.
import {
  hasLease,
  LEASE_BYTES,
  RECORD_HEAD_BYTES,
  writeNewHead,
  writeNextHead,
  type RecordHolder,
} from "./record.ts";

/** The first slab of a size, and the largest ones: each is twice as large as the one before. */
const FIRST_SLAB_BYTES = 4096;
const SLAB_BYTES = 1 << 20;
const SHARED_MIN_BYTES = 16 << 10;
/** Larger records get a buffer of their own. */
export const SLOT_MAX_BYTES = 4096;
/** Up to here classes are 16 bytes apart, beyond it an eighth of the power of two below. */
const FINE_MAX_BYTES = 512;
const CLASS_COUNT = 96;
const OWN_BUFFER = -1;

/** The record of a node that is in no tree. */
export const NO_RECORD: Buffer = Buffer.alloc(0);

/** Up to this many bytes a loop is cheaper than a call. */
const LOOP_MAX_BYTES = 48;

/**
 * Memory for the records of one tree, outside the heap of V8: slabs cut into places of equal size, one size to a
 * slab. A record is never changed; a released place goes to the next record of its class. Slabs are never given back. See
 * decisions/0001-records-in-slabs.md.
 */
export class RecordSpace {
  readonly #classes: (SizeClass | null)[] = Array.from({ length: CLASS_COUNT }, () => null);
  /** The one that was taken from last: of thousands of small trees, no list of classes is in the processor's caches. */
  #lastClass = OWN_BUFFER;
  #last: SizeClass | null = null;

  /** Gives a node without a record its first one. The value is a copy of source[start, end). */
  create(
    node: RecordHolder,
    revision: number,
    timestampMs: number,
    source: Buffer,
    start: number,
    end: number,
    lease: bigint | null = null,
  ): void {
    this.#take(node, RECORD_HEAD_BYTES + end - start, lease);
    const { recordBuf, recordStart } = node;
    writeNewHead(recordBuf, recordStart, revision, timestampMs);
    copyBytes(source, start, end, recordBuf, recordStart + RECORD_HEAD_BYTES);
  }

  /** Gives a node without a record a copy of source[start, end), a whole record. */
  restore(
    node: RecordHolder,
    source: Buffer,
    start: number,
    end: number,
    lease: bigint | null = null,
  ): void {
    this.#take(node, end - start, lease);
    source.copy(node.recordBuf, node.recordStart, start, end);
  }

  /**
   * Gives a node its next record; the value is a copy of source[start, end). The one before stays as it is until somebody
   * releases it.
   */
  replace(
    node: RecordHolder,
    revision: number,
    timestampMs: number,
    source: Buffer,
    start: number,
    end: number,
    lease: bigint | null = null,
  ): void {
    const { recordBuf: oldBuf, recordStart: oldStart } = node;
    this.#take(node, RECORD_HEAD_BYTES + end - start, lease);
    const { recordBuf, recordStart } = node;
    writeNextHead(recordBuf, recordStart, oldBuf, oldStart, revision, timestampMs);
    copyBytes(source, start, end, recordBuf, recordStart + RECORD_HEAD_BYTES);
  }

  /** Nobody needs the record buf[start, end) any more; another one may take its place at once. */
  release(buf: Buffer, start: number, end: number): void {
    const slotStart = hasLease(start) ? start - LEASE_BYTES : start;
    const sizeClass = classOf(end - slotStart);
    if (sizeClass !== OWN_BUFFER) {
      this.#classes[sizeClass]?.release(buf, slotStart);
    }
  }

  #take(node: RecordHolder, recordBytes: number, lease: bigint | null): void {
    const bytes = lease === null ? recordBytes : LEASE_BYTES + recordBytes;
    const sizeClass = classOf(bytes);
    if (sizeClass === OWN_BUFFER) {
      // Not from Node's pool: a slice of that would keep all of it alive.
      node.recordBuf = Buffer.allocUnsafeSlow(bytes);
      node.recordStart = 0;
    } else {
      if (sizeClass !== this.#lastClass) {
        this.#lastClass = sizeClass;
        this.#last = this.#classes[sizeClass] ??= new SizeClass(classBytes(sizeClass));
      }
      (this.#last as SizeClass).take(node);
    }
    node.recordEnd = node.recordStart + bytes;
    if (lease !== null) {
      node.recordBuf.writeBigUInt64BE(lease, node.recordStart);
      node.recordStart += LEASE_BYTES;
    }
  }
}

/** The slabs for records of one size. */
class SizeClass {
  readonly #slotBytes: number;
  #slab: Buffer = NO_RECORD;
  #nextSlabBytes = FIRST_SLAB_BYTES;
  /** Where the next place of the slab begins. */
  #next = 0;
  /** Of both lists, which are not looked at while they are empty. */
  #freeCount = 0;
  readonly #freeSlabs: Buffer[] = [];
  readonly #freeStarts: number[] = [];

  constructor(slotBytes: number) {
    this.#slotBytes = slotBytes;
  }

  take(node: RecordHolder): void {
    if (this.#freeCount > 0) {
      this.#freeCount--;
      node.recordBuf = this.#freeSlabs.pop() as Buffer;
      node.recordStart = this.#freeStarts.pop() as number;
      return;
    }
    if (this.#next + this.#slotBytes > this.#slab.length) {
      this.#slab = makeSlab(this.#nextSlabBytes);
      this.#nextSlabBytes = Math.min(SLAB_BYTES, this.#nextSlabBytes * 2);
      this.#next = 0;
    }
    node.recordBuf = this.#slab;
    node.recordStart = this.#next;
    this.#next += this.#slotBytes;
  }

  release(slab: Buffer, start: number): void {
    this.#freeCount++;
    this.#freeSlabs.push(slab);
    this.#freeStarts.push(start);
  }
}

/**
 * V8 does not count shared memory. It counts other buffers, and marks the whole heap again for every 64 MB more of them,
 * although a slab never becomes garbage.
 */
function makeSlab(bytes: number): Buffer {
  return bytes < SHARED_MIN_BYTES
    ? Buffer.allocUnsafeSlow(bytes)
    : Buffer.from(new SharedArrayBuffer(bytes));
}

/** 16, 32, ... 512, then eight sizes to every doubling: at most an eighth of a place is unused. */
export function classOf(bytes: number): number {
  if (bytes <= FINE_MAX_BYTES) {
    return (bytes + 15) >> 4;
  }
  if (bytes > SLOT_MAX_BYTES) {
    return OWN_BUFFER;
  }
  const exponent = 31 - Math.clz32(bytes - 1);
  return (exponent << 3) | (((bytes - 1) >> (exponent - 3)) & 7);
}

/** Bytes of a place of this class. */
export function classBytes(sizeClass: number): number {
  if (sizeClass <= FINE_MAX_BYTES >> 4) {
    return sizeClass << 4;
  }
  return (9 + (sizeClass & 7)) << ((sizeClass >> 3) - 3);
}

function copyBytes(source: Buffer, start: number, end: number, target: Buffer, at: number): void {
  if (end - start > LOOP_MAX_BYTES) {
    source.copy(target, at, start, end);
  } else {
    for (let from = start, to = at; from < end; from++, to++) {
      target[to] = source[from] as number;
    }
  }
}
