import { tmpdir } from "node:os";
import { Command } from "commander";
import { allCommand } from "./suites/all-bench.ts";
import {
  common,
  duration,
  fail,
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
import { logCommands } from "./log/log-commands.ts";
import { compareDiskCommand, compareNatsCommand, mqCommand } from "./mq/mq-command.ts";
import { metricsCommand } from "./kv/metrics-bench.ts";
import { powerLossCommand } from "./log/power-loss-command.ts";
import { runRaftBench, type RaftBenchOptions } from "./raft/raft-bench.ts";
import { formatResults, recordResults, type RecordOptions } from "./suites/record.ts";
import { compareRedisCommand } from "./peers/compare-redis.ts";
import { compareGrpcCommand, rpcCommands } from "./rpc/rpc-commands.ts";
import { turnsCommand } from "./suites/turns-bench.ts";
import { upgradeCommand } from "./suites/upgrade-bench.ts";
import { watchCommand } from "./kv/watch-bench.ts";
import { workersCommand } from "./raft/workers-bench.ts";
import { isInstalled } from "./peers/peer-servers.ts";
import { printComparison } from "./peers/comparison.ts";

/** Adds `bench` and its workloads to a program. */
export function registerBenchCommands(program: Command): void {
  const bench = program
    .command("bench")
    .description("measure this machine: throughput and latency, with their environment");
  for (const command of [
    ...rpcCommands(),
    ...logCommands(),
    raftCommand(),
    kvCommand(),
    mqCommand(),
    watchCommand(),
    keysCommand(),
    groupsCommand(),
    metricsCommand(),
    compareCommand(),
    crashCommand(),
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
  return common("raft", "the bare core of a group in one process, without network and disk", 4096)
    .option("--size <bytes>", "bytes of a payload", positive, 256)
    .option("--nodes <n>", "members of the group", positive, 3)
    .action((flags: Flags<RaftBenchOptions>) => print(runRaftBench(flags), flags.output));
}

function kvCommand(): Command {
  return common("kv", "writes and reads of the config center, through its client", 2000)
    .addOption(choiceOption("--op <op>", "operation", ["put", "get", "mixed"]))
    .option(
      "--warm-up <s>",
      "the same load before the measurement; default: half as long, up to 2 s",
      duration,
    )
    .option("--value-size <bytes>", "bytes of a value", valueBytes, 256)
    .option("--keys <n>", "different keys", positive, 100_000)
    .option("--nodes <n>", "server processes to start", positive, 1)
    .option("--endpoints <list>", "measure these servers instead: host:port,...", "")
    .option("--verify", "read every key back at the end and compare", false)
    .option("--kill-leader-after <s>", "kill -9 the leader's process after so long", duration, 0)
    .option("--transfers <n>", "hand the leadership on so many times under load", duration, 0)
    .option("--replace-members", "replace every member by a fresh node under load", false)
    .option(
      "--lease-reads",
      "started servers read by a lease, without a round of heartbeats",
      false,
    )
    .option("--no-join-puts", "the client sends each put with a request of its own")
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
  const etcd = common("etcd", "the same writes against etcd, in turn", 1000)
    .addOption(
      choiceOption("--op <op>", "put, or watch: until another connection has heard of the write", [
        "put",
        "watch",
      ]),
    )
    .option("--value-size <bytes>", "bytes of a value", valueBytes, 256)
    .option("--keys <n>", "different keys", positive, 10_000)
    .option("--nodes <n>", "server processes on each side", positive, 1)
    .option("--rounds <n>", "rounds of each side; the median counts", positive, 3)
    .action(async (flags: Flags<CompareOptions>) => {
      if (!isInstalled("etcd")) {
        return failMissing(ETCD_MISSING);
      }
      printComparison(await compareWithEtcd(optionsOf(flags)), flags.output);
    });
  return new Command("compare")
    .description("measure a peer in the same run")
    .addCommand(etcd)
    .addCommand(compareGrpcCommand())
    .addCommand(compareNatsCommand())
    .addCommand(compareRedisCommand())
    .addCommand(compareDiskCommand());
}

function crashCommand(): Command {
  return new Command("crash")
    .description(
      "kill -9 every process under load, again and again, and look for what was acknowledged",
    )
    .option("--rounds <n>", "kills", positive, 20)
    .option("--nodes <n>", "server processes", positive, 3)
    .option("--keys <n>", "different keys", positive, 20_000)
    .option("--in-flight <n>", "writes under way", positive, 500)
    .option("--value-size <bytes>", "bytes of a value", valueBytes, 256)
    .option("--dir <path>", "where to keep the data; on a real disk", tmpdir())
    .action(async (options: Flags<CrashOptions>) => {
      const problems = await runCrashBench({
        ...options,
        directory: options.dir,
        minRunMs: 200,
        maxRunMs: 1500,
        onRound: ({ round, ranMs, acknowledged, recoveredMs, problems: found }) => {
          process.stdout.write(
            `round ${round} of ${options.rounds}: killed after ${ranMs} ms, ${acknowledged} acknowledged, served again after ${recoveredMs} ms, ${found.length} lost\n`,
          );
        },
        onCompared: ({ equalEntries, firstIndexes }) => {
          process.stdout.write(
            `the logs begin at ${firstIndexes.join(", ")} and share ${equalEntries} entries, all equal\n`,
          );
        },
      });
      fail(problems);
    });
}

function recordCommand(): Command {
  return new Command("record")
    .description(
      "run the standard workloads, keep the median of each as JSON and print them as a table",
    )
    .requiredOption("--out <path>", "directory of the JSON files")
    .option("--rounds <n>", "runs of each workload", positive, 3)
    .option("--seconds <s>", "length of each measurement", duration, 10)
    .option("--only <text>", "only workloads whose name contains this", "")
    .action(async (options: RecordOptions) => {
      await recordResults(options);
      process.stdout.write(`${formatResults(options.out)}\n`);
    });
}
