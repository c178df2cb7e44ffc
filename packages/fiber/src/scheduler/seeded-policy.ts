import type { Runnable, SchedulingPolicy } from "./scheduling-policy.ts";

/** Picks a ready runnable pseudo-randomly from `seed`. With a `VirtualClock`, each seed reproduces one interleaving. */
export class SeededPolicy implements SchedulingPolicy {
  readonly #ready: Runnable[] = [];
  #random: number;

  /** `seed` may be any integer. Only its low 32 bits are used. */
  constructor(seed: number) {
    this.#random = seed | 0;
  }

  get size(): number {
    return this.#ready.length;
  }

  push(runnable: Runnable): void {
    this.#ready.push(runnable);
  }

  pop(): Runnable | null {
    const ready = this.#ready;
    const last = ready.pop();
    if (last === undefined) {
      return null;
    }
    const index = this.#next() % (ready.length + 1);
    const chosen = ready[index];
    if (chosen === undefined) {
      return last;
    }
    ready[index] = last;
    return chosen;
  }

  /** A Weyl sequence with period 2^32, mixed by the MurmurHash3 finalizer. */
  #next(): number {
    this.#random = (this.#random + 0x9e3779b9) | 0;
    let mixed = this.#random;
    mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
    mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
    return (mixed ^ (mixed >>> 16)) >>> 0;
  }
}
