import type { LoopResult } from "../harness/closed-loop.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { GroupsCluster, type GroupsClusterOptions } from "./groups-cluster.ts";
import { median, rounded } from "../harness/statistics.ts";
import { ProcessorShare } from "../harness/process-usage.ts";
import { pause } from "../harness/wait.ts";
import { measurePuts, type PutLoadOptions } from "./kv-groups.ts";
import { figuresOf, type Report } from "../harness/report.ts";

export interface GroupsBenchOptions extends GroupsClusterOptions, PutLoadOptions {
  /** Of the load on many and on few groups, in turn. */
  readonly rounds: number;
}

/** The same load on so few groups is what many are compared with. */
const FEW_GROUPS = 10;
/** What came with the elections is over, and groups without work sleep. */
const SETTLE_MS = 15_000;
/** What many groups do after their load, until they sleep, must not slow down the few. */
const AFTER_LOAD_MS = 5000;

/** What groups cost that do nothing, and what the same writes cost when they are shared out among many groups. */
export async function runGroupsBench(options: GroupsBenchOptions): Promise<Report> {
  const { nodes, groups, seconds, inFlight, valueSize, rounds } = options;
  await using many = await GroupsCluster.start(options);
  await many.leaders();
  await pause(SETTLE_MS);
  const share = new ProcessorShare(many.pids);
  await pause(seconds * 1000);
  const idleSeconds = share.seconds();
  const heapBytesPerGroup = await many.heapBytesPerGroup();
  await using few = await GroupsCluster.start({ ...options, groups: Math.min(FEW_GROUPS, groups) });
  await few.leaders();
  const runs: { readonly ofMany: LoopResult; readonly ofFew: LoopResult }[] = [];
  for (let round = 0; round < rounds; round++) {
    await pause(round === 0 ? 0 : AFTER_LOAD_MS);
    runs.push({
      ofFew: await measurePuts(few.trees, options),
      ofMany: await measurePuts(many.trees, options),
    });
  }
  const middle = runs.toSorted((a, b) => ratio(a) - ratio(b))[rounds >> 1] ?? runs[0];
  const { ofMany, ofFew } = middle as (typeof runs)[number];

  return {
    workload: "many groups",
    config: { nodes, groups, seconds, inFlight, valueSize, rounds },
    ...figuresOf(ofMany),
    environment: describeEnvironment("fsync"),
    extra: {
      idleCores: idleSeconds === null ? null : rounded(idleSeconds / seconds, 3),
      heapBytesPerGroup,
      throughputRatio: rounded(median(runs.map(ratio)), 3),
      fewGroupsOpsPerSec: ofFew.opsPerSec,
    },
  };
}

function ratio({ ofMany, ofFew }: { ofMany: LoopResult; ofFew: LoopResult }): number {
  return ofMany.opsPerSec / ofFew.opsPerSec;
}
