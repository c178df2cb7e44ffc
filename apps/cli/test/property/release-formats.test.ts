import { execFileSync } from "node:child_process";
import {
  releaseVariables,
  writeRelease,
  type ReleaseFormat,
  flattenTree,
  readTree,
  startReading,
} from "@dt/server/internal";
import { parse as parseProperties } from "dot-properties";
import * as fc from "fast-check";
import { parse as parseToml } from "smol-toml";
import { expect, it } from "vitest";
import { parse as parseYaml } from "yaml";

const SEEDED = { numRuns: 200 };
const PIECES = [
  "'",
  '"',
  "\\",
  "$(echo x)",
  "`echo x`",
  "$HOME",
  "~",
  " ",
  "\n",
  "\r",
  "#",
  "!",
  "=",
  ":",
  "é",
  "😀",
  "\u0085",
  "\u001B",
  "no",
  "1",
  "e",
  ".inf",
  "<<",
];
const texts = fc.string({ unit: fc.constantFrom(...PIECES), maxLength: 5 });

function read(text: string, format: ReleaseFormat): Map<string, Buffer | null> {
  const reading = startReading([], {});
  const nodes = flattenTree(
    readTree(Buffer.from(text), format, reading) ?? new Map(),
    "",
    reading.problems,
  );
  expect(reading.problems).toEqual([]);
  return new Map(
    nodes.map((node) => [node.key, node.kind === "value" ? Buffer.from(node.value) : null]),
  );
}

function convert(text: string, from: ReleaseFormat, format: ReleaseFormat): Promise<string> {
  return writeRelease(read(text, from), null, { format, prefix: "" });
}

it.each<[ReleaseFormat, (text: string) => unknown]>([
  ["json", (text) => JSON.parse(text)],
  ["yaml", (text) => parseYaml(text)],
  ["yaml", (text) => parseYaml(text, { version: "1.1" })],
  ["toml", (text) => parseToml(text)],
])("exports a published document unchanged as %s", async (format, parse) => {
  const { map } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      texts,
      fc.integer(),
      fc.constantFrom(true, 0.5, 1e-7),
      fc.array(tie("value"), { maxLength: 3 }),
      tie("map"),
    ),
    map: fc.dictionary(texts, tie("value"), { maxKeys: 3 }),
  }));
  const property = fc.property(map, async (document) => {
    expect(parse(await convert(JSON.stringify(document), "json", format))).toEqual(document);
  });
  await fc.assert(property, SEEDED);
});

it("escapes the names and values of properties", async () => {
  const property = fc.property(fc.dictionary(texts, texts), async (document) => {
    const text = await convert(JSON.stringify(document), "json", "properties");
    expect(text).toMatch(/^[\n -~]*$/u);
    expect(parseProperties(text)).toEqual(document);
  });
  await fc.assert(property, SEEDED);
});

it.each(["sh", "bash"])("writes env files in which %s expands nothing", async (shell) => {
  const values = await fc.sample(texts, SEEDED);
  const file = await convert(JSON.stringify({ v: values }), "json", "env");
  const input = `${file}printf '%s\\0' ${values.map((_, i) => `"$V_${i}"`).join(" ")}`;
  expect(execFileSync(shell, { input, encoding: "utf8" }).split("\0")).toEqual([...values, ""]);
});

it.each<[ReleaseFormat, string]>([
  [
    "yaml",
    'big: 12345678901234567891\ntext: "12345678901234567891"\nmax: .inf\nbytes: !!binary "/w=="\nnone: null\n',
  ],
  ["json", '{\n  "big": 12345678901234567891\n}\n'],
  ["toml", "big = 9007199254740993\nmax = inf\n"],
  ["env", `MODE=0400\nV=1.0\nDRIVER=null\nQUOTED='"a"'\n`],
  ["properties", 'a.b[0]=1.10\nquoted="a"\n'],
])("keeps exact values in %s", async (format, text) => {
  expect(await convert(text, format, format)).toBe(text);
});

it.each<[ReleaseFormat, string, string]>([
  ["env", "{a: {b: 1}, a-b: 2}", "both become A_B"],
  ["env", "bash: {env: x}", "BASH_ENV is reserved"],
  ["env", String.raw`a: "\0"`, "NUL"],
  ["env", "größe: 1", "ASCII"],
  ["toml", "a: {b: null}", "a/b: TOML cannot"],
  ["json", "a: .nan", "a: JSON cannot"],
  ["yaml", `${"[".repeat(40)}${"]".repeat(40)}`, "levels"],
])("does not write %s for %s", async (format, text, message) => {
  await expect(convert(text, "yaml", format)).rejects.toThrow(message);
});

it("exports every item of a list that takes several turns", async () => {
  const document = { items: Array.from({ length: 9000 }, (_, i) => i) };
  expect(JSON.parse(await convert(JSON.stringify(document), "json", "json"))).toEqual(document);
});

it("accepts a reserved name after a prefix", async () => {
  expect(await releaseVariables(read("path: /x", "yaml"), "APP_")).toEqual([["APP_PATH", "/x"]]);
});
