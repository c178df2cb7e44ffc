/**
 * Generates monotonic entry timestamps from the leader's wall clock. While the wall clock is behind
 * the last timestamp, timestamps advance at half speed until it catches up.
 */
export class LogClock {
  /** The last timestamp. */
  #timestampMs = 0;
  /** The last timestamp taken from the wall clock, and the monotonic time at that moment. */
  #fromMs = 0;
  #fromNowMs = 0;

  /** Continues after an entry with this timestamp, for example at the start of a leadership. */
  startAfter(timestampMs: number, nowMs: number): void {
    this.#timestampMs = timestampMs;
    this.#fromMs = timestampMs;
    this.#fromNowMs = nowMs;
  }

  next(wallMs: number, nowMs: number): number {
    if (wallMs >= this.#timestampMs) {
      this.startAfter(wallMs, nowMs);
    } else {
      const slowMs = this.#fromMs + Math.floor((nowMs - this.#fromNowMs) / 2);
      this.#timestampMs = Math.max(this.#timestampMs, slowMs);
    }
    return this.#timestampMs;
  }

  clone(): LogClock {
    const copy = new LogClock();
    copy.#timestampMs = this.#timestampMs;
    copy.#fromMs = this.#fromMs;
    copy.#fromNowMs = this.#fromNowMs;
    return copy;
  }
}
