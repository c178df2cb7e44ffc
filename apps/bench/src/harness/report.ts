import type { Environment } from "./environment.ts";
import type { Percentiles } from "./histogram.ts";

export type Scalar = string | number | boolean | null;

/** Throughput and latencies of one measurement. */
export interface Figures extends Percentiles {
  readonly opsPerSec: number;
  /** Operations that failed. */
  readonly errors: number;
}

/** The outcome of one run; `-o json` prints it as one object. */
export interface Report extends Figures {
  readonly workload: string;
  readonly config: Readonly<Record<string, Scalar>>;
  readonly environment: Environment;
  /** Additional figures of this workload. */
  readonly extra: Readonly<Record<string, Scalar>>;
}

/** Drops the other fields of a result. */
export function figuresOf({ opsPerSec, p50Us, p99Us, p999Us, maxUs, errors }: Figures): Figures {
  return { opsPerSec, p50Us, p99Us, p999Us, maxUs, errors };
}

/** The figures of a measurement that does not time single operations. */
export function throughputOnly(opsPerSec: number): Figures {
  return { opsPerSec, p50Us: 0, p99Us: 0, p999Us: 0, maxUs: 0, errors: 0 };
}

export type OutputFormat = "table" | "json";

/** A report and the failed checks of its run, such as lost writes and log differences. */
export interface CheckedReport {
  readonly report: Report;
  readonly problems: readonly string[];
}

/** Formats a `Report`, the report of a `CheckedReport`, or the fields of any other object. */
export function formatResult(result: object, format: OutputFormat): string {
  const shown = "report" in result ? (result.report as object) : result;
  if ("extra" in shown) {
    return formatReport(shown as Report, format);
  }
  const text = (value: unknown): string =>
    typeof value === "string" ? value : JSON.stringify(value);
  return format === "json"
    ? JSON.stringify(shown, null, 2)
    : alignRows(Object.entries(shown).map(([name, value]) => [name, text(value)]));
}

export function formatReport(report: Report, format: OutputFormat): string {
  if (format === "json") {
    const { workload, config, environment, extra } = report;
    return JSON.stringify(
      { workload, config, ...figuresOf(report), environment, ...extra },
      null,
      2,
    );
  }
  const rows: [string, string][] = [
    ["workload", report.workload],
    ...rowsOf(report.config),
    ["operations/s", grouped(report.opsPerSec)],
    ["p50 / p99 / p99.9 / max us", latencies(report)],
    ["errors", String(report.errors)],
    ...rowsOf(report.extra),
    ...rowsOf({ ...report.environment }),
  ];
  return alignRows(rows);
}

/** Two columns, the first padded. */
export function alignRows(rows: readonly (readonly [string, string])[]): string {
  const width = Math.max(...rows.map(([name]) => name.length));
  return rows.map(([name, value]) => `${name.padEnd(width)}  ${value}`).join("\n");
}

export function grouped(value: number): string {
  return Math.round(value).toLocaleString("en-US");
}

function latencies(report: Percentiles): string {
  return [report.p50Us, report.p99Us, report.p999Us, report.maxUs].map(grouped).join(" / ");
}

export function rowsOf(values: Readonly<Record<string, Scalar>>): [string, string][] {
  return Object.entries(values).map(([name, value]) => [
    name,
    typeof value === "number" && Math.abs(value) >= 10_000 ? grouped(value) : String(value),
  ]);
}
