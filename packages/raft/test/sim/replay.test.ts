import { expect, test } from "vitest";
import { SimCluster } from "../../testing/index.ts";
import { runRandom } from "../../testing/random/random-run.ts";
import { SimFailure } from "../../testing/sim/runtime/sim-failure.ts";

test("a seed replays to the same trace, and another seed does not", () => {
  const first = runRandom(7);
  expect(runRandom(7)).toEqual(first);
  expect(runRandom(8).traceHash).not.toBe(first.traceHash);
});

test("a failure reports its seed and the last events", () => {
  const cluster = new SimCluster({ seed: 4711, nodeCount: 3 });
  cluster.runUntilLeader();
  const failing = (): void => cluster.runUntil(() => false, 50, "the impossible");
  expect(failing).toThrow(SimFailure);
  expect(failing).toThrow(
    /timed out after 50 ms waiting for the impossible[^]*is leader[^]*SIM_SEED=4711/,
  );
});
