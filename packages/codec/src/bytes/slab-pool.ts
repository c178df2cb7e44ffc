// Hot path: per buffer. Bench: bench/slab-pool.bench.ts.
import assert from "node:assert";
import { checkerOf } from "../errors.ts";
import * as is from "../options/rules.ts";

/** Options for a `SlabPool`. */
export interface SlabPoolOptions {
  /** Size of each slab in bytes, 1..2^30. Default 64 KiB, the size of one socket read. */
  readonly slabBytes?: number;
  /** Maximum free slabs to keep; further ones are garbage collected. 0 keeps none. Default 64. */
  readonly maxFreeSlabs?: number;
  /** Detects use after release, at the cost of one allocation per release. Default false. */
  readonly debug?: boolean;
}

/** The default values of `SlabPoolOptions`. */
export const SLAB_POOL_DEFAULTS: Readonly<Required<SlabPoolOptions>> = Object.freeze({
  slabBytes: 64 * 1024,
  maxFreeSlabs: 64,
  debug: false,
});

/** Validates the options and applies defaults. Throws DT_CODEC_OPTIONS listing every problem. A test finds it by its name. @public */
export function resolveSlabPoolOptions(
  input: SlabPoolOptions,
): Readonly<Required<SlabPoolOptions>> {
  return checkerOf("SlabPool").resolve(input, SLAB_POOL_DEFAULTS, {
    slabBytes: is.integer(1, 2 ** 30),
    maxFreeSlabs: is.integer(0, 2 ** 20),
    debug: is.boolean,
  });
}

/**
 * A pool of fixed-size buffers for receiving and encoding. The caller owns a slab from `acquire`
 * until `release`. Releasing a slab invalidates all views of it.
 *
 * In debug mode, `release` detaches the slab's memory. The slab and its views become empty, built-in methods on them
 * throw, indexing returns undefined, `isLive` returns false, and a second release fails an assertion.
 */
export class SlabPool {
  readonly options: Readonly<Required<SlabPoolOptions>>;
  readonly #free: Buffer[] = [];
  #inUseCount = 0;

  constructor(options: SlabPoolOptions = {}) {
    this.options = resolveSlabPoolOptions(options);
  }

  get freeCount(): number {
    return this.#free.length;
  }

  get inUseCount(): number {
    return this.#inUseCount;
  }

  /** Returns a slab with unspecified contents. */
  acquire(): Buffer {
    this.#inUseCount++;
    return this.#free.pop() ?? Buffer.allocUnsafeSlow(this.options.slabBytes);
  }

  /** Returns a slab to the pool. Pass the buffer that `acquire` returned, not a view of it. */
  release(slab: Buffer): void {
    assert(
      slab.length === this.options.slabBytes && slab.byteOffset === 0,
      slab.length === 0 ? "the slab was already released" : "not a slab of this pool",
    );
    assert(this.#inUseCount > 0, "more slabs were released than acquired");
    this.#inUseCount--;
    const kept = this.options.debug ? takeAway(slab) : slab;
    if (this.#free.length < this.options.maxFreeSlabs) {
      this.#free.push(kept);
    }
  }

  /** Whether a slab or a view of it is still attached to its memory. Always true outside debug mode. */
  isLive(view: Buffer): boolean {
    const { buffer } = view;
    return !(buffer instanceof ArrayBuffer && buffer.detached);
  }
}

function takeAway(slab: Buffer): Buffer {
  const { buffer } = slab;
  assert(buffer instanceof ArrayBuffer, "not a slab of this pool");
  return Buffer.from(buffer.transfer());
}
