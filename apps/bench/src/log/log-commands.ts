import { InvalidArgumentError } from "commander";
import { common, printProgress, Workload } from "../harness/workload.ts";
import { runLogBench } from "./log-bench.ts";
import { runLogGroupsBench, type LogGroupsOptions } from "./log-groups-bench.ts";
import { formatRestart, runRestartBench, type RestartBenchOptions } from "./restart-bench.ts";

/** The benchmarks of the on-disk log. */
export function logCommands(): Workload[] {
  return [logCommand(), restartCommand()];
}

function logCommand(): Workload {
  return common("log", "benchmark appends to one file log against plain disk writes", 2000)
    .count("--size <bytes>", "payload size in bytes", 256)
    .option("--recycle", "compact the log, so that segment files are reused", false)
    .count(
      "--groups <n>",
      "spread the appends over this many logs and compare with a single log",
      1,
    )
    .count("--rounds <n>", "with --groups: number of alternating rounds; medians are reported", 3)
    .choice("--sync <way>", "with --groups: sync the logs together, or each one directly", [
      "shared",
      "direct",
    ])
    .runs((options: LogGroupsOptions) =>
      (options.groups > 1 ? runLogGroupsBench : runLogBench)(options),
    );
}

function restartCommand(): Workload {
  return new Workload(
    "restart",
    "build a log, then time opening it after a clean shutdown and a crash, and starting a group",
  )
    .option("--gib <n>", "log size in GiB", gibibytes, 1)
    .option(
      "--tail-gib <n>",
      "GiB of entries to apply, as if they followed the last snapshot",
      gibibytes,
      0.25,
    )
    .count("--size <bytes>", "payload size in bytes", 256)
    .dir()
    .output()
    .runs(
      (options: RestartBenchOptions) => runRestartBench({ ...options, onProgress: printProgress }),
      formatRestart,
    );
}

function gibibytes(text: string): number {
  const value = Number(text);
  if (!(value > 0 && value <= 1024)) {
    throw new InvalidArgumentError("must be a number of GiB above 0 and at most 1024");
  }
  return value;
}
