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

/** Operations under way at any time: as many batches fill the way, and as many messages a server. */
const IN_FLIGHT: Readonly<Record<MqOperation, number>> = {
  produce: 8,
  send: 1000,
  consume: 1,
  work: 1000,
};

export function mqCommand(): Command {
  return common("mq", "messages to and from a topic, through its client", 0)
    .addOption(
      choiceOption(
        "--op <op>",
        "batches with a promise each, messages with one each, reading, or the jobs of a work queue",
        MQ_OPERATIONS,
      ),
    )
    .option("--message-size <bytes>", "bytes of a message", valueBytes, 256)
    .option("--batch <n>", "messages that the program hands over with one promise", positive, 1000)
    .option(
      "--rate <n>",
      "send so many messages a second by a schedule, and time each from when it was due",
      positive,
    )
    .option("--partitions <n>", "partitions of the topic", positive, 1)
    .option("--replicas <n>", "nodes that have each partition; with 2, a witness votes", positive)
    .option("--messages <n>", "messages in the topic that is read", positive, 1_000_000)
    .option("--nodes <n>", "server processes to start; default: 1, or 3 for replicas", positive)
    .option("--endpoints <list>", "measure these servers instead: host:port,...", "")
    .option(
      "--kill-leader",
      "kill the node that leads instead, and time how long nobody can send",
      false,
    )
    .option("--hand-over", "have the leader hand over in time instead", false)
    .option("--rounds <n>", "how often that is done", positive, 5)
    .action(async (options: MqFlags & Common) => {
      const { op, inFlight, replicas = 0 } = options;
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
        // The group of the cluster, where the witness votes, has three members whatever a topic has.
        nodes: options.nodes ?? (replicas === 0 ? 1 : Math.max(3, replicas)),
        inFlight: inFlight || IN_FLIGHT[op],
        rate: options.rate ?? 0,
      });
      print(report, options.output);
    });
}

export function compareDiskCommand(): Command {
  return common("disk", "messages, in turn with plain writes of synced MiB", 16)
    .option("--replicas <n>", "nodes that have each message, and plain writers", positive, 1)
    .option("--message-size <bytes>", "bytes of a message", valueBytes, 256)
    .option("--batch <n>", "messages that are handed over together", positive, 1000)
    .option("--rounds <n>", "rounds of each side; the median counts", positive, 3)
    .action(async (options: Flags<CompareDiskOptions>) => {
      printComparison(await compareWithDisk(optionsOf(options)), options.output);
    });
}

export function compareNatsCommand(): Command {
  return common(
    "nats",
    "the same messages through a JetStream of NATS, in turn; it does not sync",
    8,
  )
    .addOption(
      choiceOption("--op <op>", "send, read, or deal with each message as a job", NATS_OPERATIONS),
    )
    .option("--replicas <n>", "nodes that have each message", positive, 1)
    .option("--message-size <bytes>", "bytes of a message", valueBytes, 256)
    .option("--batch <n>", "messages that are handed over together", positive, 1000)
    .option("--messages <n>", "messages that are read", positive, 1_000_000)
    .option("--cold", "read them from the disk, and not from the memory of the system", false)
    .option("--rounds <n>", "rounds of each side; the median counts", positive, 3)
    .action(async (options: Flags<CompareNatsOptions>) => {
      if (!isInstalled("nats-server")) {
        return failMissing(NATS_MISSING);
      }
      printComparison(await compareWithNats(optionsOf(options)), options.output);
    });
}
