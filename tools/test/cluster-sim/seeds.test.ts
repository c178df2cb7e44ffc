import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { NEEDS_FULL } from "@dt/test-kit";
import { afterAll, expect, test } from "vitest";
import { describeFailures } from "../../src/cluster-sim/search/report.ts";
import { Simulator } from "../../src/cluster-sim/search/simulator.ts";

const SEEDS = Array.from({ length: NEEDS_FULL.skip ? 4 : 40 }, (_, at) => at + 1);
/** A change to the code changes the story of every seed, so a few more may be needed for the last paths. */
const LAST_SEED = 60;
const MAIN = fileURLToPath(new URL("../../src/cluster-sim/main.js", import.meta.url));

const simulator = new Simulator();
afterAll(() => simulator[Symbol.asyncDispose]());

const reached = new Map<string, number>();
const unreached = () => [...reached].flatMap(([path, count]) => (count === 0 ? path : []));

async function expectNoNewFailure(seed: number) {
  const result = await simulator.run({ seed });
  for (const [path, count] of Object.entries(result.reached)) {
    reached.set(path, (reached.get(path) ?? 0) + count);
  }
  expect(describeFailures({ seed }, result)).toBe("");
}

test.each(SEEDS)("seed %i has no new failure", expectNoNewFailure, 0);

test(
  "the seeds reach every workload, fault, procedure and listed path",
  { ...NEEDS_FULL, timeout: 0 },
  async () => {
    for (
      let seed = SEEDS.length + 1;
      seed <= LAST_SEED && (reached.size === 0 || unreached().length > 0);
      seed++
    ) {
      await expectNoNewFailure(seed);
    }
    expect(unreached()).toEqual([]);
  },
);

test("the command repeats a run that followed other seeds, also in another time zone", async () => {
  const focus = [
    "messages",
    "jobs",
    "keys",
    "locks",
    "rollouts",
    "kafka",
    "service",
    "machine",
    "backup",
    "kill",
    "blackout",
  ];
  const { story, digest } = await simulator.run({ seed: 1, focus });
  const { stdout } = spawnSync(process.execPath, [MAIN, "1", "--focus", focus.join()], {
    encoding: "utf8",
    env: { ...process.env, TZ: "Asia/Tokyo" },
  });
  expect(digest).not.toBe(0);
  expect(stdout).toContain([...story, `digest ${digest}\n`].join("\n"));
}, 0);
