import { expect, test } from "vitest";
import { type SimGroupOptions, SimGroups } from "../../testing/index.ts";

const RUNS = Number(process.env["SIM_RUNS"] ?? 25);
const ONLY_SEED = process.env["SIM_SEED"];
const SEEDS =
  ONLY_SEED === undefined ? Array.from({ length: RUNS }, (_, i) => i + 1) : [+ONLY_SEED];

test.for<[string, SimGroupOptions]>([
  ["crashes, stalls, cuts and failing disks", {}],
  [
    "snapshots, sessions and changes of members",
    { snapshots: true, sessions: true, members: true },
  ],
  ["upgrades and a clock that leaps", { snapshots: true, sessions: true, levels: true }],
  ["members that delete their data", { snapshots: true, members: true, removals: true }],
])(
  "a group that cruises loses nothing and answers truly under %s",
  { timeout: 0 },
  async ([, options]) => {
    const total = { stored: 0, refused: 0, recovered: 0 };
    for (const seed of SEEDS) {
      const groups = new SimGroups(seed, { ...options, cruises: true });
      await groups.play().catch((cause: unknown) => {
        throw new Error(`${groups.tail()}\nreplay with SIM_SEED=${seed}`, { cause });
      });
      const { stored, refused, recovered } = groups.bundles;
      total.stored += stored;
      total.refused += refused;
      total.recovered += recovered;
    }
    if (ONLY_SEED === undefined) {
      expect(total.stored).toBeGreaterThan(5 * RUNS);
      // With upgrades, cruises begin late.
      expect(options.levels === true || (total.refused > 0 && total.recovered > 0)).toBe(true);
    }
  },
);
