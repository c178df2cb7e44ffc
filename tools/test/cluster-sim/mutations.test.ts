import { readFileSync } from "node:fs";
import { NEEDS_FULL } from "@dt/test-kit";
import { expect, test } from "vitest";
import { KNOWN_FAILURES } from "../../src/cluster-sim/search/known-failures.ts";
import { MUTATIONS, searchFor } from "../../src/cluster-sim/search/mutations.ts";
import { applyPatch } from "../../src/exam/patch.ts";

/** A change to the code changes the story of every seed, and the fault must still be found. */
const TRIES = 200;
const SEARCHED = [...MUTATIONS, ...KNOWN_FAILURES.filter(({ seed }) => seed !== null)];

test.for(SEARCHED)("random seeds find $id", { ...NEEDS_FULL, timeout: 0 }, async (finding) => {
  expect(await searchFor(finding, TRIES)).not.toBeNull();
});

test.each(MUTATIONS)("the patches of $id apply to the build", ({ patches }) => {
  for (const patch of patches) {
    const [name, ...path] = patch.file.split("/");
    const source = readFileSync(
      new URL(path.join("/"), import.meta.resolve(`@dt/${name}`)),
      "utf8",
    );
    expect(applyPatch(source, patch)).not.toBe(source);
  }
});
