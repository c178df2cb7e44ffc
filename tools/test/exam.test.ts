import { describe, expect, test } from "vitest";
import { searchFor } from "../src/exam/exam.ts";
import { HISTORICAL_BUGS } from "../src/exam/historical-bugs.ts";
import { PatchedCopy } from "../src/exam/patched-copy.ts";

/**
 * Number of seeds to try, starting at the recorded one. A change to the core or the simulator
 * changes every seed's run, and the bug must still be found.
 */
const TRIES = 150;

describe("V1 the simulator finds other implementations' bugs when they are injected into the build", () => {
  test.each(HISTORICAL_BUGS.map((bug) => [bug.id, bug.what, bug] as const))(
    "V1 %s: %s",
    async (_id, _what, bug) => {
      const finding = await searchFor(bug, "guided", bug.seed, TRIES);
      expect(finding).not.toBeNull();
      expect(finding?.problem).not.toMatch(/^rejected/u);
      // A patch that uses a renamed identifier crashes the run instead of violating a rule.
      expect(finding?.problem).not.toMatch(/ReferenceError|TypeError|SyntaxError/u);
    },
    0,
  );
});

test("V1 finds no violation in an unpatched copy", async () => {
  const none = { ...HISTORICAL_BUGS[0]!, patches: [] };
  expect(await searchFor(none, "guided", 1, 5)).toBeNull();
});

test("V1 rejects a patch that no longer matches the code", () => {
  const patch = { file: "core/replication/commit.js", find: "no such line", replace: "" };
  expect(() => new PatchedCopy([patch])).toThrow("but found 0: no such line");
});
