// A program that follows the manual of the last release must work with this build.
import { isDeepStrictEqual } from "node:util";
import { needsPrograms } from "@dt/test-kit";
import { describe, expect, test } from "vitest";
import { BREAKS, withEdits } from "./guides/breaks.ts";
import { follow } from "./guides/project.ts";
import { CURRENT, RELEASED } from "./guides/sources.ts";
import { examplesOf, packageExamplesOf, pagesOf, type Walkthrough } from "./guides/walkthroughs.ts";

const released = withEdits(RELEASED, BREAKS, CURRENT.read("CHANGELOG.md"));
const current = pagesOf(CURRENT);

const blocksOf = ({ steps }: Walkthrough) => steps.map((step) => ({ ...step, line: 0 }));
/** guides.test.ts already follows a page whose blocks have not changed since the release. */
const isChanged = (old: Walkthrough) =>
  !current.some((each) => isDeepStrictEqual(blocksOf(each), blocksOf(old)));

for (const { page, steps, programs } of [
  ...pagesOf(released).filter(isChanged),
  ...examplesOf(released),
  packageExamplesOf(released),
]) {
  test(
    `${page} of the last release works with this build`,
    { ...needsPrograms(...programs), timeout: 300_000 },
    () => follow(steps),
  );
}

test("every page of the release is followed here or has the blocks of a current page", () => {
  const pages = pagesOf(released);
  expect(pages.map(({ page }) => page)).toEqual(
    expect.arrayContaining(["README.md", "docs/guides/jobs.md", "packages/kv/README.md"]),
  );
  const [page] = current;
  expect([page!, { ...page!, steps: page!.steps.slice(1) }].map(isChanged)).toEqual([false, true]);
});

describe("a listed break", () => {
  const edit = { page: "README.md", find: "npm start", replace: "npm run up", step: "Run up." };

  test("edits its page only", () => {
    const edited = withEdits(RELEASED, [edit], "1. Run up.");
    expect(edited.read("README.md")).toContain("npm run up");
    expect(edited.read("docs/install.md")).toBe(RELEASED.read("docs/install.md"));
  });

  test("needs its block, and its step in the changelog", () => {
    expect(() => withEdits(RELEASED, [edit], "")).toThrow("the changelog lacks the step");
    expect(() => withEdits(RELEASED, [{ ...edit, find: "no such text" }], "Run up.")).toThrow(
      "does not contain",
    );
  });
});
