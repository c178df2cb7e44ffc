// Hot path: per 16 KiB of a cruise. Bench: dt bench groups.
import { BatchMemory } from "../../entry/batch-memory.ts";

export const CHUNK_BYTES: number = 16 << 10;
const SLAB_BYTES = 1 << 20;

/** `CHUNK_BYTES` of `buf`, from `start` on: one use of `memory`, where there is one. */
export interface Chunk {
  readonly buf: Buffer;
  readonly start: number;
  readonly memory: BatchMemory | undefined;
}

/**
 * Where the cruises of a node gather their entries. Many share a buffer, which stays in the processor's caches; one for each
 * would have to be fetched for every entry.
 */
export class Chunks {
  #slab: BatchMemory | null = null;
  #used = 0;

  /** `isReused` as `reusesMemory` says. */
  take(isReused: boolean): Chunk {
    if (!isReused) {
      return { buf: Buffer.allocUnsafeSlow(CHUNK_BYTES), start: 0, memory: undefined };
    }
    if (this.#slab === null || this.#used === SLAB_BYTES) {
      this.release();
      this.#slab = BatchMemory.take(SLAB_BYTES);
    }
    const start = this.#used;
    this.#used += CHUNK_BYTES;
    this.#slab.keep();
    return { buf: this.#slab.buf, start, memory: this.#slab };
  }

  /** None is needed for now. */
  release(): void {
    this.#slab?.release();
    this.#slab = null;
    this.#used = 0;
  }
}
