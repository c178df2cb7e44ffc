import { code, described, page, table } from "./markdown.ts";
import { docComment, importBuilt } from "./source.ts";

const SOURCE = "apps/server/src/metrics/definitions.ts";

interface Metric {
  readonly name: string;
  readonly type: string;
  readonly help: string;
  readonly labels: readonly string[];
}

export async function metricsPage(): Promise<string> {
  const { METRICS } = await importBuilt<{ METRICS: Record<string, Metric[]> }>(SOURCE);
  return page("Metrics", SOURCE, [
    docComment("METRICS", SOURCE),
    "[Monitoring](../operations/monitoring.md) has alert rules and a dashboard.",
    ...Object.entries(METRICS).flatMap(([title, metrics]) => [
      `## ${title}`,
      table(["Metric", "Type", "Labels", "Meaning"], metrics.map(metricRow)),
    ]),
  ]);
}

export function metricRow({ name, type, labels, help }: Metric): string[] {
  return [code(name), type, labels.map(code).join(", ") || "None", described(name, help)];
}
