/** A wait lasts at most this many times its limit. */
const MAX_LIMITS = 10;

/**
 * The timeout for a simulated cluster to converge. It is extended while members keep applying
 * entries, because one that receives an entry at a time is slow but not stuck.
 */
export class Patience {
  readonly #limitMs: number;
  readonly #lastMs: number;
  /** Returns the total number of entries that all members have applied. */
  readonly #applied: () => number;
  #endMs: number;
  #before: number;

  constructor(nowMs: number, limitMs: number, applied: () => number) {
    this.#limitMs = limitMs;
    this.#lastMs = nowMs + MAX_LIMITS * limitMs;
    this.#applied = applied;
    this.#endMs = nowMs + limitMs;
    this.#before = applied();
  }

  /** Whether nothing was applied for a whole limit, or all extensions are used up. */
  isOver(nowMs: number): boolean {
    if (nowMs <= this.#endMs) {
      return false;
    }
    const applied = this.#applied();
    const isMoving = applied !== this.#before && nowMs <= this.#lastMs;
    this.#before = applied;
    this.#endMs = nowMs + this.#limitMs;
    return !isMoving;
  }
}
