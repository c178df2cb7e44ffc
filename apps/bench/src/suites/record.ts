import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { grouped } from "../harness/report.ts";
import { forEachWorkload, measure, withTiming, type Measured } from "./standard-workloads.ts";
import { runRounds, type WarmUp } from "../harness/rounds.ts";
import { printProgress } from "../harness/workload.ts";
import { medianRun } from "../harness/statistics.ts";

export interface RecordOptions extends WarmUp {
  /** The directory of the JSON files. */
  readonly out: string;
  readonly rounds: number;
  readonly seconds: number;
  /** Only files whose name contains this. */
  readonly only: string;
}

interface Recorded extends Measured {
  readonly command: string;
}

/** Runs each workload in separate processes and saves the round with the median throughput. */
export async function recordResults(options: RecordOptions): Promise<void> {
  const { out: directory, rounds, only } = options;
  const [, program = ""] = process.argv;
  await forEachWorkload(only, async (name, text) => {
    const command = withTiming(text, options);
    const [runs = []] = await runRounds(rounds, [command], (args) => measure(program, args));
    saveMedianRun(directory, name, command, runs);
    printProgress(`${name}: ${grouped(medianRun(runs).opsPerSec)}/s`);
  });
}

export function saveMedianRun(
  directory: string,
  name: string,
  command: string,
  runs: readonly Measured[],
): void {
  const kept = { command: `dt bench ${command}`, rounds: runs.length, ...medianRun(runs) };
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, `${name}.json`), `${JSON.stringify(kept, null, 2)}\n`);
}

/** Formats the recorded results as a Markdown table. */
export function formatResults(directory: string): string {
  const rows = readdirSync(directory)
    .filter((file) => file.endsWith(".json"))
    .map((file) => JSON.parse(readFileSync(join(directory, file), "utf8")) as Recorded)
    .filter((recorded) => recorded.command !== undefined)
    .map((recorded) =>
      [
        `\`${recorded.command}\``,
        recorded.environment.fsync,
        grouped(recorded.opsPerSec),
        [recorded.p50Us, recorded.p99Us, recorded.p999Us].map(grouped).join(" / "),
        `${recorded.clientCores ?? "-"} / ${recorded.serverCores ?? "-"}`,
        recorded.errors,
      ].join(" | "),
    );
  return [
    "| command | fsync | operations/s | p50 / p99 / p99.9 us | cores of client / servers | errors |",
    "|---|---|---|---|---|---|",
    ...rows.map((row) => `| ${row} |`),
  ].join("\n");
}
