/**
 * Generates monotonic entry timestamps from the leader's wall clock. While the wall clock is behind
 * the last timestamp, timestamps advance at half speed until it catches up.
 */
export class LogClock {
  /** The last timestamp. */
  #stampMs = 0;
  /** The last timestamp taken from the wall clock, and the monotonic time at that moment. */
  #fromMs = 0;
  #fromNowMs = 0;

  /** Continues after an entry with this timestamp, for example at the start of a leadership. */
  startAfter(stampMs: number, nowMs: number): void {
    this.#stampMs = stampMs;
    this.#fromMs = stampMs;
    this.#fromNowMs = nowMs;
  }

  next(wallMs: number, nowMs: number): number {
    if (wallMs >= this.#stampMs) {
      this.startAfter(wallMs, nowMs);
    } else {
      const slowMs = this.#fromMs + Math.floor((nowMs - this.#fromNowMs) / 2);
      this.#stampMs = Math.max(this.#stampMs, slowMs);
    }
    return this.#stampMs;
  }

  clone(): LogClock {
    const copy = new LogClock();
    copy.#stampMs = this.#stampMs;
    copy.#fromMs = this.#fromMs;
    copy.#fromNowMs = this.#fromNowMs;
    return copy;
  }
}
