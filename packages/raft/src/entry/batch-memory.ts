// Hot path: per batch. Bench: packages/raft-log-file/bench/replicate.bench.ts. No closures, no promises.

/** Smaller memory is not used again: to keep count of it would cost as much as it does. */
const MIN_BYTES = 4 << 10;
/** It is cut from one piece of this size, which goes when none of its batches is needed: soon, as all come at a time. */
const STRIP_BYTES = 64 << 10;
const MAX_BYTES = 8 << 20;
/** Memory that is used again is at most so many times what was asked for. */
const MAX_EXCESS = 2;
/** Kept free, of all sizes together; more is left to the garbage collector. */
const MAX_FREE_BYTES = 64 << 20;

/** Free buffers by `sizeClass`. */
const FREE: Buffer[][] = Array.from({ length: 4 * 32 }, () => []);
let freeBytes = 0;
/**
 * Those beyond the limit, by `sizeClass`, as long as the collector leaves them: V8 marks the whole heap for every 64 MB of new
 * buffers, and a node with many groups would ask for more than that with each burst of writes.
 */
const SURPLUS: WeakRef<Buffer>[][] = Array.from({ length: 4 * 32 }, () => []);
/** Given back in this turn of the event loop: something of the turn may still look at them. */
let cooling: Buffer[] = [];
/** What small memory is cut from, and how much of it is taken. */
let strip: Buffer = Buffer.alloc(0);
let stripUsed = 0;

/**
 * Where batches have their bytes, to be used again when nobody needs them: new memory costs more than what is done with
 * it, and its collection as much again. Each batch is one use, which ends when its last holder gives it back with `release`.
 * Who keeps a batch, and forgets it, leaves the memory to the garbage collector.
 */
export class BatchMemory {
  readonly buf: Buffer;
  #uses = 1;

  private constructor(buf: Buffer) {
    this.buf = buf;
  }

  /** At least `bytes` long, with anything in them. */
  static take(bytes: number): BatchMemory {
    if (!isReusable(bytes)) {
      return new BatchMemory(takeOnce(bytes));
    }
    // Somewhat larger memory will do: else each size keeps as much as it has ever needed at once.
    for (let size = sizeFor(bytes); size <= bytes * MAX_EXCESS; size = sizeFor(size + 1)) {
      const buf = FREE[sizeClass(size)]?.pop();
      if (buf !== undefined) {
        freeBytes -= buf.length;
        return new BatchMemory(buf);
      }
    }
    return new BatchMemory(takeSurplus(sizeFor(bytes)) ?? Buffer.allocUnsafeSlow(sizeFor(bytes)));
  }

  /** One more needs it. */
  keep(): void {
    this.#uses++;
  }

  /** So many need it from now on, instead of the one who has it. */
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
      throw new Error("the memory of a batch was given back more often than it was taken");
    }
    if (this.#uses === 0 && isReusable(this.buf.length)) {
      if (cooling.length === 0) {
        setImmediate(endTurn);
      }
      cooling.push(this.buf);
    }
  }
}

/** Whether memory of this size is ever used again. */
export function isReusable(bytes: number): boolean {
  return bytes >= MIN_BYTES && bytes <= MAX_BYTES;
}

/** Memory that is not, with anything in it. */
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

function takeSurplus(size: number): Buffer | null {
  const surplus = SURPLUS[sizeClass(size)] ?? [];
  let buf: Buffer | undefined;
  while (buf === undefined && surplus.length > 0) {
    buf = surplus.pop()?.deref();
  }
  return buf ?? null;
}

function endTurn(): void {
  for (const buf of cooling) {
    if (freeBytes + buf.length <= MAX_FREE_BYTES) {
      freeBytes += buf.length;
      FREE[sizeClass(buf.length)]?.push(buf);
    } else {
      SURPLUS[sizeClass(buf.length)]?.push(new WeakRef(buf));
    }
  }
  cooling = [];
}

/** Sizes are powers of two and the quarters between them. */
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
