import {
  decodeLeaf,
  encodeLeaf,
  keyOfText,
  keySegment,
  leafOf,
  readSegment,
} from "@dt/kv/internal";
import {
  buildTree,
  flattenTree,
  type StoredNode,
  readTree,
  startReading,
  type Tree,
  type TreeProblem,
  writeTree,
  type TreeFormat,
} from "@dt/server/internal";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { parse, stringify as toYaml } from "yaml";

const CHARACTERS = "0123456789.-+eE@%/:#'\"{}[]&*!|>, \n\t~_x".split("");
const SCALAR_LOOKS =
  "null true yes ~ {} [] 0 -0 007 1.10 1e3 .inf .nan 12345678901234567890 2024-01-01 0x1f".split(
    " ",
  );
const KEY_LOOKS = '@0 @01 % %2F %zz a/b / "quoted" " __proto__ constructor <<'.split(" ");
const LINES = ["", "line\nline\n", " lead", "trail ", "\u2028", "---\nabc\n\n  indented\n...\n\n"];

/** Strings that often contain characters and words with a special meaning in YAML, JSON, keys or leaves. */
const text = fc.oneof(
  fc.string({ unit: "binary", maxLength: 12 }).filter((s) => s.isWellFormed()),
  fc.string({ unit: fc.constantFrom(...CHARACTERS), maxLength: 8 }),
  fc.constantFrom(...SCALAR_LOOKS, ...KEY_LOOKS, ...LINES),
);

const scalar = fc.oneof(
  { weight: 3, arbitrary: text },
  fc.integer(),
  fc.double({ noNaN: true, noDefaultInfinity: true }),
  fc.boolean(),
  fc.constant(null),
);

const { document } = fc.letrec<{ document: unknown; node: unknown }>((tie) => ({
  document: fc.oneof(
    fc.dictionary(text, tie("node"), { maxKeys: 3 }),
    fc.array(tie("node"), { maxLength: 3 }),
    scalar,
  ),
  node: fc.oneof(
    { depthSize: "medium", maxDepth: 3, withCrossShrink: true },
    scalar,
    fc.dictionary(text, tie("node"), { maxKeys: 3 }),
    fc.array(tie("node"), { maxLength: 3 }),
  ),
}));

/** Quotes the key `<<`, which is otherwise a merge key. */
function stringify(value: unknown): string {
  return toYaml(value, { compat: "yaml-1.1" });
}

const PREFIX = "imported/tree";

/** Round-trips a document through the store's representation: its leaves as nodes, in listing order. */
function throughStore(tree: Tree, problems: TreeProblem[]): Tree {
  const nodes = flattenTree(tree, PREFIX, problems).toSorted((a, b) =>
    Buffer.compare(Buffer.from(a.key), Buffer.from(b.key)),
  );
  const [only] = nodes;
  if (only?.kind === "value" && only.key === PREFIX) {
    return leafOf(Buffer.from(only.value));
  }
  return buildTree(nodes.filter(({ key }) => key !== PREFIX).map(listed), PREFIX, problems);
}

function listed(node: StoredNode) {
  return { key: node.key, value: node.kind === "value" ? Buffer.from(node.value) : null };
}

function roundTrip(input: string, format: TreeFormat): string {
  const problems: TreeProblem[] = [];
  const read = readTree(Buffer.from(input), format, startReading(problems));
  const tree = throughStore(read ?? null, problems);
  const output = writeTree(tree, format, problems);
  expect(problems).toEqual([]);
  return output;
}

describe("an imported and exported document", () => {
  it("is unchanged as JSON", async () => {
    await fc.assert(
      fc.property(document, (value) => {
        // Compare with the parsed text, because JSON itself turns -0 into 0.
        const input = JSON.stringify(value);
        expect(JSON.parse(roundTrip(input, "json"))).toEqual(JSON.parse(input));
      }),
      { numRuns: 300 },
    );
  });

  it("is unchanged as YAML, including its keys", async () => {
    await fc.assert(
      fc.property(document, (value) => {
        // Quote a top-level string, because the library writes some of them as blocks that it cannot parse.
        const input = typeof value === "string" ? JSON.stringify(value) : stringify(value);
        const output = roundTrip(input, "yaml");
        expect(parse(output, { mapAsMap: true })).toEqual(parse(input, { mapAsMap: true }));
      }),
      { numRuns: 300 },
    );
  });

  it("is unchanged as YAML with non-string keys", async () => {
    const key = fc.oneof(text, fc.integer(), fc.boolean(), fc.constant(null), fc.constant(1.5));
    const entries = fc.array(fc.tuple(key, scalar), { minLength: 1, maxLength: 8 });
    await fc.assert(
      fc.property(entries, (pairs) => {
        const input = stringify(new Map(pairs));
        const output = roundTrip(input, "yaml");
        const expected = parse(input, { mapAsMap: true }) as Map<unknown, unknown>;
        expect(new Map(parse(output, { mapAsMap: true }))).toEqual(expected);
      }),
      { numRuns: 300 },
    );
  });

  it("is unchanged if it is a single string", () => {
    for (const value of [" \n0", "a\nb\n", "", "42", "- x", "\u2028"]) {
      expect(parse(roundTrip(JSON.stringify(value), "yaml"))).toBe(value);
    }
  });

  it("keeps every digit of large integers", () => {
    const input = "[123456789012345678901234567890, -98765432109876543210]";
    expect(roundTrip(input, "json").replaceAll(/\s+/gu, "")).toBe(input.replaceAll(" ", ""));
    expect(roundTrip("- 123456789012345678901234567890\n", "yaml")).toBe(
      "- 123456789012345678901234567890\n",
    );
  });

  it("keeps YAML infinities and NaN", () => {
    expect(parse(roundTrip("[.inf, -.inf, .nan, -0]", "yaml"))).toEqual([
      Infinity,
      -Infinity,
      Number.NaN,
      -0,
    ]);
  });
});

describe("any stored content", () => {
  const value = fc.oneof(
    fc.uint8Array({ maxLength: 12 }).map((bytes) => Buffer.from(bytes)),
    text.map((each) => Buffer.from(each)),
    text.map((each) => Buffer.from(JSON.stringify(each))),
    text.map((each) => Buffer.from(JSON.stringify(JSON.stringify(each)))),
  );
  /** Some names are encoded as `import` does it, and others are written by hand: `50%`, `a%20b`. */
  const name = text
    .filter((each) => each !== "" && !each.includes("/") && !/^@\d+$/u.test(each))
    .chain((each) => fc.constantFrom(each, keySegment(each)));

  function nameOf(segment: string): string {
    const step = readSegment(segment);
    return step.kind === "item" ? segment : `${typeof step.key} ${String(step.key)}`;
  }

  /** JSON has no `.inf`, no `.nan` and only string keys. */
  function isLostInJson(node: { readonly key: string; readonly value: Buffer }): boolean {
    const step = readSegment(node.key);
    const isText = step.kind === "key" && typeof step.key === "string";
    return (
      /^-?\.(?:inf|nan)$/u.test(node.value.toString()) ||
      (isText && typeof keyOfText(String(step.key)) !== "string")
    );
  }

  it.each(["yaml", "json"] as const)("round-trips byte for byte through %s", async (format) => {
    const entries = fc.dictionary(name, value, { minKeys: 1, maxKeys: 4 });
    await fc.assert(
      fc.property(entries, (stored) => {
        const nodes = Object.entries(stored).map(([key, each]) => ({ key, value: each }));
        const names = new Set(nodes.map(({ key }) => nameOf(key)));
        // Two spellings of the same key do not form a valid document.
        fc.pre(names.size === nodes.length);
        fc.pre(format === "yaml" || !nodes.some(isLostInJson));
        const problems: TreeProblem[] = [];
        const written = writeTree(buildTree(nodes, "", problems), format, problems);
        const tree = readTree(Buffer.from(written), format, startReading(problems)) ?? null;
        const again = flattenTree(tree, "", problems).map(listed);
        expect(problems).toEqual([]);
        expect(again).toEqual(nodes);
      }),
      { numRuns: 500 },
    );
  });

  it("is exported as printable text that YAML 1.1 and 1.2 parse identically", async () => {
    await fc.assert(
      fc.property(fc.array(text, { minLength: 1, maxLength: 4 }), (texts) => {
        const written = writeTree(texts, "yaml", []);
        expect(parse(written, { version: "1.1" })).toEqual(texts);
        expect(parse(written, { version: "1.2" })).toEqual(texts);
        expect(written).toMatch(
          /^[\t\n\x20-\x7E\xA0-\u2027\u202A-\uFEFE\uFF00-\uFFFD\u{10000}-\u{10FFFF}]*$/u,
        );
      }),
      { numRuns: 1000 },
    );
  });
});

describe("a leaf", () => {
  it("decodes to its original value", async () => {
    await fc.assert(
      fc.property(scalar, (leaf) => {
        const decoded = decodeLeaf(encodeLeaf(leaf));
        // A large number is written as an integer, so it decodes as a bigint.
        expect(typeof decoded === "bigint" ? Number(decoded) : decoded).toEqual(leaf);
      }),
      { numRuns: 1000 },
    );
  });

  it("stores a string verbatim unless it would parse as another type", () => {
    expect(["hello", "1.10", "007", "yes", "", "{}", "a\nb", "-"].map(encodeLeaf)).toEqual([
      "hello",
      "1.10",
      "007",
      "yes",
      "",
      "{}",
      "a\nb",
      "-",
    ]);
    expect(["42", "true", "null", "[]", '"x"', ".inf"].map(encodeLeaf)).toEqual([
      '"42"',
      '"true"',
      '"null"',
      '"[]"',
      String.raw`"\"x\""`,
      '".inf"',
    ]);
  });
});

describe("a map key", () => {
  it("round-trips through a non-empty segment without slashes", async () => {
    await fc.assert(
      fc.property(fc.oneof(text, fc.integer(), fc.boolean(), fc.constant(null)), (key) => {
        const segment = keySegment(key);
        expect(segment).not.toBe("");
        expect(segment).not.toContain("/");
        expect(readSegment(segment)).toEqual({ kind: "key", key });
      }),
      { numRuns: 300 },
    );
  });

  it("is escaped only where necessary", () => {
    expect(["name", "a.b", "@type", "mit Leerzeichen", "ключ"].map(keySegment)).toEqual([
      "name",
      "a.b",
      "@type",
      "mit Leerzeichen",
      "ключ",
    ]);
    expect(["a/b", "", "100%", "@7", "80", "true", "tab\t"].map(keySegment)).toEqual([
      "a%2Fb",
      "%",
      "100%25",
      "%407",
      "%380",
      "%74rue",
      "tab%09",
    ]);
    expect([80, true, null].map(keySegment)).toEqual(["80", "true", "null"]);
  });

  it("is taken literally if it was written by hand", () => {
    expect(["a%zz", "b%41", "50%"].map(readSegment)).toEqual([
      { kind: "key", key: "a%zz" },
      { kind: "key", key: "b%41" },
      { kind: "key", key: "50%" },
    ]);
  });
});

describe("keys at the maximum nesting depth", () => {
  it.each(["yaml", "json"] as const)(
    "produce %s or a reported problem, and do not throw",
    (format) => {
      const key = Array.from({ length: 4096 }, () => "d").join("/");
      const problems: TreeProblem[] = [];
      const tree = buildTree([{ key, value: Buffer.from("v") }], "", problems);
      const written = writeTree(tree, format, problems);
      // The result depends on the stack size.
      expect(problems.map(({ message }) => message).join()).toMatch(
        written.includes("d") ? /^$/u : /^the document is nested too deeply or is too long$/u,
      );
    },
  );
});
