import { common, type Workload } from "../harness/workload.ts";
import { compareWithDisk } from "../peers/compare-disk.ts";
import { compareWithNats, NATS_OPERATIONS } from "../peers/compare-nats.ts";
import { MQ_OPERATIONS, runMqBench, type MqOperation, type MqBenchOptions } from "./mq-bench.ts";
import { runMqFailover } from "./mq-failover.ts";
import { formatComparison } from "../peers/comparison.ts";

interface MqFlags extends Omit<MqBenchOptions, "inFlight" | "rate" | "replicas" | "nodes"> {
  readonly inFlight?: number;
  readonly rate?: number;
  readonly replicas?: number;
  readonly nodes?: number;
  readonly killLeader: boolean;
  readonly handOver: boolean;
  readonly rounds: number;
}

/** Default operations in flight: enough batches to fill the connection, or enough messages to saturate a server. */
const IN_FLIGHT: Readonly<Record<MqOperation, number>> = {
  produce: 8,
  send: 1000,
  consume: 1,
  work: 1000,
};

export function mqCommand(): Workload {
  const defaults = Object.entries(IN_FLIGHT).map(([op, count]) => `${count} for ${op}`);
  return common(
    "mq",
    "benchmark producing to and consuming from a topic through its client",
    defaults.join(", "),
  )
    .choice(
      "--op <op>",
      "produce batches, send single messages, consume, or process work queue jobs",
      MQ_OPERATIONS,
    )
    .valueSize("message")
    .count("--batch <n>", "number of messages per batch", 1000)
    .count(
      "--rate <n>",
      "send this many messages per second, and time each from its scheduled start",
    )
    .count("--partitions <n>", "number of partitions", 1)
    .count("--replicas <n>", "replicas per partition; with 2, a witness also votes")
    .count("--messages <n>", "number of messages to consume", 1_000_000)
    .count("--nodes <n>", "number of server processes to start; default: 1, or 3 with --replicas")
    .option("--endpoints <list>", "benchmark an existing cluster: host:port,...", "")
    .option("--kill-leader", "measure how long sends are blocked when the leader is killed", false)
    .option("--hand-over", "measure how long sends are blocked by a leadership transfer", false)
    .count("--rounds <n>", "number of kills or transfers", 5)
    .runs<object>((flags: MqFlags) => {
      const { inFlight = IN_FLIGHT[flags.op], replicas = 0, rate = 0 } = flags;
      if (flags.killLeader || flags.handOver) {
        const copies = replicas === 0 ? 3 : replicas;
        const nodes = flags.nodes ?? Math.max(3, copies);
        return runMqFailover({ ...flags, nodes, replicas: copies, isPlanned: flags.handOver });
      }
      // The config group, which holds the witness, needs three members regardless of the topic's replicas.
      const nodes = flags.nodes ?? (replicas === 0 ? 1 : Math.max(3, replicas));
      return runMqBench({ ...flags, inFlight, replicas, nodes, rate });
    });
}

export function compareDiskCommand(): Workload {
  return common(
    "disk",
    "compare producing with plain synced writes of 1 MiB, in alternating rounds",
    16,
  )
    .count("--replicas <n>", "number of replicas, and of plain writers", 1)
    .valueSize("message")
    .count("--batch <n>", "number of messages per batch", 1000)
    .count("--rounds <n>", "number of rounds per side; the median is reported", 3)
    .runs(compareWithDisk, formatComparison);
}

export function compareNatsCommand(): Workload {
  return common(
    "nats",
    "compare with NATS JetStream, which does not sync, in alternating rounds",
    8,
  )
    .choice("--op <op>", "produce, consume, or process each message as a job", NATS_OPERATIONS)
    .count("--replicas <n>", "number of replicas", 1)
    .valueSize("message")
    .count("--batch <n>", "number of messages per batch", 1000)
    .count("--messages <n>", "number of messages to consume", 1_000_000)
    .option("--cold", "read from disk instead of the page cache", false)
    .count("--rounds <n>", "number of rounds per side; the median is reported", 3)
    .runs(compareWithNats, formatComparison);
}
