import { randomFillSync } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing";
import { BenchChild } from "../harness/bench-child.ts";
import { runClosedLoop, type LoopResult } from "../harness/closed-loop.ts";
import {
  common,
  flags,
  positive,
  print,
  valueBytes,
  type Common,
} from "../harness/command-options.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { median } from "../harness/statistics.ts";
import type { ShardServerOptions } from "./shard-server.ts";

/** How the groups of one machine are shared out: processes, and threads in each. */
interface Layout {
  readonly name: string;
  readonly processes: number;
  readonly threads: number;
}

const ONE: Layout = { name: "one", processes: 1, threads: 1 };
const LAYOUTS: readonly Layout[] = [
  ONE,
  { name: "workers2", processes: 1, threads: 2 },
  { name: "workers4", processes: 1, threads: 4 },
  { name: "processes2", processes: 2, threads: 1 },
];

/** In all. Every layout gives each thread as many. */
const GROUPS = 8;
const WARM_UP_MS = 1000;

interface WorkersFlags extends Common {
  readonly valueSize: number;
  readonly rounds: number;
}

export function workersCommand(): Command {
  return common("workers", "groups of one node on one thread, on several, and in processes", 2000)
    .option("--value-size <bytes>", "bytes of a value", valueBytes, 256)
    .option("--rounds <n>", "runs of each, in turn; the medians count", positive, 3)
    .action(async (options: WorkersFlags) => {
      const { inFlight, seconds, valueSize, rounds } = options;
      const runs = new Map<string, LoopResult[]>(LAYOUTS.map(({ name }) => [name, []]));
      for (let round = 0; round < rounds; round++) {
        for (const layout of LAYOUTS) {
          runs.get(layout.name)?.push(await measure(layout, options));
        }
      }
      const rateOf = (name: string): number =>
        median((runs.get(name) ?? []).map(({ opsPerSec }) => opsPerSec));
      const ones = (runs.get(ONE.name) ?? []).toSorted((a, b) => a.opsPerSec - b.opsPerSec);
      const { p50Us = 0, p99Us = 0, p999Us = 0, maxUs = 0 } = ones[rounds >> 1] ?? {};
      const others = LAYOUTS.filter((layout) => layout !== ONE).flatMap(({ name }) => [
        [`${name}OpsPerSec`, rateOf(name)],
        [`${name}Ratio`, Math.round((100 * rateOf(name)) / rateOf(ONE.name)) / 100],
      ]);
      const report = {
        workload: "groups on several threads",
        config: { groups: GROUPS, inFlight, seconds, valueSize, rounds },
        opsPerSec: rateOf(ONE.name),
        p50Us,
        p99Us,
        p999Us,
        maxUs,
        errors: [...runs.values()].flat().reduce((sum, { errors }) => sum + errors, 0),
        environment: describeEnvironment("fsync"),
        extra: Object.fromEntries(others) as Record<string, number>,
      };
      print(report, options.output);
    });
}

async function measure({ processes, threads }: Layout, options: WorkersFlags): Promise<LoopResult> {
  const { dir, seconds, inFlight, valueSize } = options;
  const path = mkdtempSync(join(dir, "dt-bench-"));
  const ports = await freePorts(processes * threads);
  const groupsPerPort = GROUPS / ports.length;
  const servers = Array.from({ length: processes }, (_, i) => {
    const own = ports.slice(i * threads, (i + 1) * threads);
    const given: ShardServerOptions = { path, ports: own, groupsPerPort };
    return new BenchChild("raft/shard-server", JSON.stringify(given), flags(options));
  });
  const clients = ports.map((port) => new RaftClient({ endpoints: [{ host: "127.0.0.1", port }] }));
  try {
    await Promise.all(servers.map((server) => server.next()));
    const trees = clients.flatMap((client) =>
      Array.from({ length: groupsPerPort }, (_, i) => new KvClient(client, { groupId: i + 1 })),
    );
    const value = randomFillSync(Buffer.alloc(valueSize));
    const put = (slot: number): Promise<unknown> =>
      trees[slot % trees.length]?.put(`bench/key-${slot}`, value) ?? Promise.resolve();
    const measureMs = seconds * 1000;
    return await runClosedLoop(put, { inFlight, warmUpMs: WARM_UP_MS, measureMs });
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    await Promise.all(servers.map((server) => server.stop()));
    rmSync(path, { recursive: true, force: true });
  }
}
