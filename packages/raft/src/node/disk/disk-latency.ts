// Hot path: per write of a turn.

const WINDOW_MS = 1000;
/** What was measured longer ago says nothing about the present. */
const LASTS_MS = 10_000;

/** How long the writes of this node take until they are durable. */
export class DiskLatency {
  #underWay = 0;
  /** Start of the oldest write in flight, which mostly is the only one, and of those behind it. */
  #oldestMs = 0;
  readonly #laterMs: number[] = [];
  #windowMs = 0;
  #sumMs = 0;
  #count = 0;
  /** Mean of the last window in which writes ended, and when that was. */
  #lastMs = 0;
  #lastAtMs = -Infinity;

  /** Writes that have started and not ended. */
  get underWay(): number {
    return this.#underWay;
  }

  started(nowMs: number): void {
    if (this.#underWay++ === 0) {
      this.#oldestMs = nowMs;
    } else {
      this.#laterMs.push(nowMs);
    }
  }

  /** The oldest write has ended. */
  ended(nowMs: number): void {
    const startedMs = this.#oldestMs;
    if (--this.#underWay > 0) {
      this.#oldestMs = this.#laterMs.shift() as number;
    }
    if (nowMs - this.#windowMs >= WINDOW_MS) {
      this.#closeWindow();
      this.#windowMs = nowMs;
    }
    this.#sumMs += nowMs - startedMs;
    this.#count++;
    this.#lastAtMs = nowMs;
  }

  /** Milliseconds of a write; as long as one hangs, at least its age. 0 = none was made lately. */
  writeMs(nowMs: number): number {
    const oldestMs = this.#underWay > 0 ? this.#oldestMs : nowMs;
    const isFresh = nowMs - this.#lastAtMs < LASTS_MS;
    const meanMs = this.#count === 0 ? this.#lastMs : this.#sumMs / this.#count;
    return Math.max(nowMs - oldestMs, isFresh ? Math.max(meanMs, MEASURED_MS) : 0);
  }

  #closeWindow(): void {
    this.#lastMs = this.#count === 0 ? 0 : this.#sumMs / this.#count;
    this.#sumMs = 0;
    this.#count = 0;
  }
}

/** Tells a disk that is faster than the clock from one that was not used. */
const MEASURED_MS = 0.01;
