import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { RELEASES } from "@dt/test-kit";
import { parseSync } from "oxc-parser";
import { expect, test } from "vitest";
import { root } from "./guides/project.ts";

type Read = (path: string) => string;
type Exports = Record<string, { readonly types?: string }>;

const git = (...args: string[]): string =>
  execFileSync("git", args, { cwd: root, encoding: "utf8" });
const readCurrent: Read = (path) => readFileSync(join(root, path), "utf8");

/** The names that a source file exports. A value is listed as `value NAME` too, because a type cannot replace it. */
function namesOf(read: Read, file: string): string[] {
  const entries = parseSync(file, read(file)).module.staticExports.flatMap((each) => each.entries);
  return entries.flatMap(({ exportName: { name }, moduleRequest, isType }) => {
    if (name === null) {
      return namesOf(read, posix.join(posix.dirname(file), moduleRequest?.value ?? ""));
    }
    return isType ? [name] : [name, `value ${name}`];
  });
}

/** The names of all entry points of a package, except `./internal`, which may change in any release. */
function exportsOf(read: Read, manifest: string): string[] {
  const { exports = {} } = JSON.parse(read(manifest)) as { exports?: Exports };
  return Object.entries(exports).flatMap(([entry, { types }]) => {
    if (types === undefined || entry === "./internal") {
      return [];
    }
    const source = posix.join(posix.dirname(manifest), types).replace(/dist\/(.*)\.d/u, "$1");
    return namesOf(read, source).map((name) => `${manifest} ${entry}: ${name}`);
  });
}

test.each(RELEASES)("every name of %s is still exported", (release) => {
  // The console is a web page, and no user imports its types.
  const manifests = git("ls-tree", "-r", "--name-only", release)
    .split("\n")
    .filter((path) => /^((packages|apps)\/(?!console)[^/]+\/)?package\.json$/u.test(path));
  const readReleased: Read = (path) => git("show", `${release}:${path}`);
  const released = manifests.flatMap((manifest) => exportsOf(readReleased, manifest));
  const current = new Set(manifests.flatMap((manifest) => exportsOf(readCurrent, manifest)));
  expect(released).toContain("packages/kv/package.json .: value KvClient");
  expect(released).toContain("packages/kv/package.json .: KvNode");
  expect(released.filter((name) => !current.has(name))).toEqual([]);
});
