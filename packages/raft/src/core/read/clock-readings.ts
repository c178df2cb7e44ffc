/**
 * Readings of one follower's clock that its leader was told, and the newest one that it may give back: a quorum has
 * answered what the leader sent after it had heard of that. The oldest one that waits is kept beside the newest, else each
 * new one would begin to wait anew.
 */
export class ClockReadings {
  /** The run of the follower that they are of. */
  run = 0;
  coveredMs = 0;
  /** What the follower's clock showed, 0 for no reading, and when the leader was told so by its own clock. */
  #oldestMs = 0;
  #oldestHeardMs = 0;
  #newestMs = 0;
  #newestHeardMs = 0;

  note(clockMs: number, run: number, nowMs: number): void {
    if (run !== this.run) {
      this.clear();
      this.run = run;
    }
    this.#newestMs = clockMs;
    this.#newestHeardMs = nowMs;
    if (this.#oldestMs === 0) {
      this.#setOldest(clockMs, nowMs);
    }
  }

  /** A quorum has answered a message that the leader sent at `sentMs`. */
  cover(sentMs: number): void {
    if (this.#newestMs > 0 && sentMs > this.#newestHeardMs) {
      this.coveredMs = this.#newestMs;
      this.#setOldest(0, 0);
    } else if (this.#oldestMs > 0 && sentMs > this.#oldestHeardMs) {
      this.coveredMs = this.#oldestMs;
      this.#setOldest(this.#newestMs, this.#newestHeardMs);
    }
  }

  clear(): void {
    this.run = 0;
    this.coveredMs = 0;
    this.#newestMs = 0;
    this.#newestHeardMs = 0;
    this.#setOldest(0, 0);
  }

  clone(): ClockReadings {
    const copy = new ClockReadings();
    copy.note(this.#newestMs, this.run, this.#newestHeardMs);
    copy.coveredMs = this.coveredMs;
    copy.#setOldest(this.#oldestMs, this.#oldestHeardMs);
    return copy;
  }

  /** Everything that decides about the future. */
  values(): number[] {
    const oldest = [this.#oldestMs, this.#oldestHeardMs];
    return [this.run, this.coveredMs, ...oldest, this.#newestMs, this.#newestHeardMs];
  }

  #setOldest(clockMs: number, heardMs: number): void {
    this.#oldestMs = clockMs;
    this.#oldestHeardMs = heardMs;
  }
}
