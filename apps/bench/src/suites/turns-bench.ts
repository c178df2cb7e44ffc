import { BenchChild } from "../harness/bench-child.ts";
import { Workload } from "../harness/workload.ts";
import { describeEnvironment } from "../harness/environment.ts";
import type { KvOperation } from "../kv/kv-load.ts";
import { median, rounded } from "../harness/statistics.ts";
import { buildOther } from "./other-build.ts";
import type { OutputFormat } from "../harness/report.ts";
import { runRounds, warmUpMs, type WarmUp } from "../harness/rounds.ts";

/** Turns that let the JIT optimize both sides before the measurement. */
const WARM_UP_TURNS = 8;
const KEYS = 100_000;

interface TurnsLoad {
  readonly op: KvOperation;
  readonly nodes: number;
  readonly inFlight: number;
  readonly valueSize: number;
  readonly leaseReads: boolean;
}

/** The configuration of a worker. */
export interface TurnsSide extends TurnsLoad {
  /** The dt.mjs of its build. */
  readonly program: string;
  readonly directory: string;
  readonly keys: number;
}

export interface Turn {
  readonly opsPerSec: number;
  /** Client CPU time per operation, in microseconds. */
  readonly clientUs: number;
}

interface TurnsFlags extends WarmUp, TurnsLoad {
  readonly against: string;
  readonly turns: number;
  readonly turnMs: number;
  readonly directory: string;
  readonly nodeFlags: readonly string[];
  readonly output: OutputFormat;
}

export function turnsCommand(): Workload {
  return new Workload(
    "turns",
    "compare reads or writes with another build, in short alternating turns",
  )
    .requiredOption("--against <commit>", "commit of the other build")
    .choice("--op <op>", "operation", ["put", "get", "mixed"])
    .count("--nodes <n>", "number of server processes per build", 1)
    .count("--in-flight <n>", "number of operations in flight", 2000)
    .count("--value-size <bytes>", "value size in bytes", 256)
    .option("--lease-reads", "use lease reads", false)
    .count("--turns <n>", "number of turns per build", 100)
    .count("--turn-ms <ms>", "duration of a turn", 250)
    .dir()
    .warmUp()
    .output()
    .runs(compareInTurns);
}

async function compareInTurns(flags: TurnsFlags): Promise<Readonly<Record<string, unknown>>> {
  const { against, directory, nodeFlags: _, output: __, turns, turnMs, ...workload } = flags;
  const other = await buildOther(against);
  const programs = [process.argv[1] ?? "", other.program];
  const { ours, theirs } = await takeTurns(
    programs.map((program) => ({ ...workload, program, directory, keys: KEYS })),
    turns,
    turnMs,
    Math.ceil(warmUpMs(flags, WARM_UP_TURNS * turnMs) / turnMs),
  );
  const ratioOf = (value: (turn: Turn) => number): number =>
    rounded(median(ours.map((turn, i) => value(turn) / value(theirs[i] as Turn))), 3);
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

/** Runs the sides one after the other in alternating order, so that machine slowdowns affect both equally. */
export async function takeTurns(
  sides: readonly TurnsSide[],
  turns: number,
  turnMs: number,
  warmUpTurns: number = WARM_UP_TURNS,
): Promise<{ readonly ours: readonly Turn[]; readonly theirs: readonly Turn[] }> {
  await using stack = new AsyncDisposableStack();
  const workers: BenchChild[] = [];
  for (const side of sides) {
    const flags = ["--min-semi-space-size=16"];
    const worker = stack.use(new BenchChild("suites/turns-worker", side, flags));
    workers.push(worker);
    await worker.next();
  }
  const turn = (worker: BenchChild): Promise<Turn> => worker.ask<Turn>(String(turnMs));
  await runRounds(warmUpTurns, workers, turn);
  const [ours = [], theirs = []] = await runRounds(turns, workers, turn, "alternating");
  return { ours, theirs };
}
