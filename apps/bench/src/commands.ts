import { Command } from "commander";
import { allCommand } from "./suites/all-bench.ts";
import { common, fail, Workload } from "./harness/workload.ts";
import { compareWithEtcd } from "./peers/compare-etcd.ts";
import { runCrashBench, type CrashOptions } from "./kv/crash-bench.ts";
import { groupsCommand } from "./raft/groups-command.ts";
import { runKvBench, type KvBenchOptions } from "./kv/kv-bench.ts";
import { keysCommand } from "./kv/keys-bench.ts";
import { loadCommand } from "./loads/load-commands.ts";
import { zonesCommand } from "./loads/zones-bench.ts";
import { logCommands } from "./log/log-commands.ts";
import { compareDiskCommand, compareNatsCommand, mqCommand } from "./mq/mq-command.ts";
import { memoryCommand } from "./memory/memory-bench.ts";
import { metricsCommand } from "./kv/metrics-bench.ts";
import { overloadCommand } from "./overload/overload-bench.ts";
import { powerLossCommand } from "./log/power-loss-command.ts";
import { runRaftBench } from "./raft/raft-bench.ts";
import { formatResults, recordResults, type RecordOptions } from "./suites/record.ts";
import { compareBullMqCommand } from "./peers/compare-bullmq.ts";
import { backlogCommand } from "./mq/backlog-bench.ts";
import { delayedCommand } from "./mq/delayed-bench.ts";
import { compareDqliteCommand } from "./peers/compare-dqlite.ts";
import { compareRedisCommand } from "./peers/compare-redis.ts";
import { compareGrpcCommand, rpcCommands } from "./rpc/rpc-commands.ts";
import { liveReadsCommand } from "./service/live-bench.ts";
import { serviceCommand } from "./service/service-bench.ts";
import { turnsCommand } from "./suites/turns-bench.ts";
import { everydayCommand } from "./suites/everyday-bench.ts";
import { upgradeCommand } from "./suites/upgrade-bench.ts";
import { pollsCommand } from "./kv/polls-bench.ts";
import { watchCommand } from "./kv/watch-bench.ts";
import { storeCommand } from "./raft/store-bench.ts";
import { workersCommand } from "./raft/workers-bench.ts";
import { formatComparison } from "./peers/comparison.ts";
import { compareFailoverCommand } from "./peers/compare-failover.ts";
import { compareSilenceCommand } from "./network/compare-silence.ts";
import { linksCommand } from "./network/links-bench.ts";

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
    backlogCommand(),
    watchCommand(),
    pollsCommand(),
    keysCommand(),
    memoryCommand(),
    groupsCommand(),
    storeCommand(),
    serviceCommand(),
    liveReadsCommand(),
    loadCommand(),
    zonesCommand(),
    linksCommand(),
    metricsCommand(),
    compareCommand(),
    crashCommand(),
    overloadCommand(),
    powerLossCommand(),
    upgradeCommand(),
    recordCommand(),
    allCommand(),
    turnsCommand(),
    everydayCommand(),
    workersCommand(),
  ]) {
    bench.addCommand(command);
  }
}

function raftCommand(): Workload {
  return common("raft", "benchmark the raft core in one process, without network or disk", 4096)
    .count("--size <bytes>", "payload size in bytes", 256)
    .count("--nodes <n>", "number of group members", 3)
    .runs(runRaftBench);
}

function kvCommand(): Workload {
  return common("kv", "benchmark writes and reads of the config center through its client", 2000)
    .choice("--op <op>", "operation", ["put", "get", "mixed"])
    .valueSize()
    .count("--keys <n>", "number of distinct keys", 100_000)
    .count("--nodes <n>", "number of server processes to start", 1)
    .option("--endpoints <list>", "benchmark an existing cluster: host:port,...", "")
    .option("--verify", "read back and verify every key at the end", false)
    .duration("--kill-leader-after <s>", "kill -9 the leader's process after this many seconds", 0)
    .natural("--transfers <n>", "number of leadership transfers under load")
    .option("--replace-members", "replace every member with a new node under load", false)
    .option(
      "--lease-reads",
      "enable lease reads on the started servers, which skips the heartbeat round",
      false,
    )
    .option("--no-join-puts", "send each put as a separate request")
    .runs((options: KvBenchOptions & { readonly leaseReads: boolean }) =>
      runKvBench({ ...options, settings: { raft: { leaseReads: options.leaseReads } } }),
    );
}

function compareCommand(): Command {
  const etcd = common("etcd", "compare writes with etcd, in alternating rounds", 1000)
    .choice(
      "--op <op>",
      "put, or watch: time each write until another connection receives its event",
      ["put", "watch"],
    )
    .valueSize()
    .count("--keys <n>", "number of distinct keys", 10_000)
    .count("--nodes <n>", "number of server processes per side", 1)
    .count("--rounds <n>", "number of rounds per side; the median is reported", 3)
    .runs(compareWithEtcd, formatComparison);
  return new Command("compare")
    .description("compare dt with another system in the same run")
    .addCommand(etcd)
    .addCommand(compareFailoverCommand())
    .addCommand(compareSilenceCommand())
    .addCommand(compareGrpcCommand())
    .addCommand(compareNatsCommand())
    .addCommand(compareRedisCommand())
    .addCommand(compareBullMqCommand())
    .addCommand(compareDqliteCommand())
    .addCommand(compareDiskCommand());
}

function crashCommand(): Workload {
  return new Workload(
    "crash",
    "repeatedly kill -9 all processes under load and verify the acknowledged writes",
  )
    .count("--rounds <n>", "number of kills", 20)
    .count("--nodes <n>", "number of server processes", 3)
    .count("--keys <n>", "number of distinct keys", 20_000)
    .count("--in-flight <n>", "number of writes in flight", 500)
    .valueSize()
    .dir()
    .action(async (options: CrashOptions & { readonly dir: string }) => {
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

function recordCommand(): Workload {
  return new Workload(
    "record",
    "run the standard workloads, save the median run of each as JSON and print a table",
  )
    .requiredOption("--out <path>", "directory for the JSON files")
    .count("--rounds <n>", "number of runs per workload", 3)
    .duration("--seconds <s>", "duration of each measurement", 10)
    .warmUp()
    .option("--only <text>", "run only workloads whose name contains this text", "")
    .action(async (options: RecordOptions) => {
      await recordResults(options);
      process.stdout.write(`${formatResults(options.out)}\n`);
    });
}
