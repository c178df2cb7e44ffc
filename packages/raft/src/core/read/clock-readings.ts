/**
 * The clock readings that a follower reported to the leader. A reading is covered, and may be echoed,
 * once a quorum has acknowledged a message sent after it arrived. The oldest pending reading is kept
 * along with the newest, because otherwise each new reading would restart the wait.
 */
export class ClockReadings {
  /** The follower's run that the readings belong to. */
  run = 0;
  coveredMs = 0;
  /** The follower's clock reading (0 = none), and its arrival time on the leader's clock. */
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

  /** Records that a quorum acknowledged a message that the leader sent at `sentMs`. */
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

  /** Returns the state for `digestCore`. */
  values(): number[] {
    const oldest = [this.#oldestMs, this.#oldestHeardMs];
    return [this.run, this.coveredMs, ...oldest, this.#newestMs, this.#newestHeardMs];
  }

  #setOldest(clockMs: number, heardMs: number): void {
    this.#oldestMs = clockMs;
    this.#oldestHeardMs = heardMs;
  }
}
