import { expect, it } from "vitest";
import { MAX_DEPTH } from "./input-limits.ts";
import { readTree } from "./read-tree.ts";
import { startReading } from "./reading.ts";
import type { SourceFormat } from "./source-format.ts";

function problemsOf(format: SourceFormat, text: string, keepsTypes = false): string {
  const reading = startReading([], { keySeparator: ".", keepsTypes });
  readTree(Buffer.from(text), format, reading);
  return reading.problems.map(({ message }) => message).join("\n");
}

function lines(count: number, line: (i: number) => string): string {
  return Array.from({ length: count }, (_, i) => line(i)).join("\n");
}

it.for<[string, SourceFormat, (depth: number) => string]>([
  ["JSON", "json", (n) => `${"[".repeat(n)}1${"]".repeat(n)}`],
  ["YAML in flow style", "yaml", (n) => `${"[".repeat(n)}1${"]".repeat(n)}`],
  ["YAML in block style", "yaml", (n) => `${"- ".repeat(n)}1`],
  ["YAML aliases", "yaml", (n) => lines(n, (i) => `- &a${i} ${i === 0 ? "1" : `[*a${i - 1}]`}`)],
  ["TOML keys", "toml", (n) => `${"a.".repeat(n - 1)}a = 1`],
  ["TOML arrays", "toml", (n) => `a = ${"[".repeat(n - 1)}1${"]".repeat(n - 1)}`],
  ["properties", "properties", (n) => `${"a.".repeat(n - 1)}a=1`],
  ["env", "env", (n) => `${"a.".repeat(n - 1)}a=1`],
])("limits the depth of %s", ([, format, nested]) => {
  expect(problemsOf(format, nested(MAX_DEPTH))).toBe("");
  for (const depth of [MAX_DEPTH + 1, 20_000]) {
    expect(problemsOf(format, nested(depth))).toContain("more than 256 levels deep");
  }
});

it("measures aliases without expanding them", () => {
  const copies = (levels: number, value: string): string =>
    `l0: &l0 ${value}\n${lines(levels, (i) => `l${i + 1}: &l${i + 1} [${`*l${i},`.repeat(10)}]`)}`;
  expect(problemsOf("yaml", copies(30, "x"))).toContain("more than 1000000 leaves");
  expect(problemsOf("yaml", copies(5, "x".repeat(20_000)))).toContain("limit of 128 MiB");
  expect(problemsOf("yaml", copies(2, "x".repeat(20_000)))).toBe("");
  expect(problemsOf("yaml", copies(2, "x".repeat(20_000)), true)).toContain("limit of 1.5 MiB");
});

it("reads a very long quoted variable", () => {
  expect(problemsOf("env", `A="${"x".repeat(20 << 20)}"`)).toBe("");
});
