import { ignore } from "@dt/codec/internal";
import { connect, type KvChange, type KvClient } from "@dt/kv";
import { describeEnvironment } from "../harness/environment.ts";
import { LatencyHistogram } from "../harness/histogram.ts";
import { KvTarget } from "../kv-target.ts";
import { largestMiB } from "../harness/process-usage.ts";
import type { Report } from "../harness/report.ts";
import { Workload } from "../harness/workload.ts";
import { timing } from "../harness/rounds.ts";
import { pause, poll } from "../harness/wait.ts";
import type { LoadOptions } from "../loads/load.ts";

interface WatchBenchOptions extends Omit<LoadOptions, "inFlight"> {
  /** The number of watches, each on its own directory. They are spread over `connections`. */
  readonly watches: number;
  readonly connections: number;
  /** Writes per second, regardless of response times. */
  readonly rate: number;
  /** Additional watches on keys that are never written. */
  readonly idle: number;
}

const LATE_MS = 10_000;
/** Keys in each directory. */
const KEYS = 10;

/** Measures the latency from write to watch event at a steady rate, and the memory of idle watches. */
async function runWatchBench(options: WatchBenchOptions): Promise<Report> {
  const { nodes, seconds, watches, connections, rate, valueSize, idle } = options;
  await using target = await KvTarget.open(options);
  await using clients = new AsyncDisposableStack();
  const readers = await Promise.all(
    Array.from({ length: connections }, async () =>
      clients.use(await connect(target.raft.endpoints())),
    ),
  );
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
  const beforeMiB = largestMiB(target.pids);
  await Promise.all(
    Array.from({ length: idle }, (_, i) => readerOf(i).watch(`idle/${i % 1000}/${i}`)),
  );
  const withIdleMiB = largestMiB(target.pids);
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
  await measure(timing(options).warmUpMs / 1000);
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

export function watchCommand(): Workload {
  return new Workload("watch", "benchmark the latency from write to watch event at a steady rate")
    .duration("--seconds <s>", "duration of the measurement", 10)
    .count("--nodes <n>", "number of server processes to start", 3)
    .count("--watches <n>", "number of watches, each on a directory that receives writes", 1000)
    .count("--connections <n>", "number of connections that share the watches", 10)
    .count("--rate <n>", "writes per second", 10_000)
    .valueSize()
    .natural("--idle <n>", "number of additional watches on keys that are never written")
    .dir()
    .warmUp()
    .output()
    .runs(runWatchBench);
}
