import { expect, test } from "vitest";
import { SimGroups } from "../../testing/index.ts";

const RUNS = Number(process.env["SIM_RUNS"] ?? 12);

test("N11 members of two versions reach a feature level under faults, and clock jumps expire no session", async () => {
  const onlySeed = process.env["SIM_SEED"];
  const seeds =
    onlySeed === undefined ? Array.from({ length: RUNS }, (_, i) => i + 1) : [+onlySeed];
  let repeated = 0;
  for (const seed of seeds) {
    const groups = new SimGroups(seed, { snapshots: true, sessions: true, levels: true });
    try {
      await groups.play();
    } catch (error) {
      throw new Error(`${groups.tail()}\nreplay with SIM_SEED=${seed}`, { cause: error });
    }
    expect([seed, groups.sessions.expired]).toEqual([seed, 0]);
    repeated += groups.sessions.repeated;
  }
  expect(repeated).toBeGreaterThan(0);
}, 0);
