import { afterAll, expect, test } from "vitest";
import { NEXT_LEVEL } from "../../src/cluster-sim/search/mutations.ts";
import { describeFailures } from "../../src/cluster-sim/search/report.ts";
import { Simulator } from "../../src/cluster-sim/search/simulator.ts";
import { SCENARIOS } from "./next-level.ts";

const simulator = new Simulator({ patches: [NEXT_LEVEL] });
afterAll(() => simulator[Symbol.asyncDispose]());

test.each(Object.keys(SCENARIOS))(
  "%s",
  async (title) => {
    const scenario = [new URL("next-level.js", import.meta.url).href, title] as const;
    const request = { seed: 1, scenario };
    expect(describeFailures(request, await simulator.run(request))).toBe("");
  },
  0,
);

test("a cluster rises to a new level under load and faults", async () => {
  const request = { seed: 1, focus: ["keys", "jobs", "level"] };
  const result = await simulator.run(request);
  expect(describeFailures(request, result)).toBe("");
  expect(result.reached["level"]).toBeGreaterThan(0);
}, 0);
