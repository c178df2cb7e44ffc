import * as fc from "fast-check";
import { expect, it } from "vitest";
import { diffLines, type LineChange } from "./line-diff.ts";

function unchanged(lines: string[], changes: LineChange[], kind: LineChange["kind"]): string[] {
  const own = changes.filter((change) => change.kind === kind);
  expect(own.map(({ line }) => lines[line - 1])).toEqual(own.map(({ text }) => text));
  const numbers = new Set(own.map(({ line }) => line));
  return lines.filter((_, i) => !numbers.has(i + 1));
}

it("lists distant changes and nothing between them", () => {
  expect(diffLines("a\nb\nc\nd\r\n", "x\nb\nc\nd\n")).toEqual([
    { kind: "removed", line: 1, text: "a" },
    { kind: "added", line: 1, text: "x" },
    { kind: "removed", line: 4, text: "d\r" },
    { kind: "added", line: 4, text: "d" },
  ]);
});

it("omits only lines that both texts have in the same order", async () => {
  const text = fc.array(fc.constantFrom("a", "b", "c", ""), { minLength: 1 });
  await fc.assert(
    fc.property(text, text, (before, after) => {
      const changes = diffLines(before.join("\n"), after.join("\n"));
      expect(unchanged(before, changes, "removed")).toEqual(unchanged(after, changes, "added"));
    }),
    { numRuns: 1000 },
  );
});

it("lists the whole changed range of very different texts", () => {
  const [before = [], after = []] = ["old", "new"].map((word) => [
    "first",
    ...Array.from({ length: 3000 }, (_, i) => `${word} ${i}`),
    "last",
  ]);
  const changes = diffLines(before.join("\n"), after.join("\n"));
  expect(unchanged(before, changes, "removed")).toEqual(["first", "last"]);
  expect(unchanged(after, changes, "added")).toEqual(["first", "last"]);
});
