import { expect, test } from "vitest";
import { type ClientCall, SimGroups } from "../../testing/index.ts";
import { runMix } from "../../testing/random/run-mix.ts";

const RUNS = Number(process.env["SIM_RUNS"] ?? 30);

test("groups that take frequent snapshots stay correct, and members catch up from snapshots", async () => {
  const onlySeed = process.env["SIM_SEED"];
  const seeds =
    onlySeed === undefined ? Array.from({ length: RUNS / 2 }, (_, i) => i + 1) : [+onlySeed];
  let restores = 0;
  let cutLogs = 0;
  for (const seed of seeds) {
    const groups = new SimGroups(seed, { snapshots: true });
    try {
      await groups.play();
    } catch (error) {
      throw new Error(`${groups.tail()}\nreplay with SIM_SEED=${seed}`, { cause: error });
    }
    for (const member of groups.members) {
      restores += member.restores;
      cutLogs += member.firstIndex > 1 ? 1 : 0;
    }
  }
  expect(restores).toBeGreaterThan(seeds.length / 2);
  expect(cutLogs).toBeGreaterThan(seeds.length);
}, 0);

test("groups whose members delete their data, leave and come back lose nothing", async () => {
  const onlySeed = process.env["SIM_SEED"];
  const seeds =
    onlySeed === undefined ? Array.from({ length: RUNS / 2 }, (_, i) => i + 1) : [+onlySeed];
  let removals = 0;
  let memberChanges = 0;
  let restores = 0;
  for (const seed of seeds) {
    const groups = new SimGroups(seed, { snapshots: true, removals: true, members: true });
    try {
      await groups.play();
    } catch (error) {
      throw new Error(`${groups.tail()}\nreplay with SIM_SEED=${seed}`, { cause: error });
    }
    removals += groups.removals;
    memberChanges += groups.memberChanges;
    restores += groups.restores;
  }
  expect(removals).toBeGreaterThan(seeds.length);
  expect(memberChanges).toBeGreaterThan(seeds.length);
  expect(restores).toBeGreaterThan(seeds.length);
}, 0);

test("S20 groups whose log is the data keep all that is retained on every member", async () => {
  const onlySeed = process.env["SIM_SEED"];
  const seeds =
    onlySeed === undefined ? Array.from({ length: RUNS / 2 }, (_, i) => i + 1) : [+onlySeed];
  let restores = 0;
  let cutLogs = 0;
  for (const seed of seeds) {
    const groups = new SimGroups(seed, { snapshots: true, members: true, retention: true });
    try {
      await groups.play();
    } catch (error) {
      throw new Error(`${groups.tail()}\nreplay with SIM_SEED=${seed}`, { cause: error });
    }
    restores += groups.restores;
    cutLogs += groups.members.filter(({ firstIndex }) => firstIndex > 1).length;
  }
  expect(restores).toBeGreaterThan(seeds.length / 2);
  expect(cutLogs).toBeGreaterThan(seeds.length);
}, 0);

test("S20 groups with corrupt snapshots delete no log, keep all that is retained, and settle", async () => {
  let rebuilds = 0;
  // In seeds 21, 38 and 96, no voter has a snapshot before the retained entries while a member needs one.
  for (const seed of [21, 38, 96, ...Array.from({ length: 20 }, (_, i) => i + 1)]) {
    const groups = new SimGroups(seed, {
      snapshots: true,
      members: true,
      retention: true,
      corruption: true,
    });
    await expect(groups.play(), `seed ${seed}`).resolves.toBeUndefined();
    rebuilds += groups.rebuilds;
  }
  expect(rebuilds).toBe(0);
}, 0);

test("groups under random faults respond correctly to every call and recover", async () => {
  const onlySeed = process.env["SIM_SEED"];
  const seeds =
    onlySeed === undefined ? Array.from({ length: RUNS }, (_, i) => i + 1) : [+onlySeed];
  const calls: ClientCall[] = [];
  let crashes = 0;
  let stalls = 0;
  let diskFailures = 0;
  for (const seed of seeds) {
    const groups = new SimGroups(seed);
    try {
      await groups.play();
    } catch (error) {
      throw new Error(`${groups.tail()}\nreplay with SIM_SEED=${seed}`, { cause: error });
    }
    calls.push(...groups.history.calls);
    crashes += groups.crashes;
    stalls += groups.stalls;
    diskFailures += groups.diskFailures;
  }
  const count = (kind: ClientCall["kind"], outcome: ClientCall["outcome"]): number =>
    calls.filter((call) => call.kind === kind && call.outcome === outcome).length;
  expect(count("write", "ok")).toBeGreaterThan(10 * seeds.length);
  expect(count("read", "ok")).toBeGreaterThan(5 * seeds.length);
  expect(count("write", "unknown")).toBeGreaterThan(0);
  expect(count("write", "refused")).toBeGreaterThan(0);
  expect(crashes + stalls).toBeGreaterThan(seeds.length);
  expect(diskFailures).toBeGreaterThan(seeds.length / 4);
}, 0);

test("groups with concurrent membership changes, snapshots and sessions apply every call once", async () => {
  const onlySeed = process.env["SIM_SEED"];
  const seeds =
    onlySeed === undefined ? Array.from({ length: RUNS / 2 }, (_, i) => i + 1) : [+onlySeed];
  const totals = { memberChanges: 0, transfers: 0, repeated: 0, remembered: 0, expired: 0 };
  for (const seed of seeds) {
    const report = await runMix(seed);
    for (const name of Object.keys(totals) as (keyof typeof totals)[]) {
      totals[name] += report[name];
    }
  }
  for (const [name, total] of Object.entries(totals)) {
    expect([name, total / seeds.length]).toEqual([name, expect.toSatisfy((mean) => mean > 0.5)]);
  }
  const [seed = 1] = seeds;
  expect(await runMix(seed)).toEqual(await runMix(seed));
}, 0);
