import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";

const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));
const SPEC = readFileSync(join(ROOT, "docs/internals/raft.md"), "utf8");

/** The description and test files of each scenario in the specification, by id. */
const LISTED = new Map(
  [...SPEC.matchAll(/^\| ([ERQSMTBNCGXV]\d+) \| (.+) \|$/gmu)].map(([, id = "", where = ""]) => [
    id,
    where,
  ]),
);

/** Finds the test files and scripts of each scenario id. */
function filesById(): Map<string, Set<string>> {
  const found = new Map<string, Set<string>>();
  const note = (id: string, file: string): void => {
    found.set(id, (found.get(id) ?? new Set()).add(file));
  };
  const patterns = [
    "packages/*/{src,test,testing}/**/*.test.ts",
    "{apps/*,tools}/{src,test}/**/*.test.ts",
  ];
  for (const file of globSync(patterns, { cwd: ROOT })) {
    const text = readFileSync(join(ROOT, file), "utf8");
    for (const [, id = ""] of text.matchAll(/["'`]([ERQSMTBNCGXV]\d+) /gu)) {
      note(id, file);
    }
  }
  for (const file of globSync("packages/raft/test/scenario/scripts/*.txt", { cwd: ROOT })) {
    note(basename(file).split("-")[0] ?? "", file);
  }
  return found;
}

/** Expands a path in the specification to one relative to the repository root. */
function fullPath(name: string): string {
  if (/^(?:packages|apps|tools)\//u.test(name)) {
    return name;
  }
  const isInPackage = /^(?:src|test|testing)\//u.test(name);
  return `packages/raft/${isInPackage ? "" : "test/scenario/"}${name}`;
}

describe("docs/internals/raft.md", () => {
  const found = filesById();

  test("lists every scenario id that a test uses", () => {
    expect([...found.keys()].filter((id) => !LISTED.has(id))).toEqual([]);
    expect(LISTED.size).toBeGreaterThan(100);
  });

  test.each([...LISTED])("%s is tested in the listed files", (id, where) => {
    const files = found.get(id) ?? new Set();
    if (where.startsWith("Out of scope: ")) {
      expect([...files]).toEqual([]);
    } else if (!where.startsWith("open: ")) {
      const named = [...where.matchAll(/`([^`]+)`/gu)].map(([, name = ""]) => fullPath(name));
      expect(named.length).toBeGreaterThan(0);
      expect(named.filter((name) => !files.has(name))).toEqual([]);
    }
  });

  test("refers only to files that exist", () => {
    const names = [...SPEC.matchAll(/`((?:src|test|tools|packages)\/[\w./-]+\.(?:ts|txt))`/gu)];
    const missing = names
      .map(([, name = ""]) => fullPath(name))
      .filter((path) => globSync(path, { cwd: ROOT }).length === 0);
    expect(missing).toEqual([]);
  });
});
