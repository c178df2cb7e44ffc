import type { Metrics, Sample } from "./parse-metrics.ts";

/** One node's metrics at one point in time. */
export interface Scrape {
  readonly atMs: number;
  readonly metrics: Metrics;
}

type Match = (labels: Sample["labels"]) => boolean;
const ALL: Match = () => true;

/** The difference between two scrapes of a node. */
export class Interval {
  readonly seconds: number;
  readonly #before: Metrics;
  readonly #after: Metrics;

  constructor(before: Scrape, after: Scrape) {
    this.seconds = (after.atMs - before.atMs) / 1000;
    // Counters start at 0 after a process restart.
    const startOf = ({ metrics }: Scrape) => metrics.get("process_start_time_seconds")?.[0]?.value;
    this.#before = startOf(before) === startOf(after) ? before.metrics : new Map();
    this.#after = after.metrics;
  }

  /** Returns the current values. */
  samples(name: string): readonly Sample[] {
    return this.#after.get(name) ?? [];
  }

  /** Returns a counter's increase, summed over the matching samples. */
  growth(name: string, match: Match = ALL): number {
    return sum(this.#after.get(name), match) - sum(this.#before.get(name), match);
  }

  rate(name: string, match: Match = ALL): number {
    return this.seconds > 0 ? this.growth(name, match) / this.seconds : 0;
  }

  /** Returns the increase of each histogram bucket, by upper bound. */
  buckets(name: string, match: Match): Map<number, number> {
    const grown = new Map<number, number>();
    const add = (metrics: Metrics, sign: number): void => {
      for (const { labels, value } of metrics.get(`${name}_bucket`) ?? []) {
        if (match(labels)) {
          const bound = labels["le"] === "+Inf" ? Infinity : Number(labels["le"]);
          grown.set(bound, (grown.get(bound) ?? 0) + sign * value);
        }
      }
    };
    add(this.#after, 1);
    add(this.#before, -1);
    return grown;
  }
}

/**
 * Returns a quantile in milliseconds of a histogram in seconds, merged over several nodes. Returns
 * null without observations.
 */
export function quantileMs(
  intervals: readonly Interval[],
  name: string,
  part: number,
  match: Match = ALL,
): number | null {
  const counts = new Map<number, number>();
  for (const interval of intervals) {
    for (const [bound, count] of interval.buckets(name, match)) {
      counts.set(bound, (counts.get(bound) ?? 0) + count);
    }
  }
  const bounds = [...counts].toSorted(([a], [b]) => a - b);
  const wanted = part * (bounds.at(-1)?.[1] ?? 0);
  let [lower, below] = [0, 0];
  for (const [bound, count] of bounds) {
    if (wanted > 0 && count >= wanted) {
      // The last bucket has no upper bound to interpolate to.
      const upper = bound === Infinity ? lower : bound;
      const seconds = lower + ((upper - lower) * (wanted - below)) / (count - below);
      return Math.round(seconds * 1e6) / 1000;
    }
    [lower, below] = [bound, count];
  }
  return null;
}

function sum(samples: readonly Sample[] | undefined, match: Match): number {
  return (samples ?? []).reduce((all, { labels, value }) => all + (match(labels) ? value : 0), 0);
}
