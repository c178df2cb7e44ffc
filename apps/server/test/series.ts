export interface ShownMetric {
  readonly help: string;
  readonly labels: ReadonlySet<string>;
}

const HELP = /^# HELP (?<name>\S+) (?<help>.*)$/u;
const SERIES = /^(?<series>[a-z_]+)(?:\{(?<labels>.*)\})? \S+$/u;

/** Parses Prometheus text, and returns each metric with the union of its series' labels. */
export function readSeries(texts: readonly string[]): ReadonlyMap<string, ShownMetric> {
  const metrics = new Map<string, { help: string; labels: Set<string> }>();
  for (const line of texts.flatMap((text) => text.split("\n"))) {
    const { name, help = "" } = HELP.exec(line)?.groups ?? {};
    if (name !== undefined && !metrics.has(name)) {
      metrics.set(name, { help, labels: new Set() });
    }
    const { series = "", labels = "" } = SERIES.exec(line)?.groups ?? {};
    const metric =
      metrics.get(series) ?? metrics.get(series.replace(/_(?:bucket|sum|count)$/u, ""));
    for (const [, label = ""] of labels.matchAll(/(\w+)="/gu)) {
      metric?.labels.add(label);
    }
  }
  return metrics;
}
