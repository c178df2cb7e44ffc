// Hot path: per batch. Bench: packages/raft-log-file/bench/replicate.bench.ts. No closures, no promises.

/** Smaller buffers are not pooled, because tracking them costs as much as allocating them. */
const MIN_BYTES = 4 << 10;
/**
 * Small buffers are sliced from a shared strip of this size. Its batches are of similar age, so it is collected soon.
 */
const STRIP_BYTES = 64 << 10;
const MAX_BYTES = 8 << 20;
/** A reused buffer is at most this many times the requested size. */
const MAX_EXCESS = 2;

/**
 * Free buffers by `sizeClass`. V8 marks the whole heap for every 64 MB of new buffers, and a busy node would allocate
 * that many times a second. The references are weak, so that a full collection frees what a burst has left.
 */
const FREE: WeakRef<Buffer>[][] = Array.from({ length: 4 * 32 }, () => []);
/** Buffers released in this turn of the event loop. They may still be read until the turn ends. */
let cooling: Buffer[] = [];
/** The current strip and the number of bytes used. */
let strip: Buffer = Buffer.alloc(0);
let stripUsed = 0;

/**
 * A reference-counted, pooled buffer for batches. Allocating and collecting a new buffer each cost
 * more than processing it. Each batch holds one reference, which its last holder drops with
 * `release`. If a batch is never released, the garbage collector frees the buffer.
 */
export class BatchMemory {
  readonly buf: Buffer;
  #uses = 1;

  private constructor(buf: Buffer) {
    this.buf = buf;
  }

  /** Returns an uninitialized buffer of at least `bytes` bytes. */
  static take(bytes: number): BatchMemory {
    if (!isReusable(bytes)) {
      return new BatchMemory(takeOnce(bytes));
    }
    // Accept a somewhat larger buffer. Otherwise each size class would retain its own peak usage.
    for (let size = sizeFor(bytes); size <= bytes * MAX_EXCESS; size = sizeFor(size + 1)) {
      const free = FREE[sizeClass(size)] ?? [];
      while (free.length > 0) {
        const buf = free.pop()?.deref();
        if (buf !== undefined) {
          return new BatchMemory(buf);
        }
      }
    }
    return new BatchMemory(Buffer.allocUnsafeSlow(sizeFor(bytes)));
  }

  /** Adds a reference. */
  keep(): void {
    this.#uses++;
  }

  /** Replaces the caller's reference with `uses` references. */
  shareBetween(uses: number): void {
    this.#uses += uses - 1;
    this.#endWhenUnused();
  }

  release(): void {
    this.#uses--;
    this.#endWhenUnused();
  }

  #endWhenUnused(): void {
    if (this.#uses < 0) {
      throw new Error("batch memory was released more often than it was acquired");
    }
    if (this.#uses === 0 && isReusable(this.buf.length)) {
      if (cooling.length === 0) {
        setImmediate(endTurn);
      }
      cooling.push(this.buf);
    }
  }
}

/** The size of the free buffers. */
export function pooledBytes(): number {
  return FREE.flat().reduce((sum, each) => sum + (each.deref()?.length ?? 0), 0);
}

/** Whether buffers of this size are pooled. */
export function isReusable(bytes: number): boolean {
  return bytes >= MIN_BYTES && bytes <= MAX_BYTES;
}

/** Returns an uninitialized buffer that is not pooled. */
export function takeOnce(bytes: number): Buffer {
  if (bytes >= MIN_BYTES) {
    return Buffer.allocUnsafeSlow(bytes);
  }
  if (stripUsed + bytes > strip.length) {
    strip = Buffer.allocUnsafeSlow(STRIP_BYTES);
    stripUsed = 0;
  }
  const start = stripUsed;
  stripUsed += bytes;
  return strip.subarray(start, stripUsed);
}

function endTurn(): void {
  for (const buf of cooling) {
    FREE[sizeClass(buf.length)]?.push(new WeakRef(buf));
  }
  cooling = [];
}

/** Rounds up to a power of two or a quarter step between two powers. */
function sizeFor(bytes: number): number {
  const quarter = quarterFor(bytes);
  return Math.ceil(bytes / quarter) * quarter;
}

function sizeClass(bytes: number): number {
  const quarter = quarterFor(bytes);
  return 4 * Math.clz32(quarter) + (Math.ceil(bytes / quarter) & 3);
}

function quarterFor(bytes: number): number {
  return 1 << (29 - Math.clz32(bytes - 1));
}
