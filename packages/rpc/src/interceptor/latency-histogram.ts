/** The upper bounds of the latency buckets in seconds, as in a Prometheus histogram. */
export const BUCKET_SECONDS: readonly number[] = [
  0.000_05, 0.000_1, 0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1,
  2.5, 5, 10,
];

/** A latency histogram with fixed buckets and constant memory. */
export class LatencyHistogram {
  /** Non-cumulative counts by bucket. The last one is for values above every bound. */
  readonly #counts: number[] = Array.from({ length: BUCKET_SECONDS.length + 1 }, () => 0);
  count = 0;
  sumSeconds = 0;

  record(seconds: number): void {
    let bucket = 0;
    while (bucket < BUCKET_SECONDS.length && seconds > (BUCKET_SECONDS[bucket] as number)) {
      bucket++;
    }
    this.#counts[bucket] = (this.#counts[bucket] as number) + 1;
    this.count++;
    this.sumSeconds += seconds;
  }

  /** The cumulative count for each bound. The last entry, for +Inf, is the total count. */
  cumulative(): number[] {
    let total = 0;
    return this.#counts.map((count) => (total += count));
  }
}
