/**
 * Timestamps of the entries that a leader appends: its wall clock, and never back. While that clock is behind the last
 * timestamp they go on at half speed, until it has caught up.
 */
export class LogClock {
  /** The last timestamp. */
  #stampMs = 0;
  /** The last timestamp that was the wall clock's, and the monotonic time when it was given. */
  #fromMs = 0;
  #fromNowMs = 0;

  /** A leadership begins behind an entry with this timestamp. */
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
