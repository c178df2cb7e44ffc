/** One value of a metric, with its labels. */
export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Samples by metric name. */
export type Metrics = ReadonlyMap<string, readonly Sample[]>;

const LINE = /^(?<name>[a-z_]\w*)(?:\{(?<labels>.*)\})? (?<value>\S+)$/iu;
const LABEL = /(?<name>\w+)="(?<text>(?:[^"\\]|\\.)*)"/gu;

/** Parses the Prometheus text format as the nodes write it. */
export function parseMetrics(text: string): Metrics {
  const metrics = new Map<string, Sample[]>();
  for (const line of text.split("\n")) {
    const { name, labels = "", value = "" } = LINE.exec(line)?.groups ?? {};
    if (name !== undefined) {
      const samples = metrics.get(name) ?? [];
      samples.push({ labels: parseLabels(labels), value: parseValue(value) });
      metrics.set(name, samples);
    }
  }
  return metrics;
}

function parseLabels(text: string): Record<string, string> {
  const pairs = Array.from(text.matchAll(LABEL), ({ groups = {} }) => [
    groups["name"],
    (groups["text"] ?? "").replaceAll(/\\(.)/gu, (_, each: string) => (each === "n" ? "\n" : each)),
  ]);
  return Object.fromEntries(pairs) as Record<string, string>;
}

function parseValue(text: string): number {
  return text.endsWith("Inf") ? Infinity * (text.startsWith("-") ? -1 : 1) : Number(text);
}
