import { describeEnvironment, type Environment } from "../harness/environment.ts";
import { alignRows, grouped, type OutputFormat, type Figures } from "../harness/report.ts";
import { runRounds, type Timed } from "../harness/rounds.ts";
import type { Operation } from "../harness/closed-loop.ts";
import { median, sum, rounded } from "../harness/statistics.ts";
import { measureLoad } from "../loads/load.ts";

/** One round of one side. */
export interface Run extends Figures {
  /** Cores that other programs used during the round, if that was measured. */
  readonly othersCores?: number;
}

export interface Comparison {
  readonly workload: string;
  readonly config: Readonly<Record<string, string | number | boolean>>;
  /** Medians over the rounds, and the sum of the errors. */
  readonly ours: Figures;
  readonly peer: Figures;
  /** dt's throughput divided by the peer's. Above 1, dt is faster. */
  readonly ratio: number;
  /** dt's latency divided by the peer's. Below 1, dt is faster. */
  readonly p50Ratio: number;
  readonly p99Ratio: number;
  /** Cores used by other programs in the worst round. */
  readonly othersCores?: number;
  readonly environment: Environment;
}

export interface Rounds {
  readonly workload: string;
  readonly config: Comparison["config"] & { readonly rounds: number };
  /** The durability of an acknowledged operation: "fsync", which is the default, or "none". */
  readonly fsync?: string;
  readonly ours: () => Promise<Run>;
  readonly peer: () => Promise<Run>;
}

/** Measures both sides in alternating rounds and compares their medians. */
export async function compareRounds(options: Rounds): Promise<Comparison> {
  const { workload, config, fsync = "fsync", ours, peer } = options;
  const runs = await runRounds(config.rounds, [ours, peer], (measure) => measure());
  const [a, b] = [medianOf(runs[0]), medianOf(runs[1])];
  const othersCores = runs.flat().flatMap((run) => run.othersCores ?? []);
  return {
    workload,
    config,
    ours: a,
    peer: b,
    ratio: round2(a.opsPerSec / b.opsPerSec),
    p50Ratio: round2(a.p50Us / b.p50Us),
    p99Ratio: round2(a.p99Us / b.p99Us),
    ...(othersCores.length === 0 ? {} : { othersCores: Math.max(...othersCores) }),
    environment: describeEnvironment(fsync),
  };
}

/** Runs a closed loop and records how many cores other programs use meanwhile. */
export async function measureLoop(
  operation: Operation,
  options: Timed & { readonly inFlight: number },
  pids: readonly number[],
): Promise<Run> {
  const { extra, ...figures } = await measureLoad(pids, options, operation);
  return { ...figures, othersCores: Number(extra["othersCores"] ?? 0) };
}

export function formatComparison(comparison: Comparison, format: OutputFormat): string {
  if (format === "json") {
    return JSON.stringify(comparison, null, 2);
  }
  const { ours, peer, othersCores } = comparison;
  const line = (side: Figures) =>
    `${grouped(side.opsPerSec)}/s  p50 ${grouped(side.p50Us)} us  p99 ${grouped(side.p99Us)} us  p99.9 ${grouped(side.p999Us)} us  errors ${side.errors}`;
  const others: [string, string][] =
    othersCores === undefined ? [] : [["cores used by others", String(othersCores)]];
  return alignRows([
    ["workload", `${comparison.workload} ${JSON.stringify(comparison.config)}`],
    ["ours", line(ours)],
    ["peer", line(peer)],
    ["throughput ratio", String(comparison.ratio)],
    ...(ours.p50Us === 0 ? [] : latencyRatios(comparison)),
    ...others,
    ["environment", JSON.stringify(comparison.environment)],
  ]);
}

function latencyRatios({ p50Ratio, p99Ratio }: Comparison): [string, string][] {
  return [
    ["p50 ratio", String(p50Ratio)],
    ["p99 ratio", String(p99Ratio)],
  ];
}

function medianOf(runs: readonly Run[] = []): Figures {
  const of = (name: keyof Figures): number => median(runs.map((run) => run[name]));
  return {
    opsPerSec: of("opsPerSec"),
    p50Us: of("p50Us"),
    p99Us: of("p99Us"),
    p999Us: of("p999Us"),
    maxUs: of("maxUs"),
    errors: sum(runs, (run) => run.errors),
  };
}

function round2(value: number): number {
  return rounded(value, value >= 0.1 ? 2 : 4);
}
