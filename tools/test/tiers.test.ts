import { execFileSync } from "node:child_process";
import { existsSync, globSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const read = (file: string): string => readFileSync(join(root, file), "utf8");

const { TIERS, SHARED_EXCEPT, FULL_ONLY } = (await import(join(root, "scripts/tiers.mjs"))) as {
  TIERS: Record<string, readonly string[]>;
  SHARED_EXCEPT: Record<string, readonly string[]>;
  FULL_ONLY: readonly string[];
};
/** The tiers of `npm test`. */
const FAST = ["unit", "integration"];

/** The files that vitest runs, as paths of their sources. */
const listed = (
  JSON.parse(
    execFileSync(
      process.execPath,
      ["node_modules/vitest/vitest.mjs", "list", "--filesOnly", "--json"],
      { cwd: root, encoding: "utf8", env: { ...process.env, DT_FULL: "1" } },
    ),
  ) as { file: string; projectName: string }[]
).map(({ file, projectName }) => ({
  source: relative(root, file),
  tier: projectName.replace(":isolated", ""),
}));
const fast = listed.filter(({ tier }) => FAST.includes(tier)).map(({ source }) => source);

test("each test file runs in exactly one tier", () => {
  const sources = globSync("**/*.test.{ts,tsx,js,mjs}", {
    cwd: root,
    exclude: ["**/node_modules", "**/dist"],
  });
  expect(listed.map(({ source }) => source).toSorted()).toEqual(sources.toSorted());
});

test("each entry of a tier exists and is listed once", () => {
  const entries = Object.values(TIERS).flat();
  const pathOf = (entry: string): string => (entry.endsWith("/") ? entry : `${entry}.test.ts`);
  expect(entries.filter((entry) => !existsSync(join(root, pathOf(entry))))).toEqual([]);
  expect(entries).toEqual([...new Set(entries)]);
});

test("each isolated file is in its tier, and each file that CI selects exists", () => {
  for (const [tier, files] of Object.entries(SHARED_EXCEPT)) {
    files.forEach((file) => expect(listed).toContainEqual({ source: `${file}.test.ts`, tier }));
  }
  const isUsed = (prefix: string): boolean =>
    listed.some(({ source }) => source.startsWith(prefix));
  expect(FULL_ONLY.filter((prefix) => !isUsed(prefix))).toEqual([]);
});

test.each(Object.keys(TIERS).filter((tier) => !FAST.includes(tier)))(
  "the tier %s has a command, which CI runs and CONTRIBUTING.md describes",
  (tier) => {
    expect(JSON.parse(read("package.json")).scripts).toHaveProperty([`test:${tier}`]);
    expect(read("scripts/boot.mjs")).toMatch(new RegExp(`"test:slow": tests\\(.*"${tier}"`, "u"));
    expect(read(".ci/run")).toContain("npm run --silent test:slow");
    expect(read("CONTRIBUTING.md")).toContain(`\`npm run test:${tier}\``);
  },
);

test("npm test has tests of every workspace that has any", () => {
  const workspacesOf = (sources: readonly string[]): Set<string | undefined> =>
    new Set(sources.map((source) => source.split(/\/(?:src|test|testing)\//u)[0]));
  expect(workspacesOf(fast)).toEqual(workspacesOf(listed.map(({ source }) => source)));
});

test("npm test needs no optional program", () => {
  const needsProgram = /\b(?:needsPrograms|findProgram|findPython|findChromium|startEtcd)\(/u;
  expect(fast.filter((source) => needsProgram.test(read(source)))).toEqual([]);
});
