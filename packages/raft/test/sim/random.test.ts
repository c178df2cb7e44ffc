import { expect, test } from "vitest";
import { FOCUSES, type RunOptions } from "../../testing/index.ts";
import { isRejection } from "../../testing/sim/runtime/sim-failure.ts";
import { runRandom, type RunReport } from "../../testing/random/random-run.ts";

/** Seeds start at 1. The default takes about 12 seconds on one core. */
const DEFAULT_RUNS = 300;

/** SIM_SEED replays one run. SIM_RUNS sets the number of runs. */
function seeds(): number[] {
  const onlySeed = process.env["SIM_SEED"];
  const runs = Number(process.env["SIM_RUNS"] ?? DEFAULT_RUNS);
  return onlySeed === undefined
    ? Array.from({ length: runs }, (_, i) => i + 1)
    : [Number(onlySeed)];
}

type Count = Exclude<keyof RunReport, "focus" | "traceHash" | "seed">;

/** Minimum averages per run, several times below the typical values. */
const FLOORS: Partial<Record<Count, number>> = {
  steps: 500,
  writesOk: 8,
  readsOk: 3,
  leaseReads: 2,
  confirmedReads: 0.5,
  unknown: 1,
  elections: 2,
  truncations: 0.3,
  commitsAheadOfDisk: 0.5,
  lostWrites: 0.2,
  logReads: 1,
  proposeDrops: 1,
  clones: 1,
  sleeps: 0.05,
  lost: 1,
  duplicated: 1,
  reordered: 1,
  cut: 1,
  pauses: 0.2,
  stops: 0.2,
  transfers: 0.2,
  memberChanges: 0.1,
  wipes: 0.02,
  removals: 0.02,
  refusedConnections: 0.1,
};

/** Returns no report for a run that did not exercise its fault. */
function runUnlessRejected(seed: number, options?: RunOptions): readonly RunReport[] {
  try {
    return [runRandom(seed, options)];
  } catch (error) {
    if (isRejection(error)) {
      return [];
    }
    throw error;
  }
}

/** Lists what the runs exercised too rarely to be meaningful. */
function missing(reports: readonly RunReport[]): string[] {
  const focuses = new Set(reports.map(({ focus }) => focus));
  const rare = (Object.keys(FLOORS) as Count[]).filter((count) => {
    const total = reports.reduce((sum, report) => sum + report[count], 0);
    return total < reports.length * (FLOORS[count] ?? 0);
  });
  return [...FOCUSES.filter((focus) => !focuses.has(focus)), ...rare];
}

test("groups that start with a first leader keep every invariant", () => {
  for (let seed = 1; seed <= 60; seed++) {
    expect(runRandom(seed, { firstLeader: 1 + (seed % 3) }).elections).toBeGreaterThan(0);
  }
});

test("true and false hints of a crash keep every invariant", () => {
  const some = seeds().filter((_, at) => at % 3 === 0);
  const reports = some.flatMap((seed) => runUnlessRejected(seed, { hints: true }));
  expect(reports.length).toBeGreaterThan(0.8 * some.length);
}, 0);

/** SIM_RUNS also applies here. */
test("a group with a witness survives replica changes, witness changes and a lost replica under every fault", () => {
  const runs = Number(process.env["SIM_RUNS"] ?? 25);
  const reports: RunReport[] = [];
  for (let seed = 1; seed <= runs; seed++) {
    reports.push(...runUnlessRejected(seed, { focus: "replicas" }));
  }
  const total = (count: Count): number => reports.reduce((sum, each) => sum + each[count], 0);
  expect(total("memberChanges")).toBeGreaterThan(2 * runs);
  expect(total("transfers")).toBeGreaterThan(runs / 2);
  expect(total("wipes")).toBeGreaterThan(runs / 5);
}, 0);

test("random runs keep every invariant and together cover every fault", () => {
  const tried = seeds();
  const reports = tried.flatMap((seed) => runUnlessRejected(seed));
  expect(tried.length - reports.length).toBeLessThanOrEqual(tried.length / 100);
  expect(tried.length < DEFAULT_RUNS ? [] : missing(reports)).toEqual([]);
}, 0);
