import { join } from "node:path";
import { DataDirectory } from "@dt/raft-log-file";
import { type Appended, type AppendOptions, Appends } from "./appends.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { LatencyHistogram } from "../harness/histogram.ts";
import { median, sum, rounded } from "../harness/statistics.ts";
import { PlainDisk, type PlainWrites } from "./plain-disk.ts";
import type { Report } from "../harness/report.ts";
import { createScratch } from "../harness/scratch.ts";
import { warmUpWith, type WarmUp } from "../harness/rounds.ts";

export interface LogBenchOptions extends WarmUp, AppendOptions {
  /** The duration of the appends. Each plain disk loop runs equally long. */
  readonly seconds: number;
  readonly directory: string;
}

/** Appends and plain disk loops alternate in short slices, so that background load affects all of them. */
const SLICE_MS = 500;
/** Flushes up to this size go into space that the log has preallocated. */
const FILLED_FLUSH_BYTES = 64 << 10;
/** The frame header before each flush. */
const FRAME_BYTES = 32;

/** One slice of appends and one of each plain disk loop. */
interface Round {
  readonly log: Appended;
  readonly fresh: PlainWrites;
  readonly allocated: PlainWrites;
  /** CPU time to build one entry. */
  readonly makeUs: number;
}

/**
 * Benchmarks appends to one file log, alternating with plain disk writes of the same size.
 *
 * `appendOverheadUsPerEntry` is the CPU time of the whole process while it appends (user and system, all
 * threads), minus that of plain writes of the same bytes, minus that of building the entries.
 */
export async function runLogBench(options: LogBenchOptions): Promise<Report> {
  using scratch = createScratch(options.directory);
  const path = join(scratch.path, "data");
  const fresh = new PlainDisk(scratch.path, "fresh", "fresh");
  const allocated = new PlainDisk(scratch.path, "allocated", "allocated");
  try {
    const data = await DataDirectory.open({ path, clusterId: "bench", nodeId: 1 });
    const log = data.log(1, { dropDelayMs: 0 });
    await log.open();
    const appends = new Appends(log, options);
    const latencies = new LatencyHistogram();
    const sliceMs = Math.min(SLICE_MS, (options.seconds * 1000) / 3);
    const round = async (histogram: LatencyHistogram | null): Promise<Round> => {
      const appended = await appends.run(sliceMs, histogram);
      const bytes = Math.round(appended.bytes / Math.max(1, appended.flushes)) + FRAME_BYTES;
      return {
        log: appended,
        fresh: await fresh.run(sliceMs, bytes),
        allocated: await allocated.run(sliceMs, bytes),
        makeUs: appends.makeOnly(sliceMs / 4),
      };
    };
    await warmUpWith(options, 1, () => round(null));
    const rounds: Round[] = [];
    while (rounds.length * sliceMs < options.seconds * 1000) {
      rounds.push(await round(latencies));
    }
    const recycledSegments = log.counters?.recycledSegments ?? 0;
    await log.close();
    await data.close();
    const { size, inFlight, seconds } = options;
    return {
      workload: "log append",
      config: { size, inFlight, seconds },
      ...latencies.percentiles(),
      opsPerSec: Math.round(median(rounds.map(({ log: { entries, seconds: s } }) => entries / s))),
      errors: 0,
      environment: describeEnvironment("fsync"),
      extra: {
        rounds: rounds.length,
        ...flushFigures(rounds),
        recycledSegments,
        ...processorFigures(rounds),
        ...diskFigures("plain", rounds, (each) => each.fresh, fresh),
        ...diskFigures("allocated", rounds, (each) => each.allocated, allocated),
      },
    };
  } finally {
    fresh.close();
    allocated.close();
  }
}

function flushFigures(rounds: readonly Round[]): Record<string, number> {
  const flushes = Math.max(
    1,
    sum(rounds, (each) => each.log.flushes),
  );
  return {
    mibPerSec: ratio(median(rounds.map((each) => mibPerSec(each.log))), 1),
    entriesPerSync: Math.round(sum(rounds, (each) => each.log.entries) / flushes),
    batchesPerSync: ratio(
      sum(rounds, (each) => each.log.writes),
      flushes,
    ),
    bytesPerSync: Math.round(sum(rounds, (each) => each.log.bytes) / flushes) + FRAME_BYTES,
  };
}

/** The disk's CPU cost is taken from the plain loop that writes to the same kind of space as the flushes. */
function processorFigures(rounds: readonly Round[]): Record<string, number> {
  const entries = sum(rounds, (each) => each.log.entries);
  const total = sum(rounds, (each) => each.log.cpuUs) / entries;
  const make = median(rounds.map((each) => each.makeUs));
  const disk = sum(rounds, ({ log, fresh, allocated }) => {
    const like = log.bytes / Math.max(1, log.flushes) > FILLED_FLUSH_BYTES ? fresh : allocated;
    return (like.cpuUs / like.bytes) * log.bytes;
  });
  return {
    cores: ratio(
      sum(rounds, (each) => each.log.cpuUs),
      sum(rounds, (each) => each.log.seconds) * 1e6,
    ),
    cpuUsPerEntry: ratio(total, 1),
    makeEntryUs: ratio(make, 1),
    plainDiskCpuUsPerEntry: ratio(disk, entries),
    appendOverheadUsPerEntry: ratio(total - disk / entries - make, 1),
  };
}

function diskFigures(
  name: string,
  rounds: readonly Round[],
  of: (round: Round) => PlainWrites,
  { latencies }: PlainDisk,
): Record<string, number> {
  const { p50Us, p99Us } = latencies.percentiles();
  const share = median(rounds.map((each) => mibPerSec(each.log) / mibPerSec(of(each))));
  return {
    [`${name}DiskP50Us`]: p50Us,
    [`${name}DiskP99Us`]: p99Us,
    [`${name}DiskMibPerSec`]: ratio(median(rounds.map((each) => mibPerSec(of(each)))), 1),
    [`shareOf${name === "plain" ? "Plain" : "Allocated"}Disk`]: ratio(share, 1),
  };
}

function mibPerSec({ bytes, seconds }: Appended | PlainWrites): number {
  return bytes / seconds / 2 ** 20;
}

function ratio(a: number, b: number): number {
  return rounded(a / b);
}
