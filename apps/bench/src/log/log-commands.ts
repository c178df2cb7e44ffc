import { tmpdir } from "node:os";
import { Command, InvalidArgumentError } from "commander";
import {
  choiceOption,
  common,
  positive,
  print,
  outputOption,
  printProgress,
  optionsOf,
  type Flags,
} from "../harness/command-options.ts";
import { runLogBench } from "./log-bench.ts";
import { runLogGroupsBench, type LogGroupsOptions } from "./log-groups-bench.ts";
import { formatRestart, runRestartBench, type RestartBenchOptions } from "./restart-bench.ts";

/** The benchmarks of the on-disk log. */
export function logCommands(): Command[] {
  return [logCommand(), restartCommand()];
}

function logCommand(): Command {
  return common("log", "benchmark appends to one file log against plain disk writes", 2000)
    .option("--size <bytes>", "payload size in bytes", positive, 256)
    .option("--recycle", "compact the log, so that segment files are reused", false)
    .option(
      "--groups <n>",
      "spread the appends over this many logs and compare with a single log",
      positive,
      1,
    )
    .option(
      "--rounds <n>",
      "with --groups: number of alternating rounds; medians are reported",
      positive,
      3,
    )
    .addOption(
      choiceOption("--sync <way>", "with --groups: sync the logs together, or each one directly", [
        "shared",
        "direct",
      ]),
    )
    .action(async (flags: Flags<LogGroupsOptions>) => {
      const run = flags.groups > 1 ? runLogGroupsBench : runLogBench;
      print(await run(optionsOf(flags)), flags.output);
    });
}

function restartCommand(): Command {
  return new Command("restart")
    .description(
      "build a log, then time opening it after a clean shutdown and a crash, and starting a group",
    )
    .option("--gib <n>", "log size in GiB", gibibytes, 1)
    .option(
      "--tail-gib <n>",
      "GiB of entries to apply, as if they followed the last snapshot",
      gibibytes,
      0.25,
    )
    .option("--size <bytes>", "payload size in bytes", positive, 256)
    .option("--dir <path>", "data directory; use a real disk", tmpdir())
    .addOption(outputOption())
    .action(async ({ dir: directory, output, ...flags }: Flags<RestartBenchOptions>) => {
      const report = await runRestartBench({ ...flags, directory, onProgress: printProgress });
      process.stdout.write(`${formatRestart(report, output)}\n`);
    });
}

function gibibytes(text: string): number {
  const value = Number(text);
  if (!(value > 0 && value <= 1024)) {
    throw new InvalidArgumentError("must be a number of GiB above 0 and at most 1024");
  }
  return value;
}
