import type { Call } from "../workloads/application.ts";

/** Each result is a counter of one group. A call must not return less than an `earlier` one that had ended before it began. */
export function staleResults(
  what: string,
  calls: readonly Call<number>[],
  earlier: readonly Call<number>[] = calls,
): string[] {
  return calls.flatMap(({ startMs, result = Infinity }) => {
    const newer = earlier.find((each) => each.endMs < startMs && (each.result ?? 0) > result);
    return newer
      ? `a call at ${Math.round(startMs)} ms found ${what} ${result} after ${newer.result}`
      : [];
  });
}
