// Hot path: per write. Bench: bench/store.bench.ts. No closures; a small record allocates nothing.
//
// A record is 40 bytes of metadata followed by the value. Size classes are 16 bytes apart up to 512 bytes, then eight per
// doubling. Records above 4 KiB get their own buffer, because large slots would waste too much memory.
//
// Costs:
// - A record is valid only until the history discards it, so readers must copy it immediately.
// - A slab is freed only when all its slots are free. The tree therefore moves the records out of sparse slabs.
//
// Rejected alternatives:
// - One buffer per value has the slowest puts and wastes memory.
// - Views into append-only slabs let one live value retain a whole slab.
// - Latin1 strings need no allocator, but load the collector and count against the heap limit.
// - Metadata as object properties makes each timestamp a heap number, which slows full collections.
import {
  hasLease,
  LEASE_BYTES,
  readLease,
  RECORD_HEAD_BYTES,
  writeNewHead,
  writeNextHead,
  type RecordHolder,
} from "./record.ts";

/** The slabs of a size class start at the smallest power of two that fits a slot, and double up to this size. */
const SLAB_BYTES = 1 << 20;
const SHARED_MIN_BYTES = 16 << 10;
/** Larger records get their own buffer. */
const SLOT_MAX_BYTES = 4096;
/** Size classes are 16 bytes apart up to this size. Above it, the step is an eighth of the next lower power of two. */
const FINE_MAX_BYTES = 512;
const OWN_BUFFER = -1;

/** The record buffer of a node that is not in a tree. */
export const NO_RECORD: Buffer = Buffer.alloc(0);

/** Up to this many bytes a loop is cheaper than a call. */
const LOOP_MAX_BYTES = 48;

/**
 * Allocates the records of one tree outside the V8 heap. Each slab is divided into slots of one
 * size class. Records are immutable, and a released slot is reused by the next record of its class.
 */
export class RecordSpace {
  /** The size of the slots' records that were released since the last `drain`. */
  releasedBytes = 0;
  readonly #classes: (SizeClass | undefined)[] = [];
  /** The last class used. With thousands of small trees, `#classes` is not in the CPU cache. */
  #lastClass = OWN_BUFFER;
  #last: SizeClass | null = null;

  /** Allocates a node's first record. The value is a copy of source[start, end). */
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

  /** Allocates a node's first record as a copy of the complete record source[start, end). */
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
   * Allocates a node's next record, with a copy of source[start, end) as the value. The old record
   * stays valid until it is released.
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

  /** Releases the record buf[start, end). Its slot may be reused immediately. */
  release(buf: Buffer, start: number, end: number): void {
    const slotStart = hasLease(start) ? start - LEASE_BYTES : start;
    const sizeClass = classOf(end - slotStart);
    if (sizeClass !== OWN_BUFFER) {
      this.releasedBytes += end - slotStart;
      this.#classes[sizeClass]?.release(buf, slotStart);
    }
  }

  /** Stops allocating from the slabs that are more than half empty, if they add up to `leastBytes`. Returns those slabs. */
  drain(leastBytes: number): ReadonlySet<Buffer> {
    const sparse = this.#classes.flatMap((each) => each?.sparseSlabs() ?? []);
    const slabs = new Set(sparse.length * SLAB_BYTES < leastBytes ? [] : sparse);
    this.#classes.forEach((each) => each?.reuseExcept(slabs));
    this.releasedBytes = 0;
    return slabs;
  }

  /** Moves a record to another slot. Only `node` may refer to it. */
  move(node: RecordHolder): void {
    const { recordBuf, recordStart, recordEnd } = node;
    this.restore(node, recordBuf, recordStart, recordEnd, readLease(recordBuf, recordStart));
    this.release(recordBuf, recordStart, recordEnd);
  }

  #take(node: RecordHolder, recordBytes: number, lease: bigint | null): void {
    const bytes = lease === null ? recordBytes : LEASE_BYTES + recordBytes;
    const sizeClass = classOf(bytes);
    if (sizeClass === OWN_BUFFER) {
      // Avoid Node's buffer pool, because one slice would keep the whole pool buffer alive.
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

/** A slab and the offsets of its released slots. */
interface FreeSlots {
  readonly slab: Buffer;
  readonly starts: number[];
}

/** The slabs for records of one size. */
class SizeClass {
  readonly #slotBytes: number;
  #slab: Buffer = NO_RECORD;
  #nextSlabBytes: number;
  /** The offset of the next unused slot in the slab. */
  #next = 0;
  readonly #bySlab = new Map<Buffer, FreeSlots>();
  /** The slabs that have a released slot and are not being drained. */
  #reusable: FreeSlots[] = [];

  constructor(slotBytes: number) {
    this.#slotBytes = slotBytes;
    this.#nextSlabBytes = 1 << (32 - Math.clz32(slotBytes - 1));
  }

  take(node: RecordHolder): void {
    if (this.#reusable.length > 0) {
      const { slab, starts } = this.#reusable.at(-1) as FreeSlots;
      node.recordBuf = slab;
      node.recordStart = starts.pop() as number;
      if (starts.length === 0) {
        this.#reusable.pop();
      }
      return;
    }
    if (this.#next + this.#slotBytes > this.#slab.length) {
      this.#slab = makeSlab(this.#nextSlabBytes);
      this.#bySlab.set(this.#slab, { slab: this.#slab, starts: [] });
      this.#nextSlabBytes = Math.min(SLAB_BYTES, this.#nextSlabBytes * 2);
      this.#next = 0;
    }
    node.recordBuf = this.#slab;
    node.recordStart = this.#next;
    this.#next += this.#slotBytes;
  }

  sparseSlabs(): Buffer[] {
    return this.#reusable
      .filter(
        ({ slab, starts }) =>
          slab !== this.#slab && 2 * starts.length * this.#slotBytes > SLAB_BYTES,
      )
      .map(({ slab }) => slab);
  }

  reuseExcept(drained: ReadonlySet<Buffer>): void {
    this.#reusable = [...this.#bySlab.values()].filter(
      ({ slab, starts }) => starts.length > 0 && !drained.has(slab),
    );
  }

  release(slab: Buffer, start: number): void {
    const free = this.#bySlab.get(slab);
    if (free === undefined) {
      return; // The record belongs to a tree that a snapshot has replaced.
    }
    const count = free.starts.push(start);
    if (count === 1) {
      this.#reusable.push(free);
    } else if ((count + 1) * this.#slotBytes > SLAB_BYTES && slab !== this.#slab) {
      this.#bySlab.delete(slab);
      this.#reusable = this.#reusable.filter((each) => each !== free);
      EMPTY_SLABS.push(new WeakRef(slab));
    }
  }
}

/** Full-size slabs without records. They cause no collection, so they must be reused until one happens. */
const EMPTY_SLABS: WeakRef<Buffer>[] = [];

/**
 * Large slabs use shared memory, which V8 does not count as external memory. Other buffers trigger a
 * full heap marking for every 64 MB allocated, although few slabs become garbage.
 */
function makeSlab(bytes: number): Buffer {
  while (bytes === SLAB_BYTES && EMPTY_SLABS.length > 0) {
    const slab = EMPTY_SLABS.pop()?.deref();
    if (slab !== undefined) {
      return slab;
    }
  }
  return bytes < SHARED_MIN_BYTES
    ? Buffer.allocUnsafeSlow(bytes)
    : Buffer.from(new SharedArrayBuffer(bytes));
}

/** Classes are 16, 32, ... 512 bytes, then eight per doubling, so at most an eighth of a larger slot is wasted. */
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

/** Returns the slot size of a class. */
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
