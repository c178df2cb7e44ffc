import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join, matchesGlob } from "node:path";
import { fileURLToPath } from "node:url";
import { RELEASES } from "@dt/test-kit";

export const root = fileURLToPath(new URL("../../../../", import.meta.url));

/** The files of one version of the repository. */
export interface Source {
  list(...patterns: string[]): string[];
  read(path: string): string;
}

export const CURRENT: Source = {
  list: (...patterns) => globSync(patterns, { cwd: root }).toSorted(),
  read: (path) => readFileSync(join(root, path), "utf8"),
};

const git = (...args: string[]): string =>
  execFileSync("git", args, { cwd: root, encoding: "utf8" });
const LAST_RELEASE = RELEASES.at(-1) as string;

export const RELEASED: Source = {
  list: (...patterns) =>
    git("ls-tree", "-r", "--name-only", LAST_RELEASE)
      .split("\n")
      .filter((path) => patterns.some((pattern) => matchesGlob(path, pattern))),
  read: (path) => git("show", `${LAST_RELEASE}:${path}`),
};

/** The words in the manual's code, and in the headings that name a type of options. */
export function shownNames(source: Source): Set<string> {
  const pages = source
    .list(
      "README.md",
      "docs/*.md",
      "docs/{guides,operations,reference}/**/*.md",
      "docs/internals/rpc-protocol.md",
      "{apps,packages}/*/README.md",
    )
    .flatMap((page) => source.read(page).match(/^ *```[^]*?^ *```|`[^`\n]+`|^## \w+$/gmu) ?? []);
  const programs = source
    .list("examples/*/*.ts", "packages/*/examples/*.ts")
    .map((file) => source.read(file).replaceAll(/\/\/.*|\/\*[^]*?\*\//gu, ""));
  return new Set([...pages, ...programs].flatMap((text) => text.match(/\w+/gu) ?? []));
}
