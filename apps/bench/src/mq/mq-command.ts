import type { Command } from "commander";
import {
  common,
  fail,
  positive,
  print,
  printObject,
  valueBytes,
  choiceOption,
  failMissing,
  optionsOf,
  type Common,
  type Flags,
} from "../harness/command-options.ts";
import { compareWithDisk, type CompareDiskOptions } from "../peers/compare-disk.ts";
import {
  compareWithNats,
  NATS_OPERATIONS,
  type CompareNatsOptions,
} from "../peers/compare-nats.ts";
import { MQ_OPERATIONS, runMqBench, type MqOperation } from "./mq-bench.ts";
import { runMqFailover } from "./mq-failover.ts";
import { NATS_MISSING } from "../peers/nats-target.ts";
import { isInstalled } from "../peers/peer-servers.ts";
import { printComparison } from "../peers/comparison.ts";

interface MqFlags extends Omit<Common, "inFlight"> {
  readonly op: MqOperation;
  readonly messageSize: number;
  readonly batch: number;
  readonly inFlight?: number;
  readonly rate?: number;
  readonly partitions: number;
  readonly replicas?: number;
  readonly messages: number;
  readonly nodes?: number;
  readonly killLeader: boolean;
  readonly handOver: boolean;
  readonly rounds: number;
  readonly endpoints: string;
}

/** Default operations in flight: enough batches to fill the connection, or enough messages to saturate a server. */
const IN_FLIGHT: Readonly<Record<MqOperation, number>> = {
  produce: 8,
  send: 1000,
  consume: 1,
  work: 1000,
};

export function mqCommand(): Command {
  const defaults = Object.entries(IN_FLIGHT).map(([op, count]) => `${count} for ${op}`);
  return common(
    "mq",
    "benchmark producing to and consuming from a topic through its client",
    defaults.join(", "),
  )
    .addOption(
      choiceOption(
        "--op <op>",
        "produce batches, send single messages, consume, or process work queue jobs",
        MQ_OPERATIONS,
      ),
    )
    .option("--message-size <bytes>", "message size in bytes", valueBytes, 256)
    .option("--batch <n>", "number of messages per batch", positive, 1000)
    .option(
      "--rate <n>",
      "send this many messages per second, and time each from its scheduled start",
      positive,
    )
    .option("--partitions <n>", "number of partitions", positive, 1)
    .option("--replicas <n>", "replicas per partition; with 2, a witness also votes", positive)
    .option("--messages <n>", "number of messages to consume", positive, 1_000_000)
    .option(
      "--nodes <n>",
      "number of server processes to start; default: 1, or 3 with --replicas",
      positive,
    )
    .option("--endpoints <list>", "benchmark an existing cluster: host:port,...", "")
    .option("--kill-leader", "measure how long sends are blocked when the leader is killed", false)
    .option("--hand-over", "measure how long sends are blocked by a leadership transfer", false)
    .option("--rounds <n>", "number of kills or transfers", positive, 5)
    .action(async (flags: MqFlags) => {
      const options = { ...flags, inFlight: flags.inFlight ?? IN_FLIGHT[flags.op] };
      const { replicas = 0 } = options;
      if (options.killLeader || options.handOver) {
        const copies = replicas === 0 ? 3 : replicas;
        const nodes = options.nodes ?? Math.max(3, copies);
        const report = await runMqFailover({
          ...optionsOf(options),
          nodes,
          replicas: copies,
          isPlanned: options.handOver,
        });
        printObject(report, options.output);
        fail(report.problems);
        return;
      }
      const report = await runMqBench({
        ...optionsOf(options),
        replicas,
        // The config group, which holds the witness, needs three members regardless of the topic's replicas.
        nodes: options.nodes ?? (replicas === 0 ? 1 : Math.max(3, replicas)),
        rate: options.rate ?? 0,
      });
      print(report, options.output);
    });
}

export function compareDiskCommand(): Command {
  return common(
    "disk",
    "compare producing with plain synced writes of 1 MiB, in alternating rounds",
    16,
  )
    .option("--replicas <n>", "number of replicas, and of plain writers", positive, 1)
    .option("--message-size <bytes>", "message size in bytes", valueBytes, 256)
    .option("--batch <n>", "number of messages per batch", positive, 1000)
    .option("--rounds <n>", "number of rounds per side; the median is reported", positive, 3)
    .action(async (options: Flags<CompareDiskOptions>) => {
      printComparison(await compareWithDisk(optionsOf(options)), options.output);
    });
}

export function compareNatsCommand(): Command {
  return common(
    "nats",
    "compare with NATS JetStream, which does not sync, in alternating rounds",
    8,
  )
    .addOption(
      choiceOption(
        "--op <op>",
        "produce, consume, or process each message as a job",
        NATS_OPERATIONS,
      ),
    )
    .option("--replicas <n>", "number of replicas", positive, 1)
    .option("--message-size <bytes>", "message size in bytes", valueBytes, 256)
    .option("--batch <n>", "number of messages per batch", positive, 1000)
    .option("--messages <n>", "number of messages to consume", positive, 1_000_000)
    .option("--cold", "read from disk instead of the page cache", false)
    .option("--rounds <n>", "number of rounds per side; the median is reported", positive, 3)
    .action(async (options: Flags<CompareNatsOptions>) => {
      if (!isInstalled("nats-server")) {
        return failMissing(NATS_MISSING);
      }
      printComparison(await compareWithNats(optionsOf(options)), options.output);
    });
}
