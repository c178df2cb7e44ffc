import { expect, it } from "vitest";
import { readTree } from "../read-tree.ts";
import { startReading } from "../reading.ts";
import type { SourceFormat } from "../source-format.ts";

function problemsOf(format: SourceFormat, text: string): string {
  const reading = startReading();
  readTree(Buffer.from(text), format, reading);
  return reading.problems.map(({ message }) => message).join("\n");
}

it.for<[SourceFormat, string]>([
  ["properties", "a=1\n<<<<<<< HEAD\nb=1\n=======\nb=2\n>>>>>>> topic\n"],
  ["properties", "b=1\r\n=======\r\nb=2\r\n"],
  ["env", 'KEY="a\n<<<<<<< HEAD\nb\n=======\nc\n>>>>>>> topic\n"\n'],
  ["toml", 'key = """\n<<<<<<< HEAD\nb\n=======\nc\n>>>>>>> topic\n"""\n'],
  ["yaml", "a: 1\n>>>>>>> fix: the pool\n"],
  ["json", "{\n<<<<<<< HEAD\n}"],
])("rejects a conflict marker in %s", ([format, text]) => {
  expect(problemsOf(format, text)).toBe("line 2: a merge conflict marker; resolve the conflict");
});

it("accepts lines that only resemble a conflict marker", () => {
  expect(problemsOf("toml", 'text = """\nHeading\n=======\n"""')).toBe("");
  expect(problemsOf("yaml", "text: |\n  <<<<<<< HEAD\n")).toBe("");
  expect(problemsOf("properties", "# <<<<<<< HEAD\na=>>>>>>> b")).toBe("");
});

it.for<[SourceFormat, string]>([
  ["toml", "a = 1\nb =\u00A02"],
  ["json", '{\n\u00A0\u00A0"b": 2}'],
  ["env", "A=1\nB\u00A0=2"],
])("names a no-break space that makes %s invalid", ([format, text]) => {
  expect(problemsOf(format, text)).toMatch(/^line 2: a no-break/u);
});
