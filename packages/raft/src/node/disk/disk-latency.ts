// Hot path: per write of a turn.

const WINDOW_MS = 1000;
/** Older measurements are ignored. */
const LASTS_MS = 10_000;

/** Measures how long this node's writes take to become durable. */
export class DiskLatency {
  /** The number of writes in flight. */
  inFlight = 0;
  /** Start times of the oldest in-flight write, usually the only one, and of the later ones. */
  #oldestMs = 0;
  readonly #laterMs: number[] = [];
  #windowMs = 0;
  #sumMs = 0;
  #count = 0;
  /** The time of the last completion. */
  #lastAtMs = -Infinity;

  started(nowMs: number): void {
    if (this.inFlight++ === 0) {
      this.#oldestMs = nowMs;
    } else {
      this.#laterMs.push(nowMs);
    }
  }

  /** Records that the oldest write has completed. */
  ended(nowMs: number): void {
    const startedMs = this.#oldestMs;
    if (--this.inFlight > 0) {
      this.#oldestMs = this.#laterMs.shift() as number;
    }
    if (nowMs - this.#windowMs >= WINDOW_MS) {
      this.#sumMs = 0;
      this.#count = 0;
      this.#windowMs = nowMs;
    }
    this.#sumMs += nowMs - startedMs;
    this.#count++;
    this.#lastAtMs = nowMs;
  }

  /**
   * Returns the write latency in ms, at least the age of the oldest in-flight write. 0 if there were no recent writes.
   */
  writeMs(nowMs: number): number {
    const oldestMs = this.inFlight > 0 ? this.#oldestMs : nowMs;
    const isFresh = nowMs - this.#lastAtMs < LASTS_MS;
    const meanMs = isFresh ? Math.max(this.#sumMs / this.#count, MEASURED_MS) : 0;
    return Math.max(nowMs - oldestMs, meanMs);
  }
}

/** The minimum reported latency. Distinguishes a disk that is faster than the clock's resolution from an idle one. */
const MEASURED_MS = 0.01;
