import { randomUUID } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import { connect, type Method, type Service } from "@dt/service";
import { BenchChild } from "../harness/bench-child.ts";
import { LatencyHistogram } from "../harness/histogram.ts";
import { createScratch } from "../harness/scratch.ts";
import { poll } from "../harness/wait.ts";
import { common, MissingError, type Workload } from "../harness/workload.ts";
import {
  compareRounds,
  formatComparison,
  measureLoop,
  type Comparison,
  type Run,
} from "./comparison.ts";
import { isInstalled, PeerServers } from "./peer-servers.ts";
import type { CommonOptions } from "../harness/rounds.ts";

const PROGRAM = "dqlite-benchmark";
const NODES = 3;
const TIMEOUT_MS = 60_000;
/** The length of a UUID. */
const KEY_BYTES = 36;
/** The errors of the writes that are in flight when dqlite's benchmark ends. */
const INTERRUPTED = /deadline exceeded|i\/o timeout/u;

interface CompareDqliteOptions extends CommonOptions {
  readonly valueSize: number;
  readonly peerInFlight: number;
  readonly rounds: number;
}

export function compareDqliteCommand(): Workload {
  return common("dqlite", "compare the writes of a SQLite service with dqlite, on three nodes", 256)
    .count(
      "--peer-in-flight <n>",
      "number of dqlite's callers; it rejects a write during another",
      1,
    )
    .valueSize()
    .count("--rounds <n>", "number of rounds per side; the median is reported", 3)
    .runs((options: CompareDqliteOptions) => {
      if (!hasDqlite()) {
        throw new MissingError(`${PROGRAM} is not installed. Run: apt-get install go-dqlite`);
      }
      return compareWithDqlite(options);
    }, formatComparison);
}

export function hasDqlite(): boolean {
  return isInstalled(PROGRAM, "--help");
}

/** Each write inserts one row with a random key. */
export function compareWithDqlite(options: CompareDqliteOptions): Promise<Comparison> {
  const { valueSize, inFlight, peerInFlight, seconds, rounds } = options;
  return compareRounds({
    workload: "service write",
    config: { nodes: NODES, valueSize, inFlight, peerInFlight, seconds, rounds, peer: PROGRAM },
    ours: () => measureOurs(options),
    peer: () => DqliteNodes.measure(options),
  });
}

async function measureOurs(options: CompareDqliteOptions): Promise<Run> {
  using scratch = createScratch(options.directory);
  await using stack = new AsyncDisposableStack();
  const members = (await freeAddresses()).join();
  const nodes = Array.from({ length: NODES }, (_, at) => {
    const node = { members, nodeId: at + 1, dataDir: join(scratch.path, String(at + 1)) };
    return stack.use(new BenchChild("service/rows-server", node, options.nodeFlags));
  });
  await Promise.all(nodes.map((node) => node.next()));
  type Rows = Service<{ put: Method<object> }>;
  await using rows = await connect<Rows>("rows", members, { timeoutMs: TIMEOUT_MS });
  const value = "x".repeat(options.valueSize);
  const put = (): Promise<unknown> => rows.put({ key: randomUUID(), value });
  await put();
  return await measureLoop(
    put,
    options,
    nodes.map(({ pid }) => pid),
  );
}

/** dqlite's own benchmark. Its first node leads, runs the callers, and exits when it has written their results. */
class DqliteNodes extends PeerServers {
  static async measure(options: CompareDqliteOptions): Promise<Run> {
    await using nodes = new DqliteNodes(options.directory, "dqlite");
    const { path } = nodes.scratch;
    const { warmUp = 0 } = options;
    const seconds = Math.ceil(warmUp + options.seconds);
    const addresses = await freeAddresses();
    const [leader = "", ...followers] = addresses;
    const driver = nodes.spawn(PROGRAM, [
      ["--dir", path, "--db", leader, "--driver", "--cluster", addresses.join()],
      ["--duration", String(seconds), "--workers", String(options.peerInFlight)],
      ["--key-size", String(KEY_BYTES), "--value-size", String(options.valueSize)],
    ]);
    for (const address of followers) {
      nodes.spawn(PROGRAM, [["--dir", path, "--db", address, "--join", leader]]);
    }
    const status = await poll(
      seconds * 1000 + TIMEOUT_MS,
      100,
      () => driver.exitCode ?? driver.signalCode ?? new Error(`${PROGRAM} did not finish`),
    );
    if (status !== 0) {
      throw new Error(`${PROGRAM} exited with ${status}`);
    }
    return readResults(join(path, leader, "results"), warmUp, seconds - warmUp);
  }

  protected disconnect(): void {}
}

/** Each caller's file has a line for each write: its time in nanoseconds, and its latency in milliseconds or its error. */
function readResults(directory: string, warmUp: number, seconds: number): Run {
  const latencies = new LatencyHistogram();
  let errors = 0;
  for (const name of readdirSync(directory)) {
    const writes = [...readFileSync(join(directory, name), "utf8").matchAll(/^(\d+) (.+)$/gmu)];
    const firstNs = writes.reduce((first, [, ns]) => Math.min(first, Number(ns)), Infinity);
    for (const [, , outcome = ""] of writes.filter(
      ([, ns]) => Number(ns) >= firstNs + warmUp * 1e9,
    )) {
      if (Number.isFinite(Number(outcome))) {
        latencies.recordMs(Number(outcome));
      } else if (!INTERRUPTED.test(outcome)) {
        errors++;
      }
    }
  }
  return { opsPerSec: Math.round(latencies.count / seconds), ...latencies.percentiles(), errors };
}

async function freeAddresses(): Promise<string[]> {
  return (await freePorts(NODES)).map((port) => `127.0.0.1:${port}`);
}
