/** Returns the median. For an even count, returns the upper of the two middle values. */
export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0;
}

/** The run with the median throughput. */
export function medianRun<Run extends { readonly opsPerSec: number }>(runs: readonly Run[]): Run {
  const run = runs.toSorted((a, b) => a.opsPerSec - b.opsPerSec)[runs.length >> 1];
  if (run === undefined) {
    throw new Error("there are no runs");
  }
  return run;
}

export function sum<Item>(items: readonly Item[], valueOf: (item: Item) => number): number {
  return items.reduce((total, item) => total + valueOf(item), 0);
}

export function rounded(value: number, digits: number = 2): number {
  return Math.round(value * 10 ** digits) / 10 ** digits;
}
