// Hot path: per batch. Bench: apps/bench mq. No closures and no allocation, except once a second.

const INTERVAL_MS = 1000;
const MAX_INTERVALS = 256;

/** The messages before `endOffset` had arrived at `stampMs`. */
interface Interval {
  endOffset: number;
  stampMs: number;
}

/**
 * Approximate arrival times of a partition's messages, for metrics. They are not replicated. The offset index is too
 * sparse for this in a topic with little traffic.
 */
export class Arrivals {
  #intervals: Interval[] = [];
  #startMs = 0;

  add(endOffset: number, stampMs: number): void {
    const last = this.#intervals.at(-1);
    if (last !== undefined && Math.abs(stampMs - this.#startMs) < INTERVAL_MS) {
      last.endOffset = endOffset;
      last.stampMs = stampMs;
    } else {
      this.#startMs = stampMs;
      this.#intervals.push({ endOffset, stampMs });
    }
  }

  get isFull(): boolean {
    return this.#intervals.length > MAX_INTERVALS;
  }

  /** Keeps the intervals that contain `offsets`, and every second one of the others from there on. */
  thin(offsets: readonly number[]): void {
    const needed = new Set(offsets.map((offset) => this.#find(offset)));
    const first = Math.min(...offsets);
    this.#intervals = this.#intervals.filter(
      (interval, at) => needed.has(interval) || (at % 2 === 0 && interval.endOffset > first),
    );
  }

  /** The message at `offset` had arrived by this time. Infinity if no time is known. */
  latestMsOf(offset: number): number {
    return this.#find(offset)?.stampMs ?? Infinity;
  }

  clear(): void {
    this.#intervals = [];
  }

  #find(offset: number): Interval | undefined {
    return this.#intervals.find(({ endOffset }) => endOffset > offset);
  }
}
