import type { ExpectedFailure } from "./compare.ts";

const REWORDED = "it matches the wording of a text that 2cc2ba62 changed";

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
  {
    releases: ["a21dfb20"],
    file: "apps/cli/test/config.test.ts",
    tests: ["changes a setting", "releases the documents", "keeps text as text"],
    kind: "internals",
    reason: REWORDED,
  },
  {
    releases: ["a21dfb20"],
    file: "apps/cli/test/config.test.ts",
    tests: ["prints JSON"],
    kind: "internals",
    reason: "it allows no further field in the output",
  },
  {
    releases: ["a21dfb20"],
    file: "apps/cli/test/import-export.test.ts",
    tests: ["bring a real file"],
    kind: "corrected",
    reason: "merge keys were stored as ordinary keys",
  },
  {
    releases: ["a21dfb20"],
    file: "apps/cli/test/import-export.test.ts",
    tests: [
      "name every problem",
      "a: 3",
      "&a [*a]",
      "a: *nothing",
      "refuse aliases",
      "say which leaves",
      "do not write",
      "shows with --dry-run",
    ],
    kind: "internals",
    reason: REWORDED,
  },
  {
    releases: ["a21dfb20"],
    file: "apps/cli/test/mq.test.ts",
    tests: [
      "creates a topic",
      "runs a command for each",
      "leaves the messages",
      "goes on when",
      "records what",
    ],
    kind: "internals",
    reason: REWORDED,
  },
  {
    releases: ["a21dfb20"],
    file: "apps/cli/test/mq.test.ts",
    tests: ["says how many messages"],
    kind: "corrected",
    reason: "lines after a rejected one were stored",
  },
];
