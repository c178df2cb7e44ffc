// Measures a server's cost per MiB replicated and stored. Uses three members in separate processes, a
// log that holds the data, and one producer with a fixed number of entries in flight.
// Run: node dist/bench/replicate.bench.js [directory] [seconds] [payload bytes] [in flight] [node
// flags for the members]
import { type ChildProcess, fork } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { once } from "node:events";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PerformanceObserver } from "node:perf_hooks";
import { fileURLToPath } from "node:url";
import {
  type EntryCursor,
  failRequest,
  RaftClient,
  RaftServer,
  type SnapshotSource,
  type StateMachine,
} from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { DataDirectory } from "../src/index.ts";

const PRODUCE = 256;
const MIB = 1 << 20;

/** Counts the entries in the log and retains the last GiB. */
class Journal implements StateMachine<number> {
  #count = 0;
  #index = 0;
  #bytes = 0;
  #positions: { readonly index: number; readonly bytes: number }[] = [];

  firstRetainedIndex(): number {
    return this.#positions[0]?.index ?? 1;
  }

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      this.#bytes += entries.end - entries.start;
      this.#index = entries.index;
      results.push(++this.#count);
    }
    if (this.#bytes - (this.#positions.at(-1)?.bytes ?? 0) > 64 * MIB) {
      this.#positions.push({ index: this.#index, bytes: this.#bytes });
      while (this.#bytes - (this.#positions[1]?.bytes ?? Infinity) > 1024 * MIB) {
        this.#positions.shift();
      }
    }
  }

  takeSnapshot(): SnapshotSource {
    return { next: () => null, close: () => {} };
  }

  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    for await (const _ of chunks) {
      // Snapshots are empty.
    }
  }
}

interface Cost {
  readonly role: string;
  readonly cpuMs: number;
  readonly gcMs: number;
  readonly rssMiB: number;
}

async function serve(path: string, nodeId: number, ports: readonly number[]): Promise<void> {
  const members = ports.map((port, i) => ({ nodeId: i + 1, host: "127.0.0.1", port }));
  const identity = { clusterId: "bench", nodeId };
  const data = await DataDirectory.open({ path, ...identity });
  const server = new RaftServer({ ...identity, members, stores: data.peers });
  const group = await server.addGroup({
    groupId: 1,
    stateMachine: new Journal(),
    log: data.log(1, { dropDelayMs: 0 }),
    snapshots: data.snapshots(1),
    options: { snapshotEveryBytes: 64 * MIB },
  });
  server.commands(1).on(PRODUCE, (request, body, start, end) => {
    group.propose(0, body, start, end, {
      succeed: (count) => request.reply((writer, n: number) => writer.u32(n), count),
      fail: (error) => failRequest(request, error),
    });
  });
  await server.listen();
  let gcMs = 0;
  new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) {
      gcMs += duration;
    }
  }).observe({ entryTypes: ["gc"] });
  let cpu = process.cpuUsage();
  process.on("message", () => {
    const { user, system } = process.cpuUsage(cpu);
    const rssMiB = Math.round(process.memoryUsage.rss() / MIB);
    const { role } = group.status();
    process.send?.({ role, cpuMs: (user + system) / 1000, gcMs, rssMiB } satisfies Cost);
    cpu = process.cpuUsage();
    gcMs = 0;
  });
  process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));
  process.send?.("ready");
}

async function costOf(child: ChildProcess): Promise<Cost> {
  const response = once(child, "message");
  child.send("cost");
  const [cost] = (await response) as [Cost];
  return cost;
}

async function measure(): Promise<void> {
  const [parent = tmpdir(), seconds = "5", size = "262144", depth = "16", ...flags] =
    process.argv.slice(2);
  const directory = mkdtempSync(join(parent, "replicate-bench-"));
  const ports = await freePorts(3);
  const children = ports.map((_, i) =>
    fork(
      fileURLToPath(import.meta.url),
      ["serve", join(directory, String(i + 1)), String(i + 1), ports.join(",")],
      { execArgv: ["--initial-heap-size=1024", ...flags] },
    ),
  );
  try {
    await Promise.all(children.map((child) => once(child, "message")));
    const client = new RaftClient({
      endpoints: ports.map((port) => ({ host: "127.0.0.1", port })),
    });
    const payload = Buffer.alloc(Number(size), 0x5a);
    let count = 0;
    let isOver = false;
    const produce = async (): Promise<void> => {
      while (!isOver) {
        await client.call(
          PRODUCE,
          1,
          (writer, bytes: Buffer) => writer.range(bytes, 0, bytes.length),
          payload,
          (body, at) => body.readUInt32BE(at),
        );
        count++;
      }
    };
    const producers = Array.from({ length: Number(depth) }, produce);
    await new Promise((resolve) => setTimeout(resolve, 2000));
    await Promise.all(children.map(costOf));
    const startMs = performance.now();
    const before = count;
    await new Promise((resolve) => setTimeout(resolve, Number(seconds) * 1000));
    const made = count - before;
    const costs = await Promise.all(children.map(costOf));
    const mib = (made * payload.length) / MIB;
    const rate = made / ((performance.now() - startMs) / 1000);
    isOver = true;
    await Promise.all(producers);
    await client.close();
    process.stdout.write(
      `${size} x ${depth}: ${Math.round(rate)}/s, ${((rate * payload.length) / MIB).toFixed(0)} MiB/s\n`,
    );
    for (const { role, cpuMs, gcMs, rssMiB } of costs) {
      const [cpu, gc] = [cpuMs, gcMs].map((ms) => (ms / mib).toFixed(2));
      const us = ((cpuMs * 1000) / made).toFixed(1);
      process.stdout.write(
        `  ${role}: ${cpu} ms of CPU per MiB, ${gc} in garbage collection; ${us} us per entry; ${rssMiB} MiB\n`,
      );
    }
  } finally {
    children.forEach((child) => child.kill("SIGKILL"));
    rmSync(directory, { recursive: true, force: true });
  }
}

const [first = "", path = "", id = "", ports = ""] = process.argv.slice(2);
await (first === "serve" ? serve(path, Number(id), ports.split(",").map(Number)) : measure());
