import { writeFileSync } from "node:fs";
import { basename, relative } from "node:path";
import { cpuMs } from "../../test-kit/src/cpu-time.ts";
import { root, workspaceOf } from "../workspaces.mjs";

const SLOWEST_FILES = Number(process.env.DT_SLOWEST_FILES ?? 20);

const seconds = (ms) => `${(ms / 1000).toFixed(0).padStart(4)} s`;

/**
 * Vitest reporter that prints a line when a workspace has finished. At the end it prints the slowest files, the CPU time,
 * each skipped test with its reason, each failure with its error, and `N passed, N failed`.
 *
 * A test file that fails without a failed test (an import error, a failing hook) counts as one failure, as does each
 * error outside a test. So does a test that is skipped without a reason. If DT_TALLY_FILE is set, the totals go to that
 * file so that the caller can print them last.
 */
export default class TallyReporter {
  #vitest;
  /** For each workspace: the files that have not finished, and the totals of the others. */
  #workspaces = new Map();
  #times = [];
  #skipped = [];
  #failures = [];
  #errors = 0;

  onInit(vitest) {
    this.#vitest = vitest;
    process.once("exit", () => this.#printTotals());
  }

  onTestRunStart(specifications) {
    this.#workspaces.clear();
    this.#times = [];
    this.#skipped = [];
    this.#failures = [];
    for (const { moduleId } of specifications) {
      const name = this.#workspaceOf(moduleId);
      const totals = this.#workspaces.get(name) ?? { files: 0, passed: 0, failed: 0, ms: 0 };
      totals.files += 1;
      this.#workspaces.set(name, totals);
    }
  }

  onTestModuleEnd(module) {
    const name = this.#workspaceOf(module.moduleId);
    const totals = this.#workspaces.get(name);
    const hasFailed = module.state() === "failed";
    const file = module.relativeModuleId;
    let failed = 0;
    for (const test of module.children.allTests()) {
      const { state, errors, note = test.meta().skipReason } = test.result();
      if (state === "passed") {
        totals.passed += 1;
      } else if (state === "failed") {
        failed += 1;
        this.#addFailure(`${file} > ${test.fullName}`, errors[0]);
      } else if (!hasFailed && this.#vitest.config.testNamePattern === undefined) {
        this.#skipped.push(`${file} > ${test.fullName}: ${note ?? "NO REASON GIVEN"}`);
        if (note === undefined) {
          failed += 1;
          this.#addFailure(`${file} > ${test.fullName}`, { message: "skipped without a reason" });
          process.exitCode = 1;
        }
      }
    }
    if (hasFailed && failed === 0) {
      failed = 1;
      const suites = [module, ...module.children.allSuites()];
      this.#addFailure(file, suites.flatMap((suite) => suite.errors())[0]);
    }
    totals.failed += failed;
    const { collectDuration, duration } = module.diagnostic();
    const ms = collectDuration + duration;
    this.#times.push({ file, ms, usedMs: module.meta().cpuMs ?? 0 });
    totals.ms += ms;
    totals.files -= 1;
    if (totals.files === 0) {
      const columns = [
        name.padEnd(24),
        `${String(totals.passed).padStart(5)} passed`,
        seconds(totals.ms),
        totals.failed > 0 ? `${totals.failed} FAILED` : "",
      ];
      process.stdout.write(`${columns.join(" ").trimEnd()}\n`);
    }
  }

  onTestRunEnd(_modules, unhandledErrors) {
    this.#errors = unhandledErrors.length;
    unhandledErrors.forEach((error) =>
      this.#addFailure(error.VITEST_TEST_PATH ?? "no test", error),
    );
  }

  /** A failure takes one line, so that the end of a long log has all of them. */
  #addFailure(name, error) {
    const frame = error?.stacks?.find(({ file }) => /\.test\.[jt]s$/.test(file));
    const position = frame === undefined ? "no position" : `${basename(frame.file)}:${frame.line}`;
    const message = String(error?.message).replaceAll(/\s+/g, " ").slice(0, 500);
    this.#failures.push(`${name} (${position}): ${message}`);
  }

  #workspaceOf(moduleId) {
    return workspaceOf(relative(root, moduleId));
  }

  #printTimes() {
    const slowest = this.#times.toSorted((a, b) => b.ms - a.ms).slice(0, SLOWEST_FILES);
    for (const { file, ms, usedMs } of slowest.filter((each) => each.ms >= 1000)) {
      process.stdout.write(`${seconds(ms)}, CPU ${seconds(usedMs)}  ${file}\n`);
    }
    process.stdout.write(`${seconds(performance.now())}, CPU ${seconds(cpuMs())}  in total\n`);
  }

  #printTotals() {
    this.#printTimes();
    this.#skipped.forEach((test) => process.stdout.write(`skipped: ${test}\n`));
    this.#failures.forEach((failure) => process.stdout.write(`failed: ${failure}\n`));
    const sum = (key) => [...this.#workspaces.values()].reduce((all, each) => all + each[key], 0);
    // A run also fails if its build does, or if it finds no test file.
    const failed = Math.max(sum("failed") + this.#errors, process.exitCode ? 1 : 0);
    const line = `${sum("passed")} passed, ${failed} failed\n`;
    const file = process.env.DT_TALLY_FILE;
    if (file === undefined) {
      process.stdout.write(line);
    } else {
      writeFileSync(file, line);
    }
  }
}
