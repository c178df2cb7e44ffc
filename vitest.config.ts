import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";

// The published packages also run on the oldest Node they support; the apps and tools do not.
const packagesOnly = process.env["DT_TEST_SCOPE"] === "packages";
const nightly = process.env["DT_TEST_SCOPE"] === "memory";
const packages = "packages/*/dist";
const workspaces = packagesOnly
  ? [packages]
  : [packages, "test-kit/dist", "apps/*/dist", "tools/dist"];
const tests = `**/*${nightly ? ".memory" : ""}.test.js`;

/**
 * Without the times of an earlier run, vitest starts small files last, but some of those take longest. The system tests of
 * tools and apps start processes and installs, so they run before those of the packages, and short files end the run.
 */
class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const order = ["tools/", "apps/", "packages/"];
    const rank = ({ project, moduleId }: TestSpecification): number =>
      project.name === "units"
        ? -1
        : order.findIndex((start) => moduleId.startsWith(start, this.ctx.config.root.length + 1));
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
  }
}

export default defineConfig({
  test: {
    exclude: ["**/node_modules/**", ...(nightly ? [] : ["**/*.memory.test.js"])],
    pool: "forks",
    setupFiles: ["./test-kit/dist/src/setup.js"],
    expect: { poll: { timeout: 60_000, interval: 20 } },
    // Tests mostly wait for processes, disks and elections, so use one worker per core.
    maxWorkers: "100%",
    sequence: { sequencer: SlowFirst },
    // These timeouts only catch hung tests. A busy machine may be ten times slower.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    reporters: ["default", "./scripts/tally-reporter.mjs"],
    // Tests run against the build output, which is the code that is published.
    projects: [
      // Unit tests have no side effects and take less time than starting a process, so they share workers.
      {
        extends: true,
        test: {
          name: "units",
          include: workspaces.map((dist) => `${dist}/{src,testing}/${tests}`),
          isolate: false,
        },
      },
      {
        extends: true,
        test: { name: "whole", include: workspaces.map((dist) => `${dist}/test/${tests}`) },
      },
    ],
    // Node itself loads the built code, unchanged; only the test files go through vitest.
    server: { deps: { external: [/\/dist\/(?!.*\.test\.js$).*\.js$/] } },
  },
});
