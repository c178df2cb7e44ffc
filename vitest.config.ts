import { availableParallelism } from "node:os";
import { join } from "node:path";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { listTests, TIERS } from "./scripts/tiers.mjs";

// Tests run against the build output, which is the code that is published.
const tests = listTests();

const FAILURE_REPORT = "./apps/server/dist/test/failure-report.kit.js";

/** Starts the files in the order of the tiers' lists, so that short files end the run. */
class ListOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const ranks = new Map(tests.map(({ path }, at) => [join(this.ctx.config.root, path), at]));
    const rank = ({ moduleId }: TestSpecification): number => ranks.get(moduleId) ?? 0;
    return files.toSorted((a, b) => rank(a) - rank(b));
  }
}

export default defineConfig({
  test: {
    pool: "forks",
    // Tests often wait for processes, disks and elections, so there are more workers than cores.
    maxWorkers: Math.ceil(1.5 * availableParallelism()),
    sequence: { sequencer: ListOrder },
    setupFiles: ["./test-kit/dist/src/setup.js"],
    // These timeouts only catch hung tests. A busy machine may be ten times slower.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: 60_000, interval: 20 } },
    // Many tests cause process warnings on purpose. They still receive the `warning` event.
    // Node 22.12 needs a flag for node:sqlite.
    execArgv: ["--no-warnings", "--experimental-sqlite"],
    reporters: ["minimal", "./scripts/tally-reporter.mjs"],
    projects: Object.keys(TIERS).map((name) => ({
      extends: true,
      test: {
        name,
        include: tests.filter(({ tier }) => tier === name).map(({ path }) => path),
        isolate: name !== "unit",
        setupFiles: ["e2e", "interop", "stress"].includes(name) ? [FAILURE_REPORT] : [],
      },
    })),
    // Node itself loads the built code, unchanged; only the test files go through vitest.
    server: { deps: { external: [/\/dist\/(?!.*\.test\.js$).*\.js$/] } },
  },
});
