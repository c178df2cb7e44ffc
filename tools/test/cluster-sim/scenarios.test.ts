import { globSync } from "node:fs";
import { afterAll, describe, expect, test } from "vitest";
import type { Scenarios } from "../../src/cluster-sim/scenario.ts";
import { describeFailures } from "../../src/cluster-sim/search/report.ts";
import { Simulator } from "../../src/cluster-sim/search/simulator.ts";

const simulator = new Simulator();
afterAll(() => simulator[Symbol.asyncDispose]());

for (const file of globSync("scenarios/*.js", { cwd: import.meta.dirname }).toSorted()) {
  const url = new URL(file, import.meta.url).href;
  const { SCENARIOS } = (await import(url)) as { SCENARIOS: Scenarios };
  describe(`${file}`, () => {
    test.each(Object.keys(SCENARIOS))(
      "%s",
      async (title) => {
        const request = { seed: 1, scenario: [url, title] as const };
        const result = await simulator.run(request);
        expect(describeFailures(request, result)).toBe("");
      },
      0,
    );
  });
}
