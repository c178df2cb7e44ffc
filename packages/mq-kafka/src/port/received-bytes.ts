// Hot path: per chunk and request. Bench: dt bench load kafka.
import { SlabPool } from "@dt/codec";
import { ProtocolError } from "../protocol/protocol-error.ts";

const KIB = 1024;

/** Pools for the most common batch sizes. Allocating for each batch would load the garbage collector. */
const POOLS: readonly SlabPool[] = [
  new SlabPool({ slabBytes: (256 + 16) * KIB, maxFreeSlabs: 16 }),
  new SlabPool({ slabBytes: (1024 + 64) * KIB, maxFreeSlabs: 8 }),
];
/**
 * Smaller requests use an ordinary buffer. A request too large for a slab starts at this size and
 * grows as data arrives.
 */
const FIRST_BYTES = 64 * KIB;
const GROWTH = 4;
const LENGTH_BYTES = 4;
const NOTHING = Buffer.alloc(0);

/** A request without its length prefix, valid until `release`. */
export class ReceivedFrame {
  readonly bytes: Buffer;
  readonly #pool: SlabPool | null;
  readonly #slab: Buffer;

  constructor(pool: SlabPool | null, slab: Buffer, byteLength: number) {
    this.bytes = slab.subarray(0, byteLength);
    this.#pool = pool;
    this.#slab = slab;
  }

  /** Call once, when the bytes are no longer used. */
  release(): void {
    this.#pool?.release(this.#slab);
  }
}

/** Reassembles the requests of one client. Each is copied once, while it is still in the CPU cache. */
export class ReceivedBytes {
  readonly #whole: ReceivedFrame[] = [];
  /** The length of the request being received. */
  #byteLength = 0;
  #lengthBytes = 0;
  #filled = 0;
  #queuedBytes = 0;
  #pool: SlabPool | null = null;
  #memory: Buffer = NOTHING;

  /**
   * Copies chunk[0, end), so the caller may reuse the chunk. Throws a ProtocolError for a request
   * larger than `maxBytes`.
   */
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
        this.#queuedBytes += this.#byteLength;
        this.#memory = NOTHING;
        this.#lengthBytes = 0;
      }
    }
  }

  /**
   * The memory to reserve for the request being received. An announced length counts only once the first part has
   * arrived, so that four bytes cannot claim a large part of the budget.
   */
  get neededBytes(): number {
    if (this.#lengthBytes < LENGTH_BYTES) {
      return 0;
    }
    return this.#filled < FIRST_BYTES ? Math.min(this.#byteLength, FIRST_BYTES) : this.#byteLength;
  }

  /** The size of the complete requests that `next` has not returned yet. */
  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  get hasNext(): boolean {
    return this.#whole.length > 0;
  }

  /** Returns the next complete request, or null. */
  next(): ReceivedFrame | null {
    const frame = this.#whole.shift() ?? null;
    this.#queuedBytes -= frame?.bytes.length ?? 0;
    return frame;
  }

  #begin(maxBytes: number): void {
    const length = this.#byteLength;
    if (length < 0 || length > maxBytes) {
      throw new ProtocolError(
        `a request of ${length} bytes is outside the allowed range of 0 to ${maxBytes}`,
      );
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
