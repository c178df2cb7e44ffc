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
    expect(/^## (.+)$/mu.exec(changelog)?.[1]).toBe(versionOf(directory));
  },
);

test("dt --version prints the version of an install from git, which no earlier release has", () => {
  const dt = join(root, "apps/cli/bin/dt.mjs");
  const printed = execFileSync(process.execPath, [dt, "--version"], { encoding: "utf8" }).trim();
  expect(printed).toBe(versionOf("."));
  expect(printed).not.toBe("0.1.0");
});
