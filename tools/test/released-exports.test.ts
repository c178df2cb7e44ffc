import { posix } from "node:path";
import { parseSync } from "oxc-parser";
import { expect, test } from "vitest";
import { CURRENT, RELEASED, shownNames } from "./guides/sources.ts";

type Read = (path: string) => string;
type Exports = Record<string, { readonly types?: string }>;

/** The names that a source file exports. A value is listed as `value NAME` too, because a type cannot replace it. */
function namesOf(read: Read, file: string): string[] {
  const entries = parseSync(file, read(file)).module.staticExports.flatMap((each) => each.entries);
  return entries.flatMap(({ exportName: { name }, moduleRequest, isType }) => {
    if (name === null) {
      // These files of 0.6.0 have deprecated names and copies, which its manual does not import.
      const from = posix.join(posix.dirname(file), moduleRequest?.value ?? "");
      return from.endsWith("/legacy.ts") ? [] : namesOf(read, from);
    }
    return isType ? [name] : [name, `value ${name}`];
  });
}

/** The names of all entry points of a package, except `./internal`, which may change in any release. */
function exportsOf(read: Read, manifest: string): string[] {
  const { exports = {} } = JSON.parse(read(manifest)) as { exports?: Exports };
  return Object.entries(exports).flatMap(([entry, { types }]) => {
    if (types === undefined || entry.endsWith("/internal")) {
      return [];
    }
    const source = posix.join(posix.dirname(manifest), types).replace(/dist\/(.*)\.d/u, "$1");
    return namesOf(read, source).map((name) => `${manifest} ${entry}: ${name}`);
  });
}

test("every export that the last release's manual shows is still exported, or listed as gone", () => {
  const manifests = RELEASED.list(
    "package.json",
    "packages/*/package.json",
    "apps/server/package.json",
  );
  const shown = shownNames(RELEASED);
  const released = manifests
    .flatMap((manifest) => exportsOf((path) => RELEASED.read(path), manifest))
    .filter((line) => shown.has(line.split(" ").at(-1) ?? ""));
  const current = new Set(
    manifests.flatMap((each) => exportsOf((path) => CURRENT.read(path), each)),
  );
  expect(released).toContain("packages/kv/package.json .: value KvClient");
  expect(released).toContain("packages/kv/package.json .: KvClientOptions");
  const changelog = CURRENT.read("CHANGELOG.md");
  const isListed = (line: string) => changelog.includes(`\`${line.split(" ").at(-1)}\` is gone`);
  expect(released.filter((line) => !current.has(line) && !isListed(line))).toEqual([]);
});
