import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { GENERATED } from "../src/references/markdown.ts";
import { brokenLinks, linksOf, pagesOf } from "./links.kit.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const PAGES = pagesOf(root);

test("every link resolves to a file and a heading", () => {
  expect(PAGES).toContain("ARCHITECTURE.md");
  expect(brokenLinks(root)).toEqual([]);
});

test("each test that the failure page cites has the cited title", () => {
  const tests = linksOf(root, "docs/internals/failures.md").filter(({ file }) =>
    file.endsWith(".test.ts"),
  );
  expect(tests.length).toBeGreaterThan(30);
  const wrong = tests.filter(
    ({ text, file }) => text !== basename(file) && !readFileSync(file, "utf8").includes(text),
  );
  expect(wrong).toEqual([]);
});

test.each([
  ["cluster", "counters"],
  ["codec", "frames"],
  ["kv", "settings"],
  ["mq", "embedded"],
  ["raft-log-file", "durable-counter"],
])("the README of %s shows the example %s as it is", (name, example) => {
  const read = (path: string): string => readFileSync(join(root, "packages", name, path), "utf8");
  const block = `\`\`\`ts\n${read(`examples/${example}.ts`)}\`\`\``;
  expect(read("README.md")).toContain(block);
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
