import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { afterAll, expect, test } from "vitest";
import { describeFailures } from "../../src/cluster-sim/search/report.ts";
import { Simulator } from "../../src/cluster-sim/search/simulator.ts";

const SEEDS = Array.from({ length: process.env["DT_FULL"] === "1" ? 40 : 15 }, (_, at) => at + 1);
const MAIN = fileURLToPath(new URL("../../src/cluster-sim/main.js", import.meta.url));

const simulator = new Simulator();
afterAll(() => simulator[Symbol.asyncDispose]());

test.each(SEEDS)(
  "seed %i has no new failure",
  async (seed) => {
    expect(describeFailures({ seed }, await simulator.run({ seed }))).toBe("");
  },
  0,
);

test("the command repeats a run that followed other seeds, also in another time zone", async () => {
  const focus = [
    "messages",
    "jobs",
    "keys",
    "locks",
    "settings",
    "permissions",
    "kafka",
    "service",
  ];
  const { story, digest } = await simulator.run({ seed: 2, focus });
  const { stdout } = spawnSync(process.execPath, [MAIN, "2", "--focus", focus.join()], {
    encoding: "utf8",
    env: { ...process.env, TZ: "Asia/Tokyo" },
  });
  expect(digest).not.toBe(0);
  expect(stdout).toContain([...story, `digest ${digest}\n`].join("\n"));
}, 0);
