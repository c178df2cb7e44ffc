import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";

const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));
const SPEC = readFileSync(join(ROOT, "docs/internals/raft.md"), "utf8");

/** Expands a path in the specification to one relative to the repository root. */
function fullPath(name: string): string {
  return /^(?:packages|tools)\//u.test(name) ? name : `packages/raft/${name}`;
}

describe("docs/internals/raft.md", () => {
  test("refers only to files that exist", () => {
    const names = [...SPEC.matchAll(/`((?:src|test|tools|packages)\/[\w./-]+\.(?:ts|txt))`/gu)];
    expect(names).not.toEqual([]);
    const missing = names
      .map(([, name = ""]) => fullPath(name))
      .filter((path) => globSync(path, { cwd: ROOT }).length === 0);
    expect(missing).toEqual([]);
  });
});
