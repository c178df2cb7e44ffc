import { openFilesLimit } from "@dt/rpc";
import { Command } from "commander";
import {
  common,
  duration,
  fail,
  natural,
  outputOption,
  positive,
  print,
  printObject,
  failMissing,
  optionsOf,
  type Flags,
} from "../harness/command-options.ts";
import { compareWithGrpc, type CompareGrpcOptions } from "../peers/compare-grpc.ts";
import { openFilesProblem } from "./idle/open-files.ts";
import { grouped, type OutputFormat } from "../harness/report.ts";
import { runRpcBench, type RpcBenchOptions } from "./rpc-bench.ts";
import { runIdleBench } from "./idle/rpc-idle-bench.ts";
import { runSoakBench, type SoakPoint } from "./soak/rpc-soak-bench.ts";
import { printComparison } from "../peers/comparison.ts";

/** The benchmarks of the RPC layer. */
export function rpcCommands(): Command[] {
  return [rpcCommand(), idleCommand(), soakCommand()];
}

function rpcCommand(): Command {
  return common("rpc", "benchmark echo calls over one connection against raw sockets", 1000)
    .option("--size <bytes>", "body size in bytes", positive, 128)
    .option(
      "--groups <n>",
      "spread the calls over this many groups and compare with one group",
      natural,
      0,
    )
    .option("--tls", "use TLS and compare with plain TCP", false)
    .option("--rounds <n>", "number of rounds per variant; the median is reported", positive, 1)
    .action(async (options: Flags<RpcBenchOptions>) => {
      print(await runRpcBench(optionsOf(options)), options.output);
    });
}

interface IdleFlags {
  readonly connections: number;
  readonly seconds: number;
  readonly output: OutputFormat;
}

function idleCommand(): Command {
  return new Command("rpc-idle")
    .description("measure the memory and traffic of many idle connections")
    .option("--connections <n>", "number of connections", positive, 10_000)
    .option("--seconds <s>", "how long the connections stay idle", duration, 30)
    .addOption(outputOption())
    .action(async (options: IdleFlags) => {
      const problem = openFilesProblem(options.connections, openFilesLimit());
      if (problem !== null) {
        return failMissing(problem);
      }
      const report = await runIdleBench(options);
      printObject(report, options.output);
      fail(report.problems);
    });
}

interface SoakFlags extends IdleFlags {
  readonly size: number;
  readonly load: number;
  readonly cutEvery: number;
}

function soakCommand(): Command {
  return new Command("rpc-soak")
    .description(
      "send calls at a steady rate while connections are cut at random, and verify each outcome",
    )
    .option("--seconds <s>", "duration of the run", duration, 600)
    .option("--connections <n>", "number of connections", positive, 8)
    .option("--size <bytes>", "body size in bytes", positive, 128)
    .option("--load <percent>", "load as a percentage of the measured capacity", positive, 50)
    .option("--cut-every <s>", "interval between cuts", duration, 1)
    .addOption(outputOption())
    .action(async (options: SoakFlags) => {
      const report = await runSoakBench({
        ...options,
        load: options.load / 100,
        cutEveryMs: options.cutEvery * 1000,
        onSample: (point) => process.stderr.write(`${formatPoint(point)}\n`),
      });
      const { tally, curve, ...rest } = report;
      const more = options.output === "json" ? { tally, curve } : { ...tally };
      printObject({ ...rest, ...more }, options.output);
      fail(report.problems);
    });
}

function formatPoint(point: SoakPoint): string {
  const { second, cuts, replied, failed, clientHeapBytes, serverHeapBytes } = point;
  const heaps = [clientHeapBytes, serverHeapBytes].map((bytes) => (bytes / 2 ** 20).toFixed(1));
  return (
    `${second} s: ${cuts} cuts, ${grouped(replied)} replies, ${grouped(failed)} failures, ` +
    `heap of client and server ${heaps.join(" and ")} MiB`
  );
}

export function compareGrpcCommand(): Command {
  return common("grpc", "compare echo calls with @grpc/grpc-js, in alternating rounds", 1000)
    .option("--size <bytes>", "body size in bytes", positive, 128)
    .option("--rounds <n>", "number of rounds per side; the median is reported", positive, 3)
    .action(async (options: Flags<CompareGrpcOptions>) => {
      printComparison(await compareWithGrpc(optionsOf(options)), options.output);
    });
}
