import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { BenchChild } from "../harness/bench-child.ts";
import type { LoopResult } from "../harness/closed-loop.ts";
import { common, type Workload } from "../harness/workload.ts";
import { describeEnvironment } from "../harness/environment.ts";
import type { LoadOptions } from "../loads/load.ts";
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

interface WorkersFlags extends Omit<LoadOptions, "nodes"> {
  readonly rounds: number;
}

export function workersCommand(): Workload {
  return common(
    "workers",
    "compare running a node's groups on one thread, several threads and several processes",
    2000,
  )
    .valueSize()
    .count("--rounds <n>", "number of alternating rounds; medians are reported", 3)
    .runs(async (options: WorkersFlags) => {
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
      return {
        workload: "groups on several threads",
        config: { groups: GROUPS, inFlight, seconds, valueSize, rounds },
        ...figuresOf(one),
        errors: sum(runs.flat(), ({ errors }) => errors),
        environment: describeEnvironment("fsync"),
        extra: Object.fromEntries(others) as Record<string, number>,
      };
    });
}

async function measure({ processes, threads }: Layout, options: WorkersFlags): Promise<LoopResult> {
  using scratch = createScratch(options.directory);
  const ports = await freePorts(processes * threads);
  const groupsPerPort = GROUPS / ports.length;
  await using stack = new AsyncDisposableStack();
  const servers = Array.from({ length: processes }, (_, i) => {
    const own = ports.slice(i * threads, (i + 1) * threads);
    const given: ShardServerOptions = { path: scratch.path, ports: own, groupsPerPort };
    return stack.use(new BenchChild("raft/shard-server", given, options.nodeFlags));
  });
  await Promise.all(servers.map((server) => server.next()));
  const trees = ports.flatMap((port) => {
    const client = stack.use(new RaftClient({ endpoints: [{ host: "127.0.0.1", port }] }));
    return Array.from(
      { length: groupsPerPort },
      (_, i) => new KvClient(client, { groupId: i + 1 }),
    );
  });
  return await measurePuts(trees, options);
}
