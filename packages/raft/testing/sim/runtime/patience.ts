/** So many limits a wait takes at most. */
const MAX_LIMITS = 10;

/**
 * How long a simulated cluster may take to come to rest: members that get one entry at a time are slow, and not stuck, as
 * long as they apply more of them.
 */
export class Patience {
  readonly #limitMs: number;
  readonly #lastMs: number;
  /** Entries that all members together have applied. */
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

  /** Whether nothing was applied for a whole limit, or all limits are used up. */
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
