import { tmpdir } from "node:os";
import { Command } from "commander";
import { allCommand } from "./suites/all-bench.ts";
import {
  common,
  duration,
  fail,
  natural,
  positive,
  print,
  valueBytes,
  choiceOption,
  failMissing,
  optionsOf,
  type Flags,
} from "./harness/command-options.ts";
import { compareWithEtcd, type CompareOptions } from "./peers/compare-etcd.ts";
import { runCrashBench, type CrashOptions } from "./kv/crash-bench.ts";
import { ETCD_MISSING } from "./peers/etcd-target.ts";
import { groupsCommand } from "./raft/groups-command.ts";
import { runKvBench, type KvBenchOptions } from "./kv/kv-bench.ts";
import { keysCommand } from "./kv/keys-bench.ts";
import { loadCommand } from "./loads/load-commands.ts";
import { zonesCommand } from "./loads/zones-bench.ts";
import { logCommands } from "./log/log-commands.ts";
import { compareDiskCommand, compareNatsCommand, mqCommand } from "./mq/mq-command.ts";
import { metricsCommand } from "./kv/metrics-bench.ts";
import { overloadCommand } from "./overload/overload-bench.ts";
import { powerLossCommand } from "./log/power-loss-command.ts";
import { runRaftBench, type RaftBenchOptions } from "./raft/raft-bench.ts";
import { formatResults, recordResults, type RecordOptions } from "./suites/record.ts";
import { compareBullMqCommand } from "./peers/compare-bullmq.ts";
import { delayedCommand } from "./mq/delayed-bench.ts";
import { compareRedisCommand } from "./peers/compare-redis.ts";
import { compareGrpcCommand, rpcCommands } from "./rpc/rpc-commands.ts";
import { turnsCommand } from "./suites/turns-bench.ts";
import { upgradeCommand } from "./suites/upgrade-bench.ts";
import { watchCommand } from "./kv/watch-bench.ts";
import { storeCommand } from "./raft/store-bench.ts";
import { workersCommand } from "./raft/workers-bench.ts";
import { isInstalled } from "./peers/peer-servers.ts";
import { printComparison } from "./peers/comparison.ts";

/** Adds the `bench` command and its workloads to a program. */
export function registerBenchCommands(program: Command): void {
  const bench = program
    .command("bench")
    .description("benchmark throughput and latency on this machine");
  for (const command of [
    ...rpcCommands(),
    ...logCommands(),
    raftCommand(),
    kvCommand(),
    mqCommand(),
    delayedCommand(),
    watchCommand(),
    keysCommand(),
    groupsCommand(),
    storeCommand(),
    loadCommand(),
    zonesCommand(),
    metricsCommand(),
    compareCommand(),
    crashCommand(),
    overloadCommand(),
    powerLossCommand(),
    upgradeCommand(),
    recordCommand(),
    allCommand(),
    turnsCommand(),
    workersCommand(),
  ]) {
    bench.addCommand(command);
  }
}

function raftCommand(): Command {
  return common("raft", "benchmark the raft core in one process, without network or disk", 4096)
    .option("--size <bytes>", "payload size in bytes", positive, 256)
    .option("--nodes <n>", "number of group members", positive, 3)
    .action((flags: Flags<RaftBenchOptions>) => print(runRaftBench(flags), flags.output));
}

function kvCommand(): Command {
  return common("kv", "benchmark writes and reads of the config center through its client", 2000)
    .addOption(choiceOption("--op <op>", "operation", ["put", "get", "mixed"]))
    .option("--warm-up <s>", "warm-up duration; default: half the measurement, up to 2 s", duration)
    .option("--value-size <bytes>", "value size in bytes", valueBytes, 256)
    .option("--keys <n>", "number of distinct keys", positive, 100_000)
    .option("--nodes <n>", "number of server processes to start", positive, 1)
    .option("--endpoints <list>", "benchmark an existing cluster: host:port,...", "")
    .option("--verify", "read back and verify every key at the end", false)
    .option(
      "--kill-leader-after <s>",
      "kill -9 the leader's process after this many seconds",
      duration,
      0,
    )
    .option("--transfers <n>", "number of leadership transfers under load", natural, 0)
    .option("--replace-members", "replace every member with a new node under load", false)
    .option(
      "--lease-reads",
      "enable lease reads on the started servers, which skips the heartbeat round",
      false,
    )
    .option("--no-join-puts", "send each put as a separate request")
    .action(async (options: Flags<KvBenchOptions> & { readonly leaseReads: boolean }) => {
      const { report, problems } = await runKvBench({
        ...optionsOf(options),
        settings: { raft: { leaseReads: options.leaseReads } },
      });
      print(report, options.output);
      fail(problems);
    });
}

function compareCommand(): Command {
  const etcd = common("etcd", "compare writes with etcd, in alternating rounds", 1000)
    .addOption(
      choiceOption(
        "--op <op>",
        "put, or watch: time each write until another connection receives its event",
        ["put", "watch"],
      ),
    )
    .option("--value-size <bytes>", "value size in bytes", valueBytes, 256)
    .option("--keys <n>", "number of distinct keys", positive, 10_000)
    .option("--nodes <n>", "number of server processes per side", positive, 1)
    .option("--rounds <n>", "number of rounds per side; the median is reported", positive, 3)
    .action(async (flags: Flags<CompareOptions>) => {
      if (!isInstalled("etcd")) {
        return failMissing(ETCD_MISSING);
      }
      printComparison(await compareWithEtcd(optionsOf(flags)), flags.output);
    });
  return new Command("compare")
    .description("compare dt with another system in the same run")
    .addCommand(etcd)
    .addCommand(compareGrpcCommand())
    .addCommand(compareNatsCommand())
    .addCommand(compareRedisCommand())
    .addCommand(compareBullMqCommand())
    .addCommand(compareDiskCommand());
}

function crashCommand(): Command {
  return new Command("crash")
    .description("repeatedly kill -9 all processes under load and verify the acknowledged writes")
    .option("--rounds <n>", "number of kills", positive, 20)
    .option("--nodes <n>", "number of server processes", positive, 3)
    .option("--keys <n>", "number of distinct keys", positive, 20_000)
    .option("--in-flight <n>", "number of writes in flight", positive, 500)
    .option("--value-size <bytes>", "value size in bytes", valueBytes, 256)
    .option("--dir <path>", "data directory; use a real disk", tmpdir())
    .action(async (options: Flags<CrashOptions>) => {
      const problems = await runCrashBench({
        ...options,
        directory: options.dir,
        minRunMs: 200,
        maxRunMs: 1500,
        onRound: ({ round, ranMs, acknowledged, recoveredMs, problems: found }) => {
          process.stdout.write(
            `round ${round} of ${options.rounds}: killed after ${ranMs} ms, ${acknowledged} acknowledged, recovered after ${recoveredMs} ms, ${found.length} lost\n`,
          );
        },
        onCompared: ({ equalEntries, firstIndexes }) => {
          process.stdout.write(
            `the logs start at ${firstIndexes.join(", ")} and share ${equalEntries} identical entries\n`,
          );
        },
      });
      fail(problems);
    });
}

function recordCommand(): Command {
  return new Command("record")
    .description(
      "run the standard workloads, save the median run of each as JSON and print a table",
    )
    .requiredOption("--out <path>", "directory for the JSON files")
    .option("--rounds <n>", "number of runs per workload", positive, 3)
    .option("--seconds <s>", "duration of each measurement", duration, 10)
    .option("--only <text>", "run only workloads whose name contains this text", "")
    .action(async (options: RecordOptions) => {
      await recordResults(options);
      process.stdout.write(`${formatResults(options.out)}\n`);
    });
}
