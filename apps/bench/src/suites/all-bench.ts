import { Command } from "commander";
import { EXIT_MISSING, duration, outputOption, positive } from "../harness/command-options.ts";
import { describeEnvironment, type Environment } from "../harness/environment.ts";
import { median } from "../harness/statistics.ts";
import { BuildError, buildOther } from "./other-build.ts";
import { alignRows, grouped, type OutputFormat } from "../harness/report.ts";
import {
  NO_JOIN_PUTS,
  LEASE_READS,
  STANDARD_WORKLOADS,
  knowsOption,
  measure,
  type Measured,
} from "./standard-workloads.ts";

/** Medians of the rounds. */
interface Figures {
  readonly opsPerSec: number;
  readonly p50Us: number;
  readonly p99Us: number;
  readonly p999Us: number;
}

interface Bench {
  readonly command: string;
  readonly ours: Figures;
  /** Null without another build, and where it does not know the workload. */
  readonly theirs: Figures | null;
}

interface AllReport {
  /** The commit of the other build; null without one. */
  readonly against: string | null;
  /** Operations a second, ours to theirs, by workload: above 1 this build is faster. */
  readonly ratios: Readonly<Record<string, number>>;
  readonly benches: Readonly<Record<string, Bench>>;
  readonly rounds: number;
  readonly seconds: number;
  readonly environment: Environment;
}

interface AllFlags {
  readonly against?: string;
  readonly rounds: number;
  readonly seconds: number;
  readonly only: string;
  readonly output: OutputFormat;
}

export function allCommand(): Command {
  return new Command("all")
    .description("the standard workloads, in turn with those of another commit when one is given")
    .option("--against <commit>", "build this commit beside this one, and compare")
    .option("--rounds <n>", "runs of each workload and build; the medians count", positive, 3)
    .option("--seconds <s>", "length of each run", duration, 4)
    .option("--only <text>", "only workloads whose name contains this", "")
    .addOption(outputOption())
    .action(async (options: AllFlags) => {
      const report = await runAll(options).catch((error: unknown) => {
        if (!(error instanceof BuildError)) {
          throw error;
        }
        process.stderr.write(`${error.message}\n`);
        process.exitCode = EXIT_MISSING;
      });
      if (report) {
        process.stdout.write(`${format(report, options.output)}\n`);
      }
    });
}

async function runAll({ against, rounds, seconds, only }: AllFlags): Promise<AllReport> {
  const onProgress = (line: string): void => void process.stderr.write(`${line}\n`);
  const other = against === undefined ? null : await buildOther(against, onProgress);
  const [, program = ""] = process.argv;
  const benches: Record<string, Bench> = {};
  const ratios: Record<string, number> = {};
  for (const [name, args] of STANDARD_WORKLOADS.filter(([each]) => each.includes(only))) {
    const command = `${args} --seconds ${seconds}`;
    const theirCommand = other === null ? null : await commandFor(other.program, command);
    const sides = await measureInTurn(
      { program, command },
      other === null || theirCommand === null
        ? null
        : { program: other.program, command: theirCommand },
      rounds,
    );
    const ours = figures(sides.ours);
    const theirs = sides.theirs.length === 0 ? null : figures(sides.theirs);
    benches[name] = { command: `dt bench ${command}`, ours, theirs };
    if (theirs !== null) {
      ratios[name] = Math.round((100 * ours.opsPerSec) / theirs.opsPerSec) / 100;
    }
    onProgress(`${name}: ${grouped(ours.opsPerSec)}/s, ratio ${ratios[name] ?? "-"}`);
  }
  const environment = describeEnvironment("fsync");
  return { against: other?.commit ?? null, ratios, benches, rounds, seconds, environment };
}

/** What is run of one build. */
interface Side {
  readonly program: string;
  readonly command: string;
}

/**
 * The same work for another build; null when it cannot do that. The first release has no `--lease-reads`: several of its nodes
 * always read by a lease, and never by a round of heartbeats.
 */
async function commandFor(program: string, command: string): Promise<string | null> {
  if (command.startsWith("mq ") && !(await knowsOption(program, "mq", "--replicas"))) {
    return null;
  }
  if (command.includes(NO_JOIN_PUTS) && !(await knowsOption(program, "kv", NO_JOIN_PUTS))) {
    return command.replace(` ${NO_JOIN_PUTS}`, "");
  }
  const isReadOfMany = command.includes("--op get") && !command.includes("--nodes 1");
  if (!isReadOfMany || (await knowsOption(program, "kv", LEASE_READS))) {
    return command;
  }
  return command.includes(LEASE_READS) ? command.replace(` ${LEASE_READS}`, "") : null;
}

/** Whoever begins changes from round to round: the machine may become slower meanwhile. */
async function measureInTurn(
  own: Side,
  other: Side | null,
  rounds: number,
): Promise<{ readonly ours: readonly Measured[]; readonly theirs: readonly Measured[] }> {
  const ours: Measured[] = [];
  const theirs: Measured[] = [];
  let theirSide = other;
  for (let round = 0; round < rounds; round++) {
    for (const isOurs of round % 2 === 0 ? [true, false] : [false, true]) {
      if (isOurs) {
        ours.push(await measure(own.program, own.command));
      } else if (theirSide !== null) {
        try {
          theirs.push(await measure(theirSide.program, theirSide.command));
        } catch (error) {
          if (!isUnknownThere(error)) {
            throw error;
          }
          theirSide = null;
        }
      }
    }
  }
  return { ours, theirs };
}

/** An earlier build may not have the workload yet, or one of its options. */
function isUnknownThere(error: unknown): boolean {
  const { stderr = "" } = error as { stderr?: string };
  return /unknown (option|command)/.test(stderr);
}

function figures(runs: readonly Measured[]): Figures {
  return {
    opsPerSec: median(runs.map((run) => run.opsPerSec)),
    p50Us: median(runs.map((run) => run.p50Us)),
    p99Us: median(runs.map((run) => run.p99Us)),
    p999Us: median(runs.map((run) => run.p999Us)),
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
        : `${report.ratios[name]}  ${describe(ours)}; the other ${describe(theirs)}`,
    ]),
  );
}

function describe({ opsPerSec, p50Us, p99Us, p999Us }: Figures): string {
  return `${grouped(opsPerSec)}/s, p50 ${p50Us} us, p99 ${p99Us} us, p99.9 ${p999Us} us`;
}
