import { BUCKET_SECONDS, type LatencyHistogram, type Metric } from "@dt/rpc";

export type Labels = Readonly<Record<string, string | number>>;

/** One line of a metric. */
export interface Sample {
  /** The name of the metric, or of the series of a histogram that it belongs to. */
  readonly name: string;
  readonly labels: Labels;
  readonly value: number;
}

/** A metric with all its values at one moment. The name of a counter ends in `_total`. */
export interface Family {
  readonly name: string;
  readonly type: Metric["type"];
  readonly help: string;
  readonly samples: readonly Sample[];
}

const NO_LABELS: Labels = {};

/** A value that only grows, until the process ends. */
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

/** What a metric of @dt/rpc says. */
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

/** One of several values of a metric. */
export interface Value {
  readonly labels: Labels;
  readonly value: number;
}

function samplesOf(name: string, value: number | readonly Value[]): Sample[] {
  return typeof value === "number"
    ? [{ name, labels: NO_LABELS, value }]
    : value.map((each) => ({ name, ...each }));
}
