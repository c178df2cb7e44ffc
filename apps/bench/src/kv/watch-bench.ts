import { tmpdir } from "node:os";
import { KvClient, type KvChange } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { CONFIG_GROUP_ID } from "@dt/server";
import { describeEnvironment } from "../harness/environment.ts";
import { LatencyHistogram } from "../harness/histogram.ts";
import { KvTarget } from "../kv-target.ts";
import { largestMemory } from "../harness/process-usage.ts";
import type { Report } from "../harness/report.ts";
import { Command } from "commander";
import {
  duration,
  natural,
  outputOption,
  positive,
  print,
  valueBytes,
  type Flags,
} from "../harness/command-options.ts";
import { warmUpMs } from "../harness/rounds.ts";
import { pause, poll } from "../harness/wait.ts";

interface WatchBenchOptions {
  readonly nodes: number;
  readonly directory: string;
  readonly nodeFlags: readonly string[];
  readonly seconds: number;
  /** The number of watches, each on its own directory. They are spread over `connections`. */
  readonly watches: number;
  readonly connections: number;
  /** Writes per second, regardless of response times. */
  readonly rate: number;
  readonly valueSize: number;
  /** Additional watches on keys that are never written. */
  readonly idle: number;
}

const LATE_MS = 10_000;
/** Keys in each directory. */
const KEYS = 10;

/** Measures the latency from write to watch event at a steady rate, and the memory of idle watches. */
async function runWatchBench(options: WatchBenchOptions): Promise<Report> {
  const { nodes, seconds, watches, connections, rate, valueSize, idle } = options;
  const target = await KvTarget.open({ ...options, endpoints: "" });
  const clients = Array.from(
    { length: connections },
    () => new RaftClient({ endpoints: target.raft.endpoints() }),
  );
  try {
    const readers = clients.map((client) => new KvClient(client, { groupId: CONFIG_GROUP_ID }));
    const readerOf = (i: number): KvClient => readers[i % connections] ?? target.kv;
    let events = new LatencyHistogram();
    const onChange = (change: KvChange): void => {
      for (const { node } of change.events) {
        if (node?.kind === "value") {
          events.recordMs(performance.now() - node.value.readDoubleLE(0));
        }
      }
    };
    const follow = async (i: number): Promise<void> => {
      const watch = await readerOf(i).watch(`bench/${i}`, { recursive: true });
      watch.onEnd(ignore).onChange(onChange);
    };
    await Promise.all(Array.from({ length: watches }, (_, i) => follow(i)));
    const beforeMiB = serverMiB(target);
    await Promise.all(
      Array.from({ length: idle }, (_, i) => readerOf(i).watch(`idle/${i % 1000}/${i}`)),
    );
    const withIdleMiB = serverMiB(target);
    const measure = async (length: number): Promise<[LatencyHistogram, number]> => {
      const puts = new LatencyHistogram();
      events = new LatencyHistogram();
      const errors = await writeSteadily(target.kv, { ...options, seconds: length }, puts);
      await poll(
        LATE_MS,
        10,
        () =>
          events.count >= puts.count ||
          new Error(`events are missing ${LATE_MS} ms after the last write`),
      );
      return [puts, errors];
    };
    await measure(warmUpMs(seconds) / 1000);
    const [puts, errors] = await measure(seconds);
    const { p50Us: putP50Us, p99Us: putP99Us } = puts.percentiles();
    return {
      workload: "kv watch",
      config: { nodes, watches, connections, rate, valueSize, seconds, idle },
      opsPerSec: Math.round(events.count / seconds),
      ...events.percentiles(),
      errors,
      environment: describeEnvironment("fsync"),
      extra: {
        putP50Us,
        putP99Us,
        idleMiB: withIdleMiB === null || beforeMiB === null ? null : withIdleMiB - beforeMiB,
        serverMiB: withIdleMiB,
      },
    };
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    await target.close();
  }
}

/** Starts each write on schedule and records its latency. Resolves with the number of failures. */
async function writeSteadily(
  kv: KvClient,
  { rate, seconds, valueSize, watches }: WatchBenchOptions,
  latencies: LatencyHistogram,
): Promise<number> {
  const total = rate * seconds;
  const startMs = performance.now();
  const under = new Set<Promise<void>>();
  let errors = 0;
  for (let sent = 0; sent < total;) {
    const due = Math.min(total, ((performance.now() - startMs) * rate) / 1000);
    for (; sent < due; sent++) {
      const value = Buffer.alloc(valueSize);
      const sentMs = performance.now();
      value.writeDoubleLE(sentMs);
      const key = `bench/${sent % watches}/${Math.floor(sent / watches) % KEYS}`;
      const put = kv.put(key, value).then(
        () => latencies.recordMs(performance.now() - sentMs),
        () => void errors++,
      );
      under.add(put);
      void put.then(() => under.delete(put));
    }
    // Do not busy-wait, because the servers need the CPUs.
    await pause(1);
  }
  await Promise.all(under);
  return errors;
}

/** Returns the memory of the largest server, or null if it is unavailable. */
function serverMiB({ pids }: KvTarget): number | null {
  const bytes = largestMemory(pids);
  return bytes === null ? null : Math.round(bytes / 2 ** 20);
}

function ignore(): void {
  // A watch ends with its connection.
}

export function watchCommand(): Command {
  return new Command("watch")
    .description("benchmark the latency from write to watch event at a steady rate")
    .option("--seconds <s>", "duration of the measurement", duration, 10)
    .option("--nodes <n>", "number of server processes to start", positive, 3)
    .option(
      "--watches <n>",
      "number of watches, each on a directory that receives writes",
      positive,
      1000,
    )
    .option("--connections <n>", "number of connections that share the watches", positive, 10)
    .option("--rate <n>", "writes per second", positive, 10_000)
    .option("--value-size <bytes>", "value size in bytes", valueBytes, 256)
    .option("--idle <n>", "number of additional watches on keys that are never written", natural, 0)
    .option("--dir <path>", "data directory; use a real disk", tmpdir())
    .addOption(outputOption())
    .action(async (options: Flags<WatchBenchOptions>) => {
      print(
        await runWatchBench({ ...options, directory: options.dir, nodeFlags: [] }),
        options.output,
      );
    });
}
