import type { LagHistory } from "@dt/console/answers";
import { lagOf } from "@dt/mq/internal";
import type { OffsetSeries } from "../../../gen/monitor.ts";
import { SAMPLE_SECONDS, START } from "./offset-history.ts";

/**
 * Computes each consumer group's lag on a topic from the nodes' offset series. `groupIds` are the topic's partitions.
 */
export function lagOverTime(
  series: readonly OffsetSeries[],
  groupIds: readonly number[],
  from: number,
  to: number,
): LagHistory {
  const looks = Array.from({ length: Math.max(0, to - from) }, (_, at) => from + at);
  /** A replica may lag, so the highest offset wins. */
  const offsetsOf = (same: readonly OffsetSeries[]): (number | null)[] =>
    same
      .map((each) => valuesAt(each, looks))
      .reduce<(number | null)[]>(
        (sum, values) => sum.map((value, at) => higher(value, values[at] ?? null)),
        looks.map(() => null),
      );
  const numbers = new Map(groupIds.map((groupId, at) => [groupId, at]));
  const byPartition = Map.groupBy(
    series.filter(({ consumerGroup }) => consumerGroup === ""),
    ({ partition }) => numbers.get(partition) ?? -1,
  );
  const ranges = new Map<number, (number | null)[][]>();
  /** The start and end offsets. Computed lazily, only for partitions that have consumers. */
  const rangeOf = (partition: number): (number | null)[][] => {
    const own = byPartition.get(partition) ?? [];
    const known =
      ranges.get(partition) ??
      [START, ""].map((kind) => offsetsOf(own.filter(({ topic }) => topic === kind)));
    ranges.set(partition, known);
    return known;
  };
  const consumers = Map.groupBy(
    series.filter(({ consumerGroup }) => consumerGroup !== ""),
    ({ consumerGroup }) => consumerGroup,
  );
  return {
    times: looks.map((sample) => sample * SAMPLE_SECONDS),
    consumers: Array.from(consumers, ([group, own]) => {
      const positions = Map.groupBy(own, ({ partition }) => partition);
      const lags = Array.from(positions, ([partition, same]) => {
        const [starts = [], ends = []] = rangeOf(partition);
        return offsetsOf(same).map((offset, at) => {
          const [startOffset, nextOffset] = [starts[at] ?? 0, ends[at] ?? null];
          return offset === null || nextOffset === null
            ? null
            : lagOf(offset, { startOffset, nextOffset });
        });
      });
      return { group, lags: looks.map((_, at) => total(lags.map((lag) => lag[at] ?? null))) };
    }).toSorted((a, b) => (a.group < b.group ? -1 : 1)),
  };
}

/** Returns the last known offset at each sample time, or null before the first one. */
function valuesAt({ looks, offsets }: OffsetSeries, wanted: readonly number[]): (number | null)[] {
  let next = 0;
  return wanted.map((sample) => {
    while (next < looks.length && (looks[next] ?? 0) <= sample) {
      next++;
    }
    return offsets[next - 1] ?? null;
  });
}

function higher(a: number | null, b: number | null): number | null {
  return a === null || b === null ? (a ?? b) : Math.max(a, b);
}

/** Returns null if no lag is known. */
function total(lags: readonly (number | null)[]): number | null {
  const known = lags.filter((lag) => lag !== null);
  return known.length === 0 ? null : known.reduce((sum, lag) => sum + lag, 0);
}
