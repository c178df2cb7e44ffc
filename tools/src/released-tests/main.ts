// Runs the system tests of a release against the current build.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { checkOutTests } from "./checkout.ts";
import { compare, type FileResult } from "./compare.ts";
import { EXPECTED_FAILURES } from "./expected-failures.ts";

const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));
const PREVIOUS_RELEASE = "715ebb5a";
const END_TO_END = ["apps/cli/test/", "apps/server/test/"];
const USAGE = `usage: node tools/dist/src/released-tests/main.js [--release COMMIT] [--workers N] [FILTER...]
A filter is a part of the path of a test file. Default: --release ${PREVIOUS_RELEASE} --workers 1 ${END_TO_END.join(" ")}`;

const directory = realpathSync(mkdtempSync(join(tmpdir(), "dt-released-tests-")));
// Ctrl-C also reaches vitest, and the directory is removed when that has exited.
process.on("SIGINT", () => {});
try {
  process.exitCode = await main();
} catch (error) {
  console.error(`${String(error)}\n${USAGE}`);
  process.exitCode = 2;
} finally {
  rmSync(directory, { recursive: true, force: true });
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      release: { type: "string", default: PREVIOUS_RELEASE },
      workers: { type: "string", default: "1" },
    },
  });
  const filters = positionals.length === 0 ? END_TO_END : positionals;
  const files = checkOutTests(ROOT, values.release, directory).filter((file) =>
    filters.some((filter) => sourceOf(file).includes(filter)),
  );
  if (files.length === 0) {
    throw new Error(`no test file of ${values.release} matches ${filters.join(" ")}`);
  }
  const { results, isSuccess } = await runTests(files, values.workers);
  const list = EXPECTED_FAILURES.filter(({ releases }) =>
    releases.some((release) => values.release.startsWith(release)),
  );
  const { passed, expected, unexpected, outdated } = compare(results, list);
  const lines = [
    ...expected.map((text) => `expected: ${text}`),
    ...outdated.map((text) => `LISTED, BUT DID NOT FAIL: ${text}`),
    ...unexpected.map((text) => `FAILED: ${text}`),
    `${values.release}: ${results.length} of ${files.length} files ran, and ${expected.length} tests failed as expected`,
    `${passed} passed, ${unexpected.length + outdated.length} failed`,
  ];
  console.log(lines.join("\n"));
  // vitest also fails for an error that belongs to no test.
  const isExplained = (isSuccess || expected.length > 0) && results.length === files.length;
  return isExplained && unexpected.length + outdated.length === 0 ? 0 : 1;
}

async function runTests(
  files: readonly string[],
  workers: string,
): Promise<{ readonly results: FileResult[]; readonly isSuccess: boolean }> {
  const report = join(directory, "report.json");
  const flags = [
    `--maxWorkers=${workers}`,
    "--reporter=default",
    "--reporter=json",
    `--outputFile.json=${report}`,
  ];
  // Since 0.5.0, vitest selects a test by its source file.
  const names = existsSync(join(directory, "scripts/test")) ? files.map(sourceOf) : files;
  // This keeps the release's setup from building, which would overwrite the current build through the links.
  const env = { ...process.env, TURBO_HASH: "released" };
  const vitest = spawn(
    process.execPath,
    [join(ROOT, "node_modules", "vitest", "vitest.mjs"), "run", ...flags, ...names],
    { cwd: directory, env, stdio: "inherit" },
  );
  const [code] = (await once(vitest, "exit")) as [number | null];
  if (!existsSync(report)) {
    throw new Error("vitest exited without a report");
  }
  const { testResults } = JSON.parse(readFileSync(report, "utf8")) as {
    readonly testResults: readonly FileResult[];
  };
  const results = testResults.map((result) => ({
    ...result,
    name: sourceOf(relative(directory, result.name)),
  }));
  return { results, isSuccess: code === 0 };
}

function sourceOf(file: string): string {
  return file.replace("/dist/", "/").replace(/\.js$/u, ".ts");
}
