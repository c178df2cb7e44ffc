import type { Command } from "commander";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing";
import { BenchChild } from "../harness/bench-child.ts";
import type { LoopResult } from "../harness/closed-loop.ts";
import {
  common,
  positive,
  print,
  valueBytes,
  optionsOf,
  type Common,
} from "../harness/command-options.ts";
import { describeEnvironment } from "../harness/environment.ts";
import type { ShardServerOptions } from "./shard-server.ts";
import { runRounds } from "../harness/rounds.ts";
import { createScratch } from "../harness/scratch.ts";
import { measurePuts } from "./kv-groups.ts";
import { figuresOf } from "../harness/report.ts";
import { medianRun, sum } from "../harness/statistics.ts";

/** How one machine's groups are distributed over processes and threads per process. */
interface Layout {
  readonly name: string;
  readonly processes: number;
  readonly threads: number;
}

/** The first layout is the baseline. */
const LAYOUTS: readonly Layout[] = [
  { name: "one", processes: 1, threads: 1 },
  { name: "workers2", processes: 1, threads: 2 },
  { name: "workers4", processes: 1, threads: 4 },
  { name: "processes2", processes: 2, threads: 1 },
];

/** The total number of groups, divided evenly among the threads. */
const GROUPS = 8;

interface WorkersFlags extends Common {
  readonly valueSize: number;
  readonly rounds: number;
}

export function workersCommand(): Command {
  return common(
    "workers",
    "compare running a node's groups on one thread, several threads and several processes",
    2000,
  )
    .option("--value-size <bytes>", "value size in bytes", valueBytes, 256)
    .option("--rounds <n>", "number of alternating rounds; medians are reported", positive, 3)
    .action(async (options: WorkersFlags) => {
      const { inFlight, seconds, valueSize, rounds } = options;
      const runs = await runRounds(rounds, LAYOUTS, (layout) => measure(layout, options));
      const one = medianRun(runs[0] ?? []);
      const others = LAYOUTS.slice(1).flatMap(({ name }, i) => {
        const { opsPerSec } = medianRun(runs[i + 1] ?? []);
        return [
          [`${name}OpsPerSec`, opsPerSec],
          [`${name}Ratio`, Math.round((100 * opsPerSec) / one.opsPerSec) / 100],
        ];
      });
      const report = {
        workload: "groups on several threads",
        config: { groups: GROUPS, inFlight, seconds, valueSize, rounds },
        ...figuresOf(one),
        errors: sum(runs.flat(), ({ errors }) => errors),
        environment: describeEnvironment("fsync"),
        extra: Object.fromEntries(others) as Record<string, number>,
      };
      print(report, options.output);
    });
}

async function measure({ processes, threads }: Layout, options: WorkersFlags): Promise<LoopResult> {
  using scratch = createScratch(options.dir);
  const ports = await freePorts(processes * threads);
  const groupsPerPort = GROUPS / ports.length;
  const servers = Array.from({ length: processes }, (_, i) => {
    const own = ports.slice(i * threads, (i + 1) * threads);
    const given: ShardServerOptions = { path: scratch.path, ports: own, groupsPerPort };
    return new BenchChild("raft/shard-server", given, optionsOf(options).nodeFlags);
  });
  const clients = ports.map((port) => new RaftClient({ endpoints: [{ host: "127.0.0.1", port }] }));
  try {
    await Promise.all(servers.map((server) => server.next()));
    const trees = clients.flatMap((client) =>
      Array.from({ length: groupsPerPort }, (_, i) => new KvClient(client, { groupId: i + 1 })),
    );
    return await measurePuts(trees, options);
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    await Promise.all(servers.map((server) => server.stop()));
  }
}
