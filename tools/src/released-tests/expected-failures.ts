import type { ExpectedFailure } from "./compare.ts";

export const EXPECTED_FAILURES: readonly ExpectedFailure[] = [
  {
    releases: ["2cc2ba62"],
    file: "apps/cli/test/import-export.test.ts",
    tests: ["round-trip a real file"],
    kind: "corrected",
    reason: "an import lost the spelling of numbers; --normalize-numbers still does that",
  },
  {
    releases: ["2cc2ba62"],
    file: "apps/cli/test/import-export.test.ts",
    tests: ["a: *nothing"],
    kind: "corrected",
    reason: "the error quoted a value, which may be a secret",
  },
  {
    releases: ["2cc2ba62"],
    file: "apps/cli/test/import-export.test.ts",
    tests: ["reads a directory exactly as publish does"],
    kind: "corrected",
    reason: "hidden env files were read without --include-hidden",
  },
  {
    releases: ["2cc2ba62"],
    file: "apps/cli/test/configuration-tree.test.ts",
    tests: ["stays consistent through import"],
    kind: "corrected",
    reason: "a warning quoted a value, which may be a secret",
  },
  {
    releases: ["2cc2ba62"],
    file: "apps/cli/test/reference.test.ts",
    tests: ["lists every command"],
    kind: "internals",
    reason: "it compares the current commands with the manual of the release",
  },
];
