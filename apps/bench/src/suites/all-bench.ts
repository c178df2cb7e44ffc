import { printProgress, Workload } from "../harness/workload.ts";
import { describeEnvironment, type Environment } from "../harness/environment.ts";
import { median } from "../harness/statistics.ts";
import { buildOther, type OtherBuild } from "./other-build.ts";
import { alignRows, grouped, type OutputFormat, type Figures } from "../harness/report.ts";
import { forEachWorkload, measure, withTiming, type Measured } from "./standard-workloads.ts";
import { saveMedianRun } from "./record.ts";
import { runRounds, type WarmUp } from "../harness/rounds.ts";

/** Medians of the rounds. */
interface Medians extends Omit<Figures, "maxUs" | "errors"> {
  /** Null if the workload does not measure it, as is `diskMiB`. */
  readonly serverMiB: number | null;
  readonly diskMiB: number | null;
}

interface Bench {
  readonly command: string;
  readonly ours: Medians;
  /** Null without another build, or if that build does not support the workload. */
  readonly theirs: Medians | null;
}

interface AllReport {
  /** The commit of the other build; null without one. */
  readonly against: string | null;
  /** This build's throughput divided by the other's, by workload. Above 1, this build is faster. */
  readonly ratios: Readonly<Record<string, number>>;
  readonly benches: Readonly<Record<string, Bench>>;
  readonly rounds: number;
  readonly seconds: number;
  readonly environment: Environment;
}

interface AllFlags extends WarmUp {
  readonly against?: string;
  readonly rounds: number;
  readonly seconds: number;
  readonly only: string;
  readonly out?: string;
}

export function allCommand(): Workload {
  return new Workload(
    "all",
    "run the standard workloads, optionally alternating with another commit",
  )
    .option("--against <commit>", "build this commit and compare with it")
    .count("--rounds <n>", "number of runs per workload and build; medians are reported", 3)
    .duration("--seconds <s>", "duration of each run", 4)
    .option("--only <text>", "run only workloads whose name contains this text", "")
    .option("--out <dir>", "also save the median runs of this build, as record does")
    .warmUp()
    .output()
    .runs(runAll, format);
}

async function runAll({
  against,
  rounds,
  seconds,
  warmUp,
  only,
  out,
}: AllFlags): Promise<AllReport> {
  const other = against === undefined ? null : await buildOther(against);
  const [, program = ""] = process.argv;
  const benches: Record<string, Bench> = {};
  const ratios: Record<string, number> = {};
  await forEachWorkload(only, async (name, args) => {
    const command = withTiming(args, { seconds, warmUp });
    const own = { program, command };
    const sides = await measureInTurn(own, other === null ? null : sideOf(other, own), rounds);
    if (out !== undefined) {
      saveMedianRun(out, name, command, sides.ours);
    }
    const ours = figures(sides.ours);
    const theirs = sides.theirs.length === 0 ? null : figures(sides.theirs);
    benches[name] = { command: `dt bench ${command}`, ours, theirs };
    if (theirs !== null) {
      ratios[name] = Math.round((100 * ours.opsPerSec) / theirs.opsPerSec) / 100;
    }
    printProgress(`${name}: ${grouped(ours.opsPerSec)}/s, ratio ${ratios[name] ?? "-"}`);
  });
  const environment = describeEnvironment("fsync");
  return { against: other?.commit ?? null, ratios, benches, rounds, seconds, environment };
}

/** The program and command of one build. */
interface Side {
  readonly program: string;
  readonly command: string;
}

/** `dt bench load` always uses this build's clients. */
function sideOf({ program, commit }: OtherBuild, own: Side): Side {
  return own.command.startsWith("load ")
    ? { ...own, command: `${own.command} --servers ${commit}` }
    : { ...own, program };
}

/** Alternates which build runs first, because the machine's speed may drift. */
async function measureInTurn(
  own: Side,
  other: Side | null,
  rounds: number,
): Promise<{ readonly ours: readonly Measured[]; readonly theirs: readonly Measured[] }> {
  let isKnown = true;
  const measureSide = async (side: Side | null): Promise<Measured[]> => {
    try {
      return side === null || (side === other && !isKnown)
        ? []
        : [await measure(side.program, side.command)];
    } catch (error) {
      if (side === own || !isUnknownThere(error)) {
        throw error;
      }
      isKnown = false;
      return [];
    }
  };
  const [ours = [], theirs = []] = await runRounds(
    rounds,
    [own, other],
    measureSide,
    "alternating",
  );
  return { ours: ours.flat(), theirs: theirs.flat() };
}

/** An earlier build may not have the workload yet, or one of its options. */
function isUnknownThere(error: unknown): boolean {
  const { stderr = "" } = error as { stderr?: string };
  return /unknown (option|command)/.test(stderr);
}

function figures(runs: readonly Measured[]): Medians {
  const optional = (name: "serverMiB" | "diskMiB"): number | null => {
    const values = runs.flatMap((run) => run[name] ?? []);
    return values.length === 0 ? null : median(values);
  };
  return {
    opsPerSec: median(runs.map((run) => run.opsPerSec)),
    p50Us: median(runs.map((run) => run.p50Us)),
    p99Us: median(runs.map((run) => run.p99Us)),
    p999Us: median(runs.map((run) => run.p999Us)),
    serverMiB: optional("serverMiB"),
    diskMiB: optional("diskMiB"),
  };
}

function format(report: AllReport, output: OutputFormat): string {
  if (output === "json") {
    return JSON.stringify(report, null, 2);
  }
  return alignRows(
    Object.entries(report.benches).map(([name, { ours, theirs }]) => [
      name,
      theirs === null
        ? describe(ours)
        : `${report.ratios[name]}  ${describe(ours)}; other build: ${describe(theirs)}`,
    ]),
  );
}

function describe({ opsPerSec, p50Us, p99Us, p999Us, serverMiB, diskMiB }: Medians): string {
  const memory = serverMiB === null ? "" : `, memory ${serverMiB} MiB`;
  const disk = diskMiB === null ? "" : `, disk ${diskMiB} MiB`;
  return `${grouped(opsPerSec)}/s, p50 ${p50Us} us, p99 ${p99Us} us, p99.9 ${p999Us} us${memory}${disk}`;
}
