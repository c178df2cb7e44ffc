import { writeFileSync } from "node:fs";

/**
 * Vitest reporter that prints the reasons for skipped tests, such as a missing program, and then `N passed, N failed`.
 *
 * A test file that fails without a failed test (an import error, a failing hook) counts as one failure, as does each
 * error outside a test. If DT_TALLY_FILE is set, the totals go to that file so that the caller can print them last.
 */
export default class TallyReporter {
  #passed = 0;
  #failed = 0;
  #reasons = new Set();

  onTestRunEnd(modules, unhandledErrors) {
    let passed = 0;
    let failed = unhandledErrors.length;
    for (const module of modules) {
      let failedHere = 0;
      for (const test of module.children.allTests()) {
        const state = test.result().state;
        if (state === "passed") {
          passed += 1;
        } else if (state === "failed") {
          failedHere += 1;
        } else if (state === "skipped" && test.result().note !== undefined) {
          this.#reasons.add(test.result().note);
        }
      }
      if (failedHere === 0 && module.state() === "failed") {
        failedHere = 1;
      }
      failed += failedHere;
    }
    this.#passed = passed;
    this.#failed = failed;
  }

  onInit() {
    process.once("exit", () => {
      this.#reasons.forEach((reason) => process.stdout.write(`skipped: ${reason}\n`));
      const line = `${this.#passed} passed, ${this.#failed} failed\n`;
      const file = process.env.DT_TALLY_FILE;
      if (file === undefined) {
        process.stdout.write(line);
      } else {
        writeFileSync(file, line);
      }
    });
  }
}
