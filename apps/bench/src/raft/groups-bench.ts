import { randomFillSync } from "node:crypto";
import { type LoopResult, type Operation, pause, runClosedLoop } from "../harness/closed-loop.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { GroupsCluster, type GroupsClusterOptions } from "./groups-cluster.ts";
import { median } from "../harness/statistics.ts";
import { ProcessorShare } from "../harness/process-usage.ts";
import type { Report } from "../harness/report.ts";

export interface GroupsBenchOptions extends GroupsClusterOptions {
  /** Of the idle time, and of the load in each round. */
  readonly seconds: number;
  readonly inFlight: number;
  readonly valueSize: number;
  /** Of the load on many and on few groups, in turn. */
  readonly rounds: number;
}

/** The same load on so few groups is what many are compared with. */
const FEW_GROUPS = 10;
/** What came with the elections is over, and groups without work sleep. */
const CALM_MS = 15_000;
/** What many groups do after their load, until they sleep, must not slow down the few. */
const AFTER_LOAD_MS = 5000;
const WARM_UP_MS = 1000;

/** What groups cost that do nothing, and what the same writes cost when they are shared out among many groups. */
export async function runGroupsBench(options: GroupsBenchOptions): Promise<Report> {
  const { nodes, groups, seconds, inFlight, valueSize, rounds } = options;
  const many = await GroupsCluster.start(options);
  try {
    await many.leaders();
    await pause(CALM_MS);
    const share = new ProcessorShare(many.pids);
    await pause(seconds * 1000);
    const idleSeconds = share.seconds();
    const heapBytesPerGroup = await many.heapBytesPerGroup();
    const few = await GroupsCluster.start({ ...options, groups: Math.min(FEW_GROUPS, groups) });
    try {
      await few.leaders();
      const runs: { readonly ofMany: LoopResult; readonly ofFew: LoopResult }[] = [];
      for (let round = 0; round < rounds; round++) {
        await pause(round === 0 ? 0 : AFTER_LOAD_MS);
        runs.push({ ofFew: await load(few, options), ofMany: await load(many, options) });
      }
      const middle = runs.toSorted((a, b) => ratio(a) - ratio(b))[rounds >> 1] ?? runs[0];
      const { ofMany, ofFew } = middle as (typeof runs)[number];
      const { opsPerSec, errors, p50Us, p99Us, p999Us, maxUs } = ofMany;
      return {
        workload: "many groups",
        config: { nodes, groups, seconds, inFlight, valueSize, rounds },
        opsPerSec,
        errors,
        p50Us,
        p99Us,
        p999Us,
        maxUs,
        environment: describeEnvironment("fsync"),
        extra: {
          idleCores: idleSeconds === null ? null : thousandths(idleSeconds / seconds),
          heapBytesPerGroup,
          throughputRatio: thousandths(median(runs.map(ratio))),
          fewGroupsOpsPerSec: ofFew.opsPerSec,
        },
      };
    } finally {
      await few.close();
    }
  } finally {
    await many.close();
  }
}

function load({ trees }: GroupsCluster, options: GroupsBenchOptions): Promise<LoopResult> {
  const { inFlight, seconds, valueSize } = options;
  const value = randomFillSync(Buffer.alloc(valueSize));
  const put: Operation = (slot) =>
    trees[slot % trees.length]?.put(`bench/key-${slot}`, value) ?? Promise.resolve();
  return runClosedLoop(put, { inFlight, warmUpMs: WARM_UP_MS, measureMs: seconds * 1000 });
}

function ratio({ ofMany, ofFew }: { ofMany: LoopResult; ofFew: LoopResult }): number {
  return ofMany.opsPerSec / ofFew.opsPerSec;
}

function thousandths(value: number): number {
  return Math.round(value * 1000) / 1000;
}
