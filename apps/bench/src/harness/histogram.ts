/** Latencies are capped at one minute. */
const MAX_US = 60_000_000;
/** Each doubling of the latency has 2 ** 10 buckets. */
const BUCKET_BITS = 10;

export interface Percentiles {
  readonly p50Us: number;
  readonly p99Us: number;
  readonly p999Us: number;
  readonly maxUs: number;
}

/** Latencies in microseconds, with three significant digits. */
export class LatencyHistogram {
  count = 0;
  readonly #counts = new Float64Array(bucketOf(MAX_US) + 1);
  #maxUs = 0;

  /** Records `count` operations with a latency in milliseconds. */
  recordMs(ms: number, count: number = 1): void {
    const us = Math.min(Math.max(Math.round(ms * 1000), 1), MAX_US);
    (this.#counts[bucketOf(us)] as number) += count;
    this.count += count;
    this.#maxUs = Math.max(this.#maxUs, us);
  }

  percentiles(): Percentiles {
    const maxUs = this.#maxUs;
    // A percentile is the upper bound of its bucket, which may exceed the largest value.
    const at = (perMille: number): number => {
      let left = (this.count * perMille) / 1000;
      const bucket = this.#counts.findIndex((count) => (left -= count) <= 0);
      const shift = Math.max((bucket >> BUCKET_BITS) - 1, 0);
      return Math.min(((bucket - (shift << BUCKET_BITS) + 1) << shift) - 1, maxUs);
    };
    return { p50Us: at(500), p99Us: at(990), p999Us: at(999), maxUs };
  }
}

function bucketOf(us: number): number {
  const shift = Math.max(31 - BUCKET_BITS - Math.clz32(us), 0);
  return (shift << BUCKET_BITS) + (us >> shift);
}
