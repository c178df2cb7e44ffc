/** A cruise with fewer batches has cost more than it saved. */
const GOOD_ITEMS = 8;
/** In heartbeat intervals. */
const FIRST_PAUSE = 2;
const LONGEST_PAUSE = 64;

/** Keeps a member from cruising for a while when nothing comes of it, as in a group that is read or has few writes. */
export class CruisePause {
  #untilMs = -Infinity;
  /** The next one; 0 = the last cruise was good, and one that is not is forgiven. */
  #intervals = 0;

  isOver(nowMs: number): boolean {
    return nowMs >= this.#untilMs;
  }

  /** A leader's cruise has ended with so many batches. */
  ended(items: number, nowMs: number, heartbeatMs: number): void {
    if (items >= GOOD_ITEMS) {
      this.#intervals = 0;
    } else {
      this.#fail(nowMs, heartbeatMs);
    }
  }

  /** A leader could not begin one. */
  missed(nowMs: number, heartbeatMs: number): void {
    this.#intervals = Math.max(FIRST_PAUSE, this.#intervals);
    this.#fail(nowMs, heartbeatMs);
  }

  /** The program needs what only the core knows. */
  shun(nowMs: number, heartbeatMs: number): void {
    this.#untilMs = nowMs + LONGEST_PAUSE * heartbeatMs;
  }

  #fail(nowMs: number, heartbeatMs: number): void {
    this.#untilMs = Math.max(this.#untilMs, nowMs + this.#intervals * heartbeatMs);
    this.#intervals = Math.min(LONGEST_PAUSE, Math.max(FIRST_PAUSE, 2 * this.#intervals));
  }
}
