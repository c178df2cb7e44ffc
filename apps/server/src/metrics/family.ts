import type { Metric } from "@dt/rpc";
import { BUCKET_SECONDS, type LatencyHistogram } from "@dt/rpc/internal";

export type Labels = Readonly<Record<string, string | number>>;

/** One line of a metric. */
export interface Sample {
  /** The metric's name, or that of a histogram's series. */
  readonly name: string;
  readonly labels: Labels;
  readonly value: number;
}

/** A metric with all its current samples. A counter's name ends in `_total`. */
export interface Family {
  readonly name: string;
  readonly type: Metric["type"];
  readonly help: string;
  readonly samples: readonly Sample[];
}

const NO_LABELS: Labels = {};

/** A value that only increases during the life of the process. */
export function counter(name: string, help: string, value: number | readonly Value[]): Family {
  return { name, type: "counter", help, samples: samplesOf(name, value) };
}

export function gauge(name: string, help: string, value: number | readonly Value[]): Family {
  return { name, type: "gauge", help, samples: samplesOf(name, value) };
}

export function histogram(name: string, help: string, times: LatencyHistogram): Family {
  const buckets = times.cumulative().map((value, index) => ({
    name: `${name}_bucket`,
    labels: { le: BUCKET_SECONDS[index] ?? Infinity },
    value,
  }));
  const sum = { name: `${name}_sum`, labels: NO_LABELS, value: times.sumSeconds };
  const count = { name: `${name}_count`, labels: NO_LABELS, value: times.count };
  return { name, type: "histogram", help, samples: [...buckets, sum, count] };
}

/** Converts a metric of @dt/rpc. */
export async function familyOf(metric: Metric): Promise<Family> {
  const { name, type, help, values } = await metric.get();
  const samples = values.map(({ metricName = name, labels, value }) => {
    const { le } = labels;
    return {
      name: metricName,
      labels: le === undefined ? labels : { ...labels, le: le === "+Inf" ? Infinity : le },
      value,
    };
  });
  return { name, type, help, samples };
}

/** One labeled value of a metric. */
export interface Value {
  readonly labels: Labels;
  readonly value: number;
}

function samplesOf(name: string, value: number | readonly Value[]): Sample[] {
  return typeof value === "number"
    ? [{ name, labels: NO_LABELS, value }]
    : value.map((each) => ({ name, ...each }));
}
