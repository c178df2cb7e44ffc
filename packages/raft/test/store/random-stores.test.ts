import { expect, test } from "vitest";
import { type SimGroupOptions, SimGroups } from "../../testing/index.ts";

const RUNS = Number(process.env["SIM_RUNS"] ?? 8);
const ONLY_SEED = process.env["SIM_SEED"];
const SEEDS =
  ONLY_SEED === undefined ? Array.from({ length: RUNS }, (_, i) => i + 1) : [+ONLY_SEED];

test.each<[string, SimGroupOptions]>([
  ["sessions", { sessions: true }],
  ["upgrades and clock jumps", { sessions: true, levels: true }],
  ["membership changes", { sessions: true, members: true }],
  ["deleted logs", { members: true, removals: true }],
])(
  "groups on slow and crashing stores stay correct with %s",
  async (_name, options) => {
    let restores = 0;
    for (const seed of SEEDS) {
      const groups = new SimGroups(seed, { ...options, snapshots: true, stores: true });
      try {
        await groups.play();
      } catch (error) {
        throw new Error(`${groups.tail()}\nreplay with SIM_SEED=${seed}`, { cause: error });
      }
      restores += groups.restores;
    }
    expect(restores).toBeGreaterThan(SEEDS.length / 2);
  },
  0,
);
