import { join } from "node:path";
import { DataDirectory, type DataDirectoryDeps } from "@dt/raft-log-file";
import { type Appended, Appends } from "./appends.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { LatencyHistogram } from "../harness/histogram.ts";
import type { LogBenchOptions } from "./log-bench.ts";
import { median, sum, rounded } from "../harness/statistics.ts";
import type { Report } from "../harness/report.ts";
import { createScratch } from "../harness/scratch.ts";
import { warmUpWith } from "../harness/rounds.ts";

export interface LogGroupsOptions extends LogBenchOptions {
  readonly groups: number;
  /** Each round runs `seconds` with one log and `seconds` with many. */
  readonly rounds: number;
  /** With "direct", each log syncs its own segments, as it does when few groups write. */
  readonly sync: "shared" | "direct";
}

interface Slice extends Omit<Appended, "flushes" | "bytes"> {
  readonly opsPerSec: number;
}

/** Short enough that background load affects both sides, but long compared with a sync of all segments. */
const SLICE_MS = 1000;

/**
 * Runs the same number of in-flight appends alternately through one log and through many logs of one data
 * directory. Both stay open throughout. `toOneGroup` is the median ratio of adjacent slices.
 */
export async function runLogGroupsBench(options: LogGroupsOptions): Promise<Report> {
  const { size, inFlight, seconds, groups, rounds, sync } = options;
  using scratch = createScratch(options.directory);
  const one = await Side.open(join(scratch.path, "one"), options, 1);
  const many = await Side.open(join(scratch.path, "many"), options, groups);
  const sliceMs = Math.min(SLICE_MS, seconds * 1000);
  const slices = Math.max(1, Math.round((rounds * seconds * 1000) / sliceMs));
  await warmUpWith(options, 1, () => one.run(sliceMs, null));
  await warmUpWith(options, 1, () => many.run(sliceMs, null));
  for (let done = 0; done < slices; done++) {
    await one.run(sliceMs, one.latencies);
    await many.run(sliceMs, many.latencies);
  }
  const { syncs, flushes } = many.data.sharedSyncs;
  await one.data.close();
  await many.data.close();
  const ratios = many.slices.map((each, i) => each.opsPerSec / (one.slices[i]?.opsPerSec ?? 0));
  return {
    workload: "log append, many groups",
    config: { size, inFlight, seconds, groups, rounds, sync },
    ...many.latencies.percentiles(),
    opsPerSec: Math.round(many.opsPerSec),
    errors: 0,
    environment: describeEnvironment("fsync"),
    extra: {
      cores: rounded(many.cores),
      entriesPerWrite: Math.round(many.entriesPerWrite),
      flushesPerSharedSync: Math.round(flushes / Math.max(1, syncs)),
      oneGroupOpsPerSec: Math.round(one.opsPerSec),
      oneGroupP99Us: one.latencies.percentiles().p99Us,
      oneGroupCores: rounded(one.cores),
      toOneGroup: rounded(median(ratios)),
    },
  };
}

/** One data directory, with one log or with many. */
class Side {
  readonly data: DataDirectory;
  readonly latencies = new LatencyHistogram();
  /** The measured slices, excluding the warm-up. */
  readonly slices: Slice[] = [];
  readonly #appends: readonly Appends[];

  private constructor(data: DataDirectory, appends: readonly Appends[]) {
    this.data = data;
    this.#appends = appends;
  }

  static async open(path: string, options: LogGroupsOptions, groups: number): Promise<Side> {
    const location = { path, clusterId: "bench", nodeId: 1 };
    const data = await DataDirectory.open(location, depsFor(options.sync));
    const logs = Array.from({ length: groups }, (_, i) => data.log(i + 1));
    await Promise.all(logs.map((log) => log.open()));
    const inFlight = Math.max(1, Math.floor(options.inFlight / groups));
    return new Side(
      data,
      logs.map((log) => new Appends(log, { ...options, inFlight })),
    );
  }

  async run(ms: number, latencies: LatencyHistogram | null): Promise<void> {
    const appended = await Promise.all(this.#appends.map((each) => each.run(ms, latencies)));
    if (latencies !== null) {
      this.slices.push(together(appended));
    }
  }

  get opsPerSec(): number {
    return median(this.slices.map((each) => each.opsPerSec));
  }

  get cores(): number {
    return sum(this.slices, (each) => each.cpuUs) / sum(this.slices, (each) => each.seconds) / 1e6;
  }

  get entriesPerWrite(): number {
    return sum(this.slices, (each) => each.entries) / sum(this.slices, (each) => each.writes);
  }
}

/** Combines concurrent logs. Each reports the elapsed and CPU time of the whole process, so these are not summed. */
function together(appended: readonly Appended[]): Slice {
  const entries = sum(appended, (each) => each.entries);
  const seconds = Math.max(...appended.map((each) => each.seconds));
  return {
    opsPerSec: entries / seconds,
    entries,
    writes: sum(appended, (each) => each.writes),
    seconds,
    cpuUs: Math.max(...appended.map((each) => each.cpuUs)),
  };
}

/** An infinite `hotFlushes` threshold disables the shared journal. */
function depsFor(sync: LogGroupsOptions["sync"]): Partial<DataDirectoryDeps> {
  return sync === "direct" ? { journal: { hotFlushes: Infinity, fileBytes: 1 << 20 } } : {};
}
