import { availableParallelism } from "node:os";
import { SEED_FOCUSES, runSeed, type SeedFocus } from "@dt/raft/testing/internal";
import { Option, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { searchSeeds } from "./search.ts";
import { positiveInteger } from "../arguments.ts";
import { writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { fileError, messageOf } from "../cli-error.ts";
import { CliExit } from "../exit-code.ts";
import { formatJson } from "../output.ts";
import { print } from "../terminal.ts";

interface ReplayOptions {
  readonly seed: number;
  readonly focus: SeedFocus | null;
  /** File to write the trace to, or null. */
  readonly trace: string | null;
}

/** Replays one seed, and prints its report or its failure. */
async function replaySeed(context: CliContext, options: ReplayOptions): Promise<void> {
  const { seed, focus, trace } = options;
  const { stdout, cwd } = context.terminal;
  const lines: string[] = [];
  const onLine = (line: string): void => void lines.push(line);
  let text: string;
  try {
    text = formatJson(await runSeed(seed, trace === null ? { focus } : { focus, onLine }));
  } catch (error) {
    text = `${messageOf(error)}\n`;
    context.exitCode = CliExit.failed;
  }
  if (trace !== null) {
    const file = resolve(cwd, trace);
    await writeFile(file, lines.map((line) => `${line}\n`).join("")).catch((cause: unknown) => {
      throw fileError(file, cause);
    });
  }
  await print(stdout, text);
}

const DEFAULT_SEEDS = 1000;

interface SimOptions {
  readonly seeds?: number;
  readonly from: number;
  readonly focus?: SeedFocus;
  readonly seconds?: number;
  readonly workers: number;
  readonly seed?: number;
  readonly trace?: string;
}

export function registerSimCommand(program: Command, context: CliContext): void {
  program
    .command("sim")
    .description("run and check simulated clusters under random faults, one for each seed")
    .option(
      "--seeds <n>",
      `number of seeds (default: ${DEFAULT_SEEDS}, or as many as --seconds allows)`,
      positiveInteger,
    )
    .option("--from <seed>", "the first seed", positiveInteger, 1)
    .addOption(
      new Option(
        "--focus <fault>",
        "focus every run on one fault, or on a mix of membership changes, snapshots and sessions",
      ).choices([...SEED_FOCUSES]),
    )
    .option("--seconds <s>", "stop after this time", positiveInteger)
    .addOption(
      new Option("--workers <n>", "processes")
        .argParser(positiveInteger)
        .default(availableParallelism(), "one per core"),
    )
    .option("--seed <seed>", "replay one run", positiveInteger)
    .option("--trace <file>", "write a trace of the replayed run to this file")
    .action((options: SimOptions) => runSim(context, options));
}

async function runSim(context: CliContext, options: SimOptions): Promise<void> {
  const { seed, trace = null, focus = null, seconds, from, workers } = options;
  if (seed !== undefined) {
    await replaySeed(context, { seed, focus, trace });
    return;
  }
  const limitMs = seconds === undefined ? Infinity : seconds * 1000;
  const count = options.seeds ?? (seconds === undefined ? DEFAULT_SEEDS : Infinity);
  await searchSeeds(context, { from, count, focus, limitMs, workers });
}
