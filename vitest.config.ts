import { availableParallelism } from "node:os";
import { join, relative } from "node:path";
import { defineConfig, type Plugin, type TestProjectInlineConfiguration } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { FULL_ONLY, listTests, TIERS } from "./scripts/tiers.mjs";
import { readManifest, root, workspaceOf, workspaces } from "./scripts/workspaces.mjs";

// In the directory of a workspace, only its own tests run.
const scope = workspaceOf(`${relative(root, process.cwd())}/`);
const scopes = scope === undefined ? workspaces : [scope];
const omitted = process.env["DT_FULL"] === "0" ? FULL_ONLY : [];
const tests = listTests(scopes).filter(
  ({ path }) => !omitted.some((each) => path.startsWith(each)),
);

const SETUP = ["./test-kit/src/setup.ts", "./test-kit/src/each-file.ts"];
const GLOBAL_SETUP = "./scripts/test/global-setup.mjs";
const FAILURE_REPORT = "./apps/server/dist/test/failure-report.kit.js";

/** Starts the files in the order of `listTests`, so that short files end the run. */
class ListOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const ranks = new Map(tests.map(({ path }, at) => [join(root, path), at]));
    const rank = ({ moduleId }: TestSpecification): number => ranks.get(moduleId) ?? 0;
    return files.toSorted((a, b) => rank(a) - rank(b));
  }
}

/** Resolves the entry points of the workspaces to their sources. */
function fromSource(): Plugin {
  const sources = new Map<string, string>();
  for (const workspace of workspaces) {
    const { name, exports = {} } = readManifest(join(root, workspace));
    for (const [entry, { types }] of Object.entries<{ types?: string }>(exports)) {
      if (types !== undefined) {
        sources.set(join(name, entry), join(root, workspace, types.replace(/dist\/(.*)\.d/, "$1")));
      }
    }
  }
  return { name: "from-source", enforce: "pre", resolveId: (id) => sources.get(id) };
}

/** Replaces a test file by an import of its build, so that Node itself loads the code that is published. */
function fromBuild(): Plugin {
  const builds = new Map(tests.map(({ path, built }) => [join(root, path), join(root, built)]));
  return {
    name: "from-build",
    enforce: "pre",
    load: (id) => (builds.has(id) ? `import ${JSON.stringify(builds.get(id))};` : undefined),
  };
}

function unitProject(): TestProjectInlineConfiguration {
  const others = tests.filter(({ path, tier }) => tier !== "unit" && !path.includes("/test/"));
  return {
    extends: true,
    plugins: [fromSource()],
    test: {
      name: "unit",
      // With a pattern, watch mode finds new files.
      include: scopes.map((workspace) => `${workspace}/{src,testing}/**/*.test.ts`),
      exclude: others.map(({ path }) => path),
      isolate: false,
      globalSetup: GLOBAL_SETUP,
      setupFiles: SETUP,
    },
  };
}

/** Isolation is a setting of a project, so a tier has two. `--project 'e2e*'` selects both. */
function builtProject(tier: string, isolate: boolean): TestProjectInlineConfiguration {
  const files = tests.filter((test) => test.tier === tier && test.isIsolated === isolate);
  return {
    extends: true,
    plugins: [fromBuild()],
    test: {
      name: isolate ? `${tier}:isolated` : tier,
      include: files.map(({ path }) => path),
      isolate,
      globalSetup: GLOBAL_SETUP,
      setupFiles: ["e2e", "interop", "stress"].includes(tier) ? [...SETUP, FAILURE_REPORT] : SETUP,
    },
  };
}

export default defineConfig({
  root,
  server: { watch: { ignored: ["**/dist/**", "**/.turbo/**"] } },
  test: {
    pool: "forks",
    // Tests often wait for processes, disks and elections, so there are more workers than cores.
    maxWorkers: Math.ceil(2.5 * availableParallelism()),
    sequence: { sequencer: ListOrder },
    // These timeouts only catch hung tests. A busy machine may be ten times slower.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 60_000, interval: 20 } },
    // Many tests cause process warnings on purpose. They still receive the `warning` event.
    execArgv: ["--no-warnings"],
    reporters: ["minimal", "./scripts/test/tally-reporter.mjs"],
    projects: Object.keys(TIERS).flatMap((tier) =>
      tier === "unit" ? [unitProject()] : [builtProject(tier, false), builtProject(tier, true)],
    ),
    // Vitest can repeat a setup file for each test file only if it loads that file itself.
    server: { deps: { external: [/\/dist\/(?!test\/failure-report\.kit).*\.js$/] } },
  },
});
