import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

const root = fileURLToPath(new URL("../../../", import.meta.url));

function versionOf(directory: string): string {
  return JSON.parse(readFileSync(join(root, directory, "package.json"), "utf8")).version;
}

test.each([".", ...globSync(["packages/*", "apps/*"], { cwd: root })])(
  "the changelog of %s begins with its version",
  (directory) => {
    const changelog = readFileSync(join(root, directory, "CHANGELOG.md"), "utf8");
    expect(/^## (?!Unreleased$)(.+)$/mu.exec(changelog)?.[1]).toBe(versionOf(directory));
  },
);

test("dt --version prints the version of an install from git, which no earlier release has", () => {
  const dt = join(root, "apps/cli/bin/dt.mjs");
  const printed = execFileSync(process.execPath, [dt, "--version"], { encoding: "utf8" }).trim();
  expect(printed).toBe(versionOf("."));
  expect(printed).not.toBe("0.1.0");
});

function readAll(pattern: string): string[] {
  return globSync(pattern, { cwd: root }).map((file) => readFileSync(join(root, file), "utf8"));
}

test("packages require exact versions of their siblings, whose internals they import", () => {
  const ranges = readAll("{apps,packages}/*/package.json")
    .join("")
    .match(/(?<="@dt\/[\w-]+": ")[^"]+/gu);
  expect(new Set(ranges)).toEqual(new Set(["workspace:*"]));
});

test("no changelog entry appears twice", () => {
  const entries = readAll("{apps,packages}/*/CHANGELOG.md").flatMap(
    (text) => text.match(/^- (?!Released with ).*/gmu) ?? [],
  );
  expect(entries.filter((entry, at) => entries.indexOf(entry) !== at)).toEqual([]);
});

test("a changeset with a text names one package, because each would get a copy", () => {
  const copied = /^---\n(?:.+: \w+\n){2,}---\s+\S/u;
  expect(readAll(".changeset/*.md").filter((text) => copied.test(text))).toEqual([]);
});
