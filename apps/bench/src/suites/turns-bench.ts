import { Command, Option } from "commander";
import { BenchChild } from "../harness/bench-child.ts";
import { EXIT_MISSING, outputOption, positive, printObject } from "../harness/command-options.ts";
import { describeEnvironment } from "../harness/environment.ts";
import type { KvOperation } from "../kv/kv-load.ts";
import { defaultDirectory } from "../kv-target.ts";
import { median } from "../harness/statistics.ts";
import { BuildError, buildOther } from "./other-build.ts";
import type { OutputFormat } from "../harness/report.ts";

/** Turns in which the code of both sides becomes as fast as it gets. */
const WARM_UP_TURNS = 8;
const KEYS = 100_000;

interface Workload {
  readonly op: KvOperation;
  readonly nodes: number;
  readonly inFlight: number;
  readonly valueSize: number;
  readonly leaseReads: boolean;
}

/** What a worker is told. */
export interface TurnsSide extends Workload {
  /** The dt.mjs of its build. */
  readonly program: string;
  readonly directory: string;
  readonly keys: number;
}

export interface Turn {
  readonly opsPerSec: number;
  /** Processor time of the client for an operation, in microseconds. */
  readonly clientUs: number;
}

interface TurnsFlags extends Workload {
  readonly against: string;
  readonly turns: number;
  readonly turnMs: number;
  readonly dir: string;
  readonly output: OutputFormat;
}

export function turnsCommand(): Command {
  return new Command("turns")
    .description("reads or writes of this build and another one, in short turns")
    .requiredOption("--against <commit>", "the other build")
    .addOption(new Option("--op <op>", "operation").choices(["put", "get", "mixed"]).default("put"))
    .option("--nodes <n>", "server processes of each build", positive, 1)
    .option("--in-flight <n>", "operations under way at any time", positive, 2000)
    .option("--value-size <bytes>", "bytes of a value", positive, 256)
    .option("--lease-reads", "read by a lease, as the first release always does", false)
    .option("--turns <n>", "turns of each build", positive, 100)
    .option("--turn-ms <ms>", "length of a turn", positive, 250)
    .option("--dir <path>", "where to keep data; on a real disk", defaultDirectory())
    .addOption(outputOption())
    .action(async (options: TurnsFlags) => {
      const report = await compareInTurns(options).catch((error: unknown) => {
        if (!(error instanceof BuildError)) {
          throw error;
        }
        process.stderr.write(`${error.message}\n`);
        process.exitCode = EXIT_MISSING;
      });
      if (report) {
        printObject(report, options.output);
      }
    });
}

async function compareInTurns(flags: TurnsFlags): Promise<Readonly<Record<string, unknown>>> {
  const { against, dir: directory, output: _output, turns, turnMs, ...workload } = flags;
  const other = await buildOther(against, (line) => void process.stderr.write(`${line}\n`));
  const programs = [process.argv[1] ?? "", other.program];
  const { ours, theirs } = await takeTurns(
    programs.map((program) => ({ ...workload, program, directory, keys: KEYS })),
    turns,
    turnMs,
  );
  const ratioOf = (value: (turn: Turn) => number): number =>
    Math.round(1000 * median(ours.map((turn, i) => value(turn) / value(theirs[i] as Turn)))) / 1000;
  return {
    against: other.commit,
    ratio: ratioOf((turn) => turn.opsPerSec),
    clientCpuRatio: ratioOf((turn) => turn.clientUs),
    ours: Math.round(median(ours.map((turn) => turn.opsPerSec))),
    theirs: Math.round(median(theirs.map((turn) => turn.opsPerSec))),
    config: { ...workload, turns, turnMs },
    environment: describeEnvironment("fsync"),
  };
}

/** One side after the other, and who begins changes: what slows the machine down slows both. */
export async function takeTurns(
  sides: readonly TurnsSide[],
  turns: number,
  turnMs: number,
): Promise<{ readonly ours: readonly Turn[]; readonly theirs: readonly Turn[] }> {
  const workers: BenchChild[] = [];
  try {
    for (const side of sides) {
      const flags = ["--min-semi-space-size=16"];
      const worker = new BenchChild("suites/turns-worker", JSON.stringify(side), flags);
      workers.push(worker);
      await worker.next();
    }
    for (let i = 0; i < WARM_UP_TURNS; i++) {
      for (const worker of workers) {
        await worker.ask(String(turnMs));
      }
    }
    const [ours, theirs]: [Turn[], Turn[]] = [[], []];
    for (let i = 0; i < turns; i++) {
      for (const side of i % 2 === 0 ? [0, 1] : [1, 0]) {
        const turn = await (workers[side] as BenchChild).ask<Turn>(String(turnMs));
        (side === 0 ? ours : theirs).push(turn);
      }
    }
    return { ours, theirs };
  } finally {
    await Promise.all(workers.map((worker) => worker.stop()));
  }
}
