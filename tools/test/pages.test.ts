import { globSync, existsSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { GENERATED } from "../src/references/markdown.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const PAGES = globSync("**/*.md", {
  cwd: root,
  exclude: (name) => ["node_modules", "dist", "api", "site"].includes(name),
});

interface Link {
  readonly text: string;
  readonly file: string;
  readonly heading: string;
}

/** The links from a page to files in this repository, outside code. */
function linksOf(page: string): Link[] {
  const text = readFileSync(join(root, page), "utf8").replaceAll(
    /```[^]*?```|`[^`\n]*`/gu,
    (code) => code.replaceAll(/[[\]()]/gu, " "),
  );
  return [...text.matchAll(/\[([^\]]+)\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/gu)].map(
    ([, name = "", path = "", heading = ""]) => ({
      text: name,
      file: path === "" ? join(root, page) : join(root, dirname(page), path),
      heading,
    }),
  );
}

/** The anchors that GitHub generates for a page's headings. */
function headingsOf(file: string): string[] {
  const lines = readFileSync(file, "utf8").matchAll(/^#+ (.+)$/gmu);
  return [...lines].map(([, title = ""]) =>
    title
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(" ", "-"),
  );
}

test("every link resolves to a file and a heading", () => {
  expect(PAGES).toContain("ARCHITECTURE.md");
  const broken = PAGES.flatMap((page) =>
    linksOf(page)
      .filter(({ file, heading }) => {
        if (heading === "" || !existsSync(file)) {
          return !existsSync(file);
        }
        const target = statSync(file).isDirectory() ? join(file, "README.md") : file;
        return !headingsOf(target).includes(heading);
      })
      .map(({ file, heading }) => `${page}: ${relative(root, file)}#${heading}`),
  );
  expect(broken).toEqual([]);
});

test("each test that the failure page cites has the cited title", () => {
  const tests = linksOf("docs/internals/failures.md").filter(({ file }) =>
    file.endsWith(".test.ts"),
  );
  expect(tests.length).toBeGreaterThan(30);
  const wrong = tests.filter(
    ({ text, file }) => text !== basename(file) && !readFileSync(file, "utf8").includes(text),
  );
  expect(wrong).toEqual([]);
});

test("no handwritten user page has more than 2,500 words of prose", () => {
  const counts = PAGES.filter((page) => /^docs\/(?!internals\/)|README\.md$/u.test(page))
    .map((page) => ({ page, text: readFileSync(join(root, page), "utf8") }))
    .filter(({ text }) => !text.startsWith(GENERATED))
    .map(({ page, text }) => {
      const prose = text.replaceAll(/^\s*```[^]*?^\s*```/gmu, "");
      return { page, words: prose.split(/\s+/u).filter((word) => /\w/u.test(word)).length };
    });
  expect(counts.find(({ page }) => page === "docs/reference/limits.md")?.words).toBeGreaterThan(
    1000,
  );
  expect(counts.filter(({ words }) => words > 2500)).toEqual([]);
});
