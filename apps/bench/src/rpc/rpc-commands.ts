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
import { openFilesLimit, openFilesProblem } from "./idle/open-files.ts";
import { grouped, type OutputFormat } from "../harness/report.ts";
import { runRpcBench, type RpcBenchOptions } from "./rpc-bench.ts";
import { runIdleBench } from "./idle/rpc-idle-bench.ts";
import { runSoakBench, type SoakPoint } from "./soak/rpc-soak-bench.ts";
import { printComparison } from "../peers/comparison.ts";

/** The workloads of the rpc layer alone. */
export function rpcCommands(): Command[] {
  return [rpcCommand(), idleCommand(), soakCommand()];
}

function rpcCommand(): Command {
  return common("rpc", "echo between two processes over one connection, beside bare sockets", 1000)
    .option("--size <bytes>", "bytes of a body", positive, 128)
    .option(
      "--groups <n>",
      "spread the calls over so many groups, and compare with one",
      natural,
      0,
    )
    .option("--tls", "over TLS, with the same without it beside", false)
    .option("--rounds <n>", "rounds of each kind; the median counts", positive, 1)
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
    .description("memory and traffic of many connections that do nothing")
    .option("--connections <n>", "connections", positive, 10_000)
    .option("--seconds <s>", "how long they idle", duration, 30)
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
    .description("calls at a steady rate while connections are cut at random, each accounted for")
    .option("--seconds <s>", "length of the run", duration, 600)
    .option("--connections <n>", "connections", positive, 8)
    .option("--size <bytes>", "bytes of a body", positive, 128)
    .option("--load <percent>", "share of what was measured as the full load", positive, 50)
    .option("--cut-every <s>", "time between two cuts", duration, 1)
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
  return common("grpc", "the same echo against @grpc/grpc-js, in turn", 1000)
    .option("--size <bytes>", "bytes of a body", positive, 128)
    .option("--rounds <n>", "rounds of each side; the median counts", positive, 3)
    .action(async (options: Flags<CompareGrpcOptions>) => {
      printComparison(await compareWithGrpc(optionsOf(options)), options.output);
    });
}
