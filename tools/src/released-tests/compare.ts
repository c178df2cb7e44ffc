/** A test of a release that is known to fail against the current build. */
export interface ExpectedFailure {
  readonly releases: readonly string[];
  /** The source file, such as `apps/cli/test/kv.test.ts`. */
  readonly file: string;
  /** A part of the full name of each failing test. Empty for a file that cannot be loaded or set up. */
  readonly tests: readonly string[];
  /**
   * Whether the test expects a wrong result that has been corrected, depends on internals, or depends on the machine's speed.
   * No other failure is acceptable. A `timing` test may also pass, and its current version must check the same behavior.
   */
  readonly kind: "corrected" | "internals" | "timing";
  readonly reason: string;
}

/** The part of vitest's JSON report that describes one file. */
export interface FileResult {
  /** The source file. */
  readonly name: string;
  readonly status: string;
  readonly assertionResults: readonly { readonly fullName: string; readonly status: string }[];
}

export interface Comparison {
  readonly passed: number;
  readonly expected: string[];
  readonly unexpected: string[];
  /** The listed tests of the files that ran which did not fail. */
  readonly outdated: string[];
}

/** Compares the results of a release's tests with its expected failures. */
export function compare(
  results: readonly FileResult[],
  list: readonly ExpectedFailure[],
): Comparison {
  const [expected, unexpected, outdated]: [string[], string[], string[]] = [[], [], []];
  let passed = 0;
  for (const { name: file, status, assertionResults } of results) {
    passed += assertionResults.filter((test) => test.status === "passed").length;
    const tests = assertionResults
      .filter((test) => test.status === "failed")
      .map((test) => test.fullName);
    // The empty name stands for a failure outside the tests.
    const failures = status === "failed" && tests.length === 0 ? [""] : tests;
    const known = list
      .filter((entry) => entry.file === file)
      .flatMap((entry) =>
        (entry.tests.length === 0 ? [""] : entry.tests).map((part) => ({ ...entry, part })),
      );
    const label = (name: string): string => `${file}: ${name || "the file itself"}`;
    for (const name of failures) {
      const entry = known.find(({ part }) => matches(name, part));
      if (entry === undefined) {
        unexpected.push(label(name));
      } else {
        expected.push(`${label(name)} (${entry.kind}: ${entry.reason})`);
      }
    }
    const unused = known.filter(
      ({ kind, part }) => kind !== "timing" && !failures.some((name) => matches(name, part)),
    );
    outdated.push(...unused.map(({ part }) => label(part)));
  }
  return { passed, expected, unexpected, outdated };
}

function matches(name: string, part: string): boolean {
  return part === "" ? name === "" : name.includes(part);
}
