import type { HostPort } from "@dt/codec/internal";
import { openFilesLimit } from "@dt/rpc/internal";
import { BenchChild } from "../../harness/bench-child.ts";
import { MissingError } from "../../harness/workload.ts";
import type {} from "../echo/echo-caller.ts";
import { describeEnvironment, type Environment } from "../../harness/environment.ts";
import type { MemorySample } from "../../harness/memory-sample.ts";
import { openFilesProblem } from "./open-files.ts";
import { ProcessorShare } from "../../harness/process-usage.ts";
import { pause } from "../../harness/wait.ts";
import { rounded } from "../../harness/statistics.ts";

export interface IdleBenchOptions {
  readonly connections: number;
  /** How long the connections stay idle. */
  readonly seconds: number;
}

/** A sample of a process with idle connections. */
export interface IdleSample {
  readonly memory: MemorySample;
  readonly connections: number;
  /** Total frames sent and received. Only the server counts them. */
  readonly frames: number;
  readonly bytes: number;
}

export interface IdleClientOptions {
  readonly address: HostPort;
  readonly connections: number;
}

export interface IdleReport {
  readonly workload: string;
  readonly connections: number;
  readonly seconds: number;
  /** Heap and buffers for each connection, in bytes. */
  readonly serverHeapPerConnection: number;
  readonly clientHeapPerConnection: number;
  /** Includes kernel and allocator overhead. */
  readonly serverRssPerConnection: number;
  /** Pings and pongs that the server sends and receives, per connection and second. */
  readonly framesPerConnectionPerSecond: number;
  readonly bytesPerConnectionPerSecond: number;
  readonly serverCores: number | null;
  readonly clientCores: number | null;
  readonly environment: Environment;
  /** Failed checks. Empty on success. */
  readonly problems: readonly string[];
}

/** The heap limit for an idle connection at each end. */
const IDLE_HEAP_LIMIT_BYTES = 32 * 1024;
/** Each side pings after 5 s of silence, and a ping from either side counts as activity for both. */
const FRAMES_LIMIT_PER_SECOND = 0.8;
const FLAGS = ["--expose-gc"];

/** Measures many idle connections between a server and a client process. Throws if the open file limit is too low. */
export async function runIdleBench(options: IdleBenchOptions): Promise<IdleReport> {
  const { connections, seconds } = options;
  const problem = openFilesProblem(connections, openFilesLimit());
  if (problem !== null) {
    throw new MissingError(problem);
  }
  await using server = new BenchChild("rpc/idle/rpc-idle-server", {}, FLAGS);
  const address = await server.next<HostPort>();
  const before = await server.ask<IdleSample>("sample");
  const clientOptions: IdleClientOptions = { address, connections };
  await using clients = new BenchChild("rpc/idle/rpc-idle-clients", clientOptions, FLAGS);
  const clientBefore = await clients.next<MemorySample>();
  const start = await server.ask<IdleSample>("sample");
  const clientStart = await clients.ask<IdleSample>("sample");
  const serverShare = new ProcessorShare([server.pid]);
  const clientShare = new ProcessorShare([clients.pid]);
  const startMs = performance.now();
  await pause(seconds * 1000);
  const [serverCores, clientCores] = [serverShare.cores(), clientShare.cores()];
  const end = await server.ask<IdleSample>("sample");
  const clientEnd = await clients.ask<IdleSample>("sample");
  const connectionSeconds = (connections * (performance.now() - startMs)) / 1000;
  const perConnection = (after: number, earlier: number): number =>
    Math.round((after - earlier) / connections);
  const figures = {
    serverHeapPerConnection: perConnection(end.memory.heapBytes, before.memory.heapBytes),
    clientHeapPerConnection: perConnection(clientEnd.memory.heapBytes, clientBefore.heapBytes),
    serverRssPerConnection: perConnection(end.memory.rssBytes, before.memory.rssBytes),
    framesPerConnectionPerSecond: rounded((end.frames - start.frames) / connectionSeconds, 3),
    bytesPerConnectionPerSecond: rounded((end.bytes - start.bytes) / connectionSeconds, 3),
  };
  return {
    workload: "rpc idle connections",
    connections,
    seconds,
    ...figures,
    serverCores,
    clientCores,
    environment: describeEnvironment("none"),
    problems: problemsOf(connections, figures, [start, clientStart, end, clientEnd]),
  };
}

type Figures = Pick<
  IdleReport,
  "serverHeapPerConnection" | "clientHeapPerConnection" | "framesPerConnectionPerSecond"
>;

function problemsOf(
  connections: number,
  figures: Figures,
  samples: readonly IdleSample[],
): readonly string[] {
  const problems: string[] = [];
  const lost = samples.find((sample) => sample.connections !== connections);
  if (lost !== undefined) {
    problems.push(`${lost.connections} of ${connections} connections were open`);
  }
  for (const name of ["serverHeapPerConnection", "clientHeapPerConnection"] as const) {
    if (figures[name] > IDLE_HEAP_LIMIT_BYTES) {
      problems.push(`${name}: ${figures[name]} bytes, the limit is ${IDLE_HEAP_LIMIT_BYTES}`);
    }
  }
  const frames = figures.framesPerConnectionPerSecond;
  if (frames > FRAMES_LIMIT_PER_SECOND) {
    problems.push(
      `${frames} frames per connection and second, the limit is ${FRAMES_LIMIT_PER_SECOND}`,
    );
  }
  return problems;
}
