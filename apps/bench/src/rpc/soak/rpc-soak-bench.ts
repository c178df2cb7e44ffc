import type { HostPort } from "@dt/codec/internal";
import { BenchChild } from "../../harness/bench-child.ts";
import type {} from "../echo/echo-caller.ts";
import { describeEnvironment, type Environment } from "../../harness/environment.ts";
import type { MemorySample } from "../../harness/memory-sample.ts";
import type { SoakCounts, SoakLoadOptions } from "./soak-load.ts";
import { pause } from "../../harness/wait.ts";
import { median, sum } from "../../harness/statistics.ts";

export interface SoakOptions {
  readonly seconds: number;
  readonly connections: number;
  readonly size: number;
  /** The fraction of the measured capacity, 0 to 1. */
  readonly load: number;
  /** Time between two cuts. */
  readonly cutEveryMs: number;
  /** Called for each point of the curve. */
  readonly onSample: (point: SoakPoint) => void;
}

export interface SoakClientOptions extends SoakLoadOptions {
  /** The share of the connections' capacity to use. The client measures the capacity first. */
  readonly load: number;
}

export interface SoakServerSample {
  readonly memory: MemorySample;
  readonly connections: number;
  /** Calls that were handled twice. */
  readonly doubled: number;
}

export interface SoakClientSample extends SoakCounts {
  readonly memory: MemorySample;
}

/** A point of the curve. */
export interface SoakPoint {
  readonly second: number;
  readonly cuts: number;
  readonly started: number;
  readonly replied: number;
  readonly failed: number;
  readonly clientHeapBytes: number;
  readonly serverHeapBytes: number;
}

export interface SoakReport {
  readonly workload: string;
  readonly seconds: number;
  readonly connections: number;
  readonly ratePerSec: number;
  readonly cuts: number;
  readonly tally: SoakCounts;
  readonly curve: readonly SoakPoint[];
  /** The client's heap after all its connections are closed. */
  readonly clientHeapAtEndBytes: number;
  readonly environment: Environment;
  /** Failed checks. Empty on success. */
  readonly problems: readonly string[];
}

/**
 * Bounds on the points of the curve. A short run has one per second. Each costs a garbage collection in both processes.
 */
const MAX_POINTS = 30;
const MIN_POINTS = 3;
const FLAGS = ["--expose-gc"];
/**
 * Heap growth is checked only in runs of at least this length, because the heap needs time to stabilize. After the
 * warm-up, the last third of the curve may exceed the first third by GROWTH_SHARE plus GROWTH_BYTES.
 */
const GROWTH_SECONDS = 30;
const GROWTH_SHARE = 0.1;
const GROWTH_BYTES = 2 * 1024 * 1024;
/** Standard streams and the channel to the parent. */
const OWN_RESOURCES: readonly string[] = ["PipeWrap", "TTYWrap", "FileHandle", "Immediate"];

/**
 * Sends calls at a steady rate while either side cuts connections at random. Verifies that every call gets
 * a response or a coded error, and that calls reported as not executed were not executed.
 */
export async function runSoakBench(options: SoakOptions): Promise<SoakReport> {
  const { connections, size, load, seconds } = options;
  await using server = new BenchChild("rpc/soak/rpc-soak-server", {}, FLAGS);
  const address = await server.next<HostPort>();
  const clientOptions: SoakClientOptions = { address, connections, size, load };
  await using client = new BenchChild("rpc/soak/rpc-soak-client", clientOptions, FLAGS);
  const ratePerSec = await client.next<number>();
  const curve = await follow(server, client, options);
  const end = await client.ask<SoakClientSample>("finish");
  const serverEnd = await server.ask<SoakServerSample>("sample");
  const { memory, ...tally } = end;
  return {
    workload: "rpc soak",
    seconds,
    connections,
    ratePerSec,
    cuts: curve.at(-1)?.cuts ?? 0,
    tally,
    curve,
    clientHeapAtEndBytes: memory.heapBytes,
    environment: describeEnvironment("none"),
    problems: [
      ...outcomeProblems(end, serverEnd),
      ...(seconds < GROWTH_SECONDS ? [] : growthProblems(curve)),
    ],
  };
}

/** Cuts connections and samples the curve. */
async function follow(
  server: BenchChild,
  client: BenchChild,
  options: SoakOptions,
): Promise<SoakPoint[]> {
  const { seconds, cutEveryMs, onSample } = options;
  const curve: SoakPoint[] = [];
  const startMs = performance.now();
  const points = Math.min(MAX_POINTS, Math.max(MIN_POINTS, Math.floor(seconds)));
  const everyMs = (seconds * 1000) / points;
  let cuts = 0;
  for (let point = 1; point <= points; point++) {
    for (;;) {
      const elapsedMs = performance.now() - startMs;
      const nextMs = Math.min(point * everyMs, (cuts + 1) * cutEveryMs);
      await pause(Math.max(0, nextMs - elapsedMs));
      if (nextMs === point * everyMs) {
        break;
      }
      (cuts++ % 2 === 0 ? server : client).sendOrder("cut");
    }
    const near = await client.ask<SoakClientSample>("sample");
    const far = await server.ask<SoakServerSample>("sample");
    const sample: SoakPoint = {
      second: Math.round((point * everyMs) / 100) / 10,
      cuts,
      started: near.started,
      replied: near.replied,
      failed: sum(Object.values(near.failed), Number),
      clientHeapBytes: near.memory.heapBytes,
      serverHeapBytes: far.memory.heapBytes,
    };
    curve.push(sample);
    onSample(sample);
  }
  return curve;
}

function outcomeProblems(end: SoakClientSample, server: SoakServerSample): string[] {
  const problems: string[] = [];
  const lost = end.started - end.replied - sum(Object.values(end.failed), Number);
  const counts: readonly (readonly [number, string])[] = [
    [lost, "calls have no outcome"],
    [end.wrong, "responses belonged to other calls"],
    [end.promisesBroken, "calls were executed although their error reported otherwise"],
    [server.doubled, "calls were handled twice"],
    [server.connections, "connections remain open on the server"],
  ];
  for (const [count, text] of counts) {
    if (count !== 0) {
      problems.push(`${count} ${text}`);
    }
  }
  const left = end.memory.resources.filter((name) => !OWN_RESOURCES.includes(name));
  if (left.length > 0) {
    problems.push(`the client still has ${left.join(", ")}`);
  }
  return problems;
}

/** The first fifth of the curve is warm-up. */
export function growthProblems(curve: readonly SoakPoint[]): string[] {
  const settled = curve.slice(Math.floor(curve.length / 5));
  const third = Math.ceil(settled.length / 3);
  return (["clientHeapBytes", "serverHeapBytes"] as const).flatMap((name) => {
    const first = median(settled.slice(0, third).map((point) => point[name]));
    const last = median(settled.slice(-third).map((point) => point[name]));
    return last > first * (1 + GROWTH_SHARE) + GROWTH_BYTES
      ? [`${name} grew from ${first} to ${last}`]
      : [];
  });
}
