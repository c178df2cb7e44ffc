import { globSync, readFileSync } from "node:fs";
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

/** A command, dependency or link that asks a registry for `dt` or `@dt/…`. An alias or a file does not. */
const FETCHES_DT =
  /\b(?:npx|pnpx|bunx|(?:npm|pnpm|yarn|bun)(?: +-\S+| global)* +(?:i|install|add|update|exec|x|dlx))(?: +[^\s`&;|#]+)*?[ =]+(?:dt|@dt\/[\w-]+)(?![\w/-]|\.\w|@npm:|@file:)|"dt": "(?:[\d^~*>]|latest)|(?:npm:|npmjs\.com\/package\/)dt(?![\w-])/u;

test.each([
  ["npx dt dev", true],
  ["npx -p node@26 dt", true],
  ["Run `npm i -g zod dt@latest`", true],
  ["pnpm dlx dt", true],
  ["yarn add @dt/rpc", true],
  ['"dt": "^0.5.0"', true],
  ["npm install ./dt-0.6.0.tgz && dt dev", false],
  ["npm install dt@npm:NAME", false],
])("%s fetches an unrelated package: %s", (line, expected) => {
  expect(FETCHES_DT.test(line)).toBe(expected);
});

test("no page, example or hint leads to the unrelated dt on npm", () => {
  const others = globSync(
    [
      "{.changeset,.github,deploy,docs,examples,scripts,tools/src}/**/{*.*,Dockerfile}",
      "{apps,packages}/*/{bin,examples,src}/**/*.*",
    ],
    {
      cwd: root,
      exclude: ["**/node_modules", "**/dist", "**/*.webp"],
      withFileTypes: true,
    },
  ).flatMap((entry) => (entry.isFile() ? [join(entry.parentPath, entry.name)] : []));
  expect(others).toContain(join(root, "apps/cli/bin/dt.mjs"));
  const found = [...PAGES.map((page) => join(root, page)), ...others].flatMap((file) => {
    const match = FETCHES_DT.exec(readFileSync(file, "utf8"));
    return match === null ? [] : [`${file}: ${match[0]}`];
  });
  expect(found).toEqual([]);
});
