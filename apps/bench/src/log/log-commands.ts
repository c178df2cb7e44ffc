import { tmpdir } from "node:os";
import { Command, InvalidArgumentError } from "commander";
import {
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

/** What is measured of the log on disk. */
export function logCommands(): Command[] {
  return [logCommand(), restartCommand()];
}

function logCommand(): Command {
  return common("log", "appends to one file log, beside the bare disk", 2000)
    .option("--size <bytes>", "bytes of a payload", positive, 256)
    .option("--recycle", "drop the head, so that segment files are used again", false)
    .option(
      "--groups <n>",
      "share the appends out among so many logs, beside one alone",
      positive,
      1,
    )
    .option("--rounds <n>", "with --groups: runs of each, in turn; the medians count", positive, 3)
    .option("--sync <way>", "with --groups: shared, or direct for a sync of each log", "shared")
    .action(async (flags: Flags<LogGroupsOptions>) => {
      const run = flags.groups > 1 ? runLogGroupsBench : runLogBench;
      print(await run(optionsOf(flags)), flags.output);
    });
}

function restartCommand(): Command {
  return new Command("restart")
    .description(
      "build a log by appends, then open it as after an end and as after a crash, and start a group with it",
    )
    .option("--gib <n>", "GiB of log", gibibytes, 1)
    .option(
      "--tail-gib <n>",
      "GiB that are applied, as of a log without a newer snapshot",
      gibibytes,
      0.25,
    )
    .option("--size <bytes>", "bytes of a payload", positive, 256)
    .option("--dir <path>", "where to keep data; on a real disk", tmpdir())
    .addOption(outputOption())
    .action(async ({ dir: directory, output, ...flags }: Flags<RestartBenchOptions>) => {
      const report = await runRestartBench({ ...flags, directory, onProgress: printProgress });
      process.stdout.write(`${formatRestart(report, output)}\n`);
    });
}

function gibibytes(text: string): number {
  const value = Number(text);
  if (!(value > 0 && value <= 1024)) {
    throw new InvalidArgumentError("not a number of GiB, up to 1024");
  }
  return value;
}
