import { common, Workload } from "../harness/workload.ts";
import { compareWithGrpc } from "../peers/compare-grpc.ts";
import { grouped, type OutputFormat } from "../harness/report.ts";
import { runRpcBench } from "./rpc-bench.ts";
import { runIdleBench, type IdleBenchOptions } from "./idle/rpc-idle-bench.ts";
import { runSoakBench, type SoakPoint } from "./soak/rpc-soak-bench.ts";
import { formatComparison } from "../peers/comparison.ts";

/** The benchmarks of the RPC layer. */
export function rpcCommands(): Workload[] {
  return [rpcCommand(), idleCommand(), soakCommand()];
}

function rpcCommand(): Workload {
  return common("rpc", "benchmark echo calls over one connection against raw sockets", 1000)
    .count("--size <bytes>", "body size in bytes", 128)
    .natural("--groups <n>", "spread the calls over this many groups and compare with one group")
    .option("--tls", "use TLS and compare with plain TCP", false)
    .count("--rounds <n>", "number of rounds per variant; the median is reported", 1)
    .runs(runRpcBench);
}

function idleCommand(): Workload {
  return new Workload("rpc-idle", "measure the memory and traffic of many idle connections")
    .count("--connections <n>", "number of connections", 10_000)
    .duration("--seconds <s>", "how long the connections stay idle", 30)
    .output()
    .runs(runIdleBench);
}

interface SoakFlags extends IdleBenchOptions {
  readonly output: OutputFormat;
  readonly size: number;
  readonly load: number;
  readonly cutEvery: number;
}

function soakCommand(): Workload {
  return new Workload(
    "rpc-soak",
    "send calls at a steady rate while connections are cut at random, and verify each outcome",
  )
    .duration("--seconds <s>", "duration of the run", 600)
    .count("--connections <n>", "number of connections", 8)
    .count("--size <bytes>", "body size in bytes", 128)
    .count("--load <percent>", "load as a percentage of the measured capacity", 50)
    .duration("--cut-every <s>", "interval between cuts", 1)
    .output()
    .runs(async (options: SoakFlags) => {
      const { tally, curve, ...rest } = await runSoakBench({
        ...options,
        load: options.load / 100,
        cutEveryMs: options.cutEvery * 1000,
        onSample: (point) => process.stderr.write(`${formatPoint(point)}\n`),
      });
      return { ...rest, ...(options.output === "json" ? { tally, curve } : tally) };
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

export function compareGrpcCommand(): Workload {
  return common("grpc", "compare echo calls with @grpc/grpc-js, in alternating rounds", 1000)
    .count("--size <bytes>", "body size in bytes", 128)
    .count("--rounds <n>", "number of rounds per side; the median is reported", 3)
    .runs(compareWithGrpc, formatComparison);
}
