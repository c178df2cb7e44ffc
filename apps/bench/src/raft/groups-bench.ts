import type { LoopResult } from "../harness/closed-loop.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { GroupsCluster, type GroupsClusterOptions } from "./groups-cluster.ts";
import { median, rounded } from "../harness/statistics.ts";
import { ProcessorShare } from "../harness/process-usage.ts";
import { pause } from "../harness/wait.ts";
import { measurePuts, type PutLoadOptions } from "./kv-groups.ts";
import { figuresOf, type Report } from "../harness/report.ts";

export interface GroupsBenchOptions extends GroupsClusterOptions, PutLoadOptions {
  /** The number of alternating rounds on many and on few groups. */
  readonly rounds: number;
}

/** The baseline runs the same load on this many groups. */
const FEW_GROUPS = 10;
/** Time for the elections to finish and for idle groups to quiesce. */
const SETTLE_MS = 15_000;
/** Time for the many groups to quiesce after their load, so that they do not slow down the baseline. */
const AFTER_LOAD_MS = 5000;

/** Measures the cost of idle groups, and of spreading the same writes over many groups. */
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
