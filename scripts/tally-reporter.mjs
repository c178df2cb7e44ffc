import { writeFileSync } from "node:fs";

/**
 * Vitest reporter that prints a line when a workspace has finished. At the end it names each skipped test with its
 * reason, and prints `N passed, N failed`.
 *
 * A test file that fails without a failed test (an import error, a failing hook) counts as one failure, as does each
 * error outside a test. So does a test that is skipped without a reason. If DT_TALLY_FILE is set, the totals go to that
 * file so that the caller can print them last.
 */
export default class TallyReporter {
  #vitest;
  /** For each workspace: the files that have not finished, and the totals of the others. */
  #workspaces = new Map();
  #skipped = [];
  #errors = 0;

  onInit(vitest) {
    this.#vitest = vitest;
    process.once("exit", () => this.#printTotals());
  }

  onTestRunStart(specifications) {
    this.#workspaces.clear();
    this.#skipped = [];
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
    let failed = 0;
    for (const test of module.children.allTests()) {
      const { state, note = test.meta().skipReason } = test.result();
      if (state === "passed") {
        totals.passed += 1;
      } else if (state === "failed") {
        failed += 1;
      } else if (!hasFailed && this.#vitest.config.testNamePattern === undefined) {
        const file = module.relativeModuleId.replace("/dist/", "/").replace(/js$/, "ts");
        this.#skipped.push(`${file} > ${test.fullName}: ${note ?? "NO REASON GIVEN"}`);
        if (note === undefined) {
          failed += 1;
          process.exitCode = 1;
        }
      }
    }
    totals.failed += hasFailed ? Math.max(failed, 1) : failed;
    totals.ms += module.diagnostic().duration;
    totals.files -= 1;
    if (totals.files === 0) {
      const columns = [
        name.padEnd(24),
        `${String(totals.passed).padStart(5)} passed`,
        `${(totals.ms / 1000).toFixed(0).padStart(4)} s`,
        totals.failed > 0 ? `${totals.failed} FAILED` : "",
      ];
      process.stdout.write(`${columns.join(" ").trimEnd()}\n`);
    }
  }

  onTestRunEnd(_modules, unhandledErrors) {
    this.#errors = unhandledErrors.length;
  }

  #workspaceOf(moduleId) {
    return moduleId.slice(this.#vitest.config.root.length + 1).split("/dist/")[0];
  }

  #printTotals() {
    this.#skipped.forEach((test) => process.stdout.write(`skipped: ${test}\n`));
    const sum = (key) => [...this.#workspaces.values()].reduce((all, each) => all + each[key], 0);
    const line = `${sum("passed")} passed, ${sum("failed") + this.#errors} failed\n`;
    const file = process.env.DT_TALLY_FILE;
    if (file === undefined) {
      process.stdout.write(line);
    } else {
      writeFileSync(file, line);
    }
  }
}
