// Hot path: per chunk and request. Bench: apps/server/bench/kafka.bench.ts.
import { SlabPool } from "@dt/codec";
import { ProtocolError } from "../protocol/protocol-error.ts";

const KIB = 1024;

/** Of the sizes that batches mostly have. New memory for each of them keeps the garbage collector busy. */
const POOLS: readonly SlabPool[] = [
  new SlabPool({ slabBytes: (256 + 16) * KIB, maxFreeSlabs: 16 }),
  new SlabPool({ slabBytes: (1024 + 64) * KIB, maxFreeSlabs: 8 }),
];
/** Less is taken from the memory that Node shares out; what no slab holds begins with so much, and grows as it comes. */
const FIRST_BYTES = 64 * KIB;
const GROWTH = 4;
const LENGTH_BYTES = 4;
const NOTHING = Buffer.alloc(0);

/** A request without its length, until `release`. */
export class ReceivedFrame {
  readonly bytes: Buffer;
  readonly #pool: SlabPool | null;
  readonly #slab: Buffer;

  constructor(pool: SlabPool | null, slab: Buffer, byteLength: number) {
    this.bytes = slab.subarray(0, byteLength);
    this.#pool = pool;
    this.#slab = slab;
  }

  /** Once, when nobody looks at the bytes any more. */
  release(): void {
    this.#pool?.release(this.#slab);
  }
}

/** Puts the requests of one client together. Each is copied once, while it is fresh in the caches. */
export class ReceivedBytes {
  readonly #whole: ReceivedFrame[] = [];
  /** Of the request that is coming. */
  #byteLength = 0;
  #lengthBytes = 0;
  #filled = 0;
  #pool: SlabPool | null = null;
  #memory: Buffer = NOTHING;

  /** Takes chunk[0, end), which may be reused then. Throws a ProtocolError for a request of more than `maxBytes`. */
  push(chunk: Buffer, end: number, maxBytes: number): void {
    let at = 0;
    while (at < end) {
      if (this.#lengthBytes < LENGTH_BYTES) {
        this.#byteLength = (this.#byteLength << 8) | (chunk[at++] as number);
        this.#lengthBytes++;
        if (this.#lengthBytes < LENGTH_BYTES) {
          continue;
        }
        this.#begin(maxBytes);
      }
      const count = Math.min(end - at, this.#byteLength - this.#filled);
      this.#makeRoom(this.#filled + count);
      chunk.copy(this.#memory, this.#filled, at, at + count);
      this.#filled += count;
      at += count;
      if (this.#filled === this.#byteLength) {
        this.#whole.push(new ReceivedFrame(this.#pool, this.#memory, this.#byteLength));
        this.#memory = NOTHING;
        this.#lengthBytes = 0;
      }
    }
  }

  /** The next request that is whole; null while there is none. */
  next(): ReceivedFrame | null {
    return this.#whole.shift() ?? null;
  }

  #begin(maxBytes: number): void {
    const length = this.#byteLength;
    if (length < 0 || length > maxBytes) {
      throw new ProtocolError(`a request of ${length} bytes`);
    }
    this.#filled = 0;
    this.#pool =
      length < FIRST_BYTES
        ? null
        : (POOLS.find(({ options }) => options.slabBytes >= length) ?? null);
    this.#memory = this.#pool?.acquire() ?? Buffer.allocUnsafe(Math.min(length, FIRST_BYTES));
  }

  #makeRoom(byteLength: number): void {
    if (byteLength > this.#memory.length) {
      const grown = Buffer.allocUnsafe(Math.min(this.#byteLength, GROWTH * byteLength));
      this.#memory.copy(grown, 0, 0, this.#filled);
      this.#memory = grown;
    }
  }
}
