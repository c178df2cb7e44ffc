import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Alias } from "yaml";
import { flattenTree } from "./flatten-tree.ts";
import { readTree } from "./read-tree.ts";
import { startReading, type Reading } from "./reading.ts";
import { formatOfFile, isSettingsFile, type SourceFormat } from "./source-format.ts";

function read(
  input: string | Buffer,
  format: SourceFormat,
  options: Partial<Reading> = {},
): { readonly stored: Record<string, string> | null; readonly reading: Reading } {
  const reading = startReading([], options);
  const tree = readTree(Buffer.from(input), format, reading);
  const nodes = tree === undefined ? null : flattenTree(tree, "", reading.problems);
  const stored =
    nodes === null
      ? null
      : Object.fromEntries(
          nodes.map((node) => [node.key, node.kind === "value" ? String(node.value) : "/"]),
        );
  return { stored, reading };
}

function storedOf(...args: Parameters<typeof read>): Record<string, string> | null {
  const { stored, reading } = read(...args);
  expect(reading.problems).toEqual([]);
  return stored;
}

function problemsOf(...args: Parameters<typeof read>): string {
  return read(...args)
    .reading.problems.map(({ message }) => message)
    .join("\n");
}

describe("copied text", () => {
  it.each([
    ["yaml", "a:\n  b:\u00a01"],
    ["yaml", "a:\n\u00a0\u00a0b: 1"],
    ["yaml", "a:\n  -\u00a0b"],
    ["yaml", "a: 1\nb\u00a0: 2"],
    ["yaml", "a: 1\nb: 2\u200b"],
    ["properties", "a=1\nb\u00a0=2"],
    ["properties", "a=1\nb = \u30002"],
  ] as const)("is read with a warning that names the odd space in %s: %j", (format, text) => {
    const { problems, notes } = read(text, format).reading;
    expect([problems, notes]).toEqual([[], [expect.stringContaining("line 2: a no-break")]]);
  });

  it.each([
    ["a: 1\nb:\u00a02\nc: 3", "line 2: a no-break"],
    ["a:\u00a01\nb:\u00a02", "line 1: a no-break"],
    ["```yaml\na: 1\n```", "Markdown code fence"],
  ])("is rejected with its cause: %j", (text, cause) => {
    expect(problemsOf(text, "yaml")).toContain(cause);
  });

  it.each([
    ["yaml", "a: 5\u00a0km", "5\u00a0km"],
    ["yaml", 'a: "b:\u00a0"', "b:\u00a0"],
    ["yaml", "a: |-\n  b:\u00a0c", "b:\u00a0c"],
    ["properties", "#\u00a0b\na=5\u00a0km", "5\u00a0km"],
  ] as const)("keeps a no-break space in a value of %s, silently: %j", (format, text, a) => {
    expect(read(text, format)).toMatchObject({ stored: { a }, reading: { notes: [] } });
  });

  it("keeps the quotes of a property, as Java does, with a warning", () => {
    expect(read('a="b" or "c"\nd = "e"', "properties", { keepsTypes: true })).toMatchObject({
      stored: { d: '"e"' },
      reading: { notes: ["line 2: in a properties file, quotes are part of the value"] },
    });
  });
});

describe("scalars", () => {
  const NORMALIZED = { normalizeNumbers: true };

  it.each(["1.10", "2.0", "1234e56", "-0.0", "3.14159265358979323846", "1e400"])(
    "keep the spelling of %s",
    (a) => {
      expect(storedOf(`a: ${a}`, "yaml")).toEqual({ a });
      expect(storedOf(`{"a": ${a}}`, "json")).toEqual({ a });
    },
  );

  it.each(["0400", "0x1F", "+4930123", "1_000", "1:30"])("keep the spelling of %s in YAML", (a) => {
    expect(storedOf(`a: ${a}`, "yaml")).toEqual({ a });
    expect(storedOf(`%YAML 1.1\n---\na: ${a}`, "yaml")).toEqual({ a });
  });

  it.each([
    ["1.0", "1"],
    ["2.50", "2.5"],
    ["1e3", "1000"],
    ["0.0000001", "1e-7"],
    ["-0.0", "-0"],
    ["0.10000000000000001", "0.1"],
    ["12345678901234567890", "12345678901234567890"],
  ])("normalize %s to the number %s in every format", (literal, a) => {
    expect(storedOf(`a: ${literal}`, "yaml", NORMALIZED)).toEqual({ a });
    expect(storedOf(`{"a": ${literal}}`, "json", NORMALIZED)).toEqual({ a });
    expect(storedOf(`a = ${literal}`, "toml")).toEqual({ a });
  });

  it("follow YAML 1.2, unless the document declares 1.1", () => {
    const values = (text: string): string =>
      Object.values(storedOf(text, "yaml", NORMALIZED) ?? {}).join(" ");
    expect(values("[0x1F, 0o17, +5, .5, 0xFFFFFFFFFFFFFFFF]")).toBe(
      "31 15 5 0.5 18446744073709551615",
    );
    const older = "[0400, 1_000, 1:30, yes, 2024-01-01]";
    expect(values(`%YAML 1.2\n---\n${older}`)).toBe("400 1_000 1:30 yes 2024-01-01");
    expect(values(`%YAML 1.1\n---\n${older}`)).toBe("256 1000 90 true 2024-01-01");
  });

  it("are reported if they are not in their shortest form", () => {
    expect(read('a: "1.10"\nb: 1.10\nc: 1.5\nd: 1.0\n', "yaml").reading.notes).toEqual([
      "line 2: the number and 1 more are stored as written, which dt kv export writes as a string; pass --normalize-numbers to store the shortest form",
    ]);
  });

  it("cannot be normalized if they are ambiguous or would lose their value", () => {
    expect(problemsOf("a: 1\nmode: 0400", "yaml", NORMALIZED)).toMatch(
      /^line 2: the number has a leading zero/u,
    );
    for (const literal of ["3.14159265358979323846", "1e400", "1e-400"]) {
      expect(problemsOf(`a: ${literal}`, "yaml", NORMALIZED)).toContain(
        "line 1: the number does not fit",
      );
      expect(problemsOf(`{"a": ${literal}}`, "json", NORMALIZED)).toContain(
        "a: the number does not fit",
      );
    }
  });

  it("keep their source text as keys", () => {
    expect(storedOf("007: a\n1.10: b\n404: c\n", "yaml")).toEqual({
      "007": "a",
      "1.10": "b",
      404: "c",
    });
  });

  it("are normalized if they are keywords", () => {
    expect(storedOf("[True, ~, NULL, .Inf, FALSE]", "yaml")).toEqual({
      "@0": "true",
      "@1": "null",
      "@2": "null",
      "@3": ".inf",
      "@4": "false",
    });
  });
});

describe("an input file", () => {
  const YAML = "host: größe\nlines: |\n  a\n  b\n";
  const STORED = { host: "größe", lines: "a\nb\n" };
  const swapped = (text: string): Buffer => Buffer.from(text, "utf16le").swap16();

  it.each([
    ["a byte order mark", Buffer.from(`\uFEFF${YAML}`)],
    ["UTF-16, as Windows saves it", Buffer.from(`\uFEFF${YAML}`, "utf16le")],
    ["UTF-16 in the other order", swapped(`\uFEFF${YAML}`)],
    ["lines that end with CR LF", Buffer.from(YAML.replaceAll("\n", "\r\n"))],
  ])("is read with %s", (_name, bytes) => {
    expect(storedOf(bytes, "yaml")).toEqual(STORED);
  });

  it("is rejected in another encoding, with the line and a hint", () => {
    const { reading } = read(Buffer.from("a: 1\nb: größe\n", "latin1"), "yaml");
    expect(reading.problems.map(({ message }) => message)).toEqual([
      "line 2: not UTF-8: save the file as UTF-8",
    ]);
    const utf32 = read(Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]), "yaml");
    expect(utf32.reading.problems[0]?.message).toContain("UTF-32");
  });

  it.each([
    ["", "yaml"],
    ["# nothing yet\n", "yaml"],
    ["---\n", "yaml"],
    ["---\n# one\n---\n...\n", "yaml"],
    ["", "json"],
    ["// nothing\n", "json"],
    ["# nothing\n", "env"],
    ["! nothing\n", "properties"],
  ] as const)("stores nothing when it is empty: %j", (text, format) => {
    expect(storedOf(text, format)).toBeNull();
  });

  it.each([
    ["json", "a.json tsconfig.JSONC .env.json a.json.dist"],
    ["yaml", "a.yml env.yaml"],
    ["toml", "Cargo.toml app.toml.example"],
    ["properties", "x.properties app.properties.prod"],
    ["env", ".env .env.local .env-test prod.env app.env.local env env.production .envrc .flaskenv"],
    [null, "a environment a.ini json a.constructor"],
  ])("has the format %s if it is named %s", (format, names) => {
    expect(names.split(" ").filter((name) => formatOfFile(name) !== format)).toEqual([]);
  });

  it("is read from a directory unless it is a template, a backup or hidden", () => {
    const taken = "a.yaml a.toml db.properties .env .env.production prod.env".split(" ");
    const skipped =
      ".env.example a.yaml.bak a.yaml~ a.yaml.off .eslintrc.json env.d.ts .envrc json".split(" ");
    expect([...taken, ...skipped].filter(isSettingsFile)).toEqual(taken);
  });
});

describe("TOML", () => {
  it("is read with its tables, lists and dates", () => {
    const text =
      'id = "42"\nmode = 0o400\nday = 2024-02-29\nat = 2024-01-01T10:00:00+02:00\n[[db.hosts]]\n404 = "a"\n[none]\n';
    expect(storedOf(text, "toml")).toEqual({
      id: '"42"',
      mode: "256",
      day: "2024-02-29",
      at: "2024-01-01T10:00:00+02:00",
      "db/hosts/@0/404": "a",
      none: "/",
    });
  });

  it("is rejected with the cause", () => {
    expect(problemsOf("a = 1\na = 2\n", "toml")).toMatch(/^line 2, column 1: .*redefine[^\n]*$/u);
    expect(problemsOf("a = 2023-02-30\n", "toml")).toMatch(/date/u);
  });
});

describe("YAML", () => {
  it("merges several documents into one tree, and the last value wins", () => {
    const text = "a: {x: 1, y: 2}\nlist: [1, 2]\n---\n---\na: {y: 3}\nlist: [4]\n";
    const { stored, reading } = read(text, "yaml");
    expect(stored).toEqual({ "a/x": "1", "a/y": "3", "list/@0": "4" });
    expect(reading.notes).toEqual([
      "2 values are defined in several documents, and the last one wins: a/y ...",
    ]);
  });

  it("applies merge keys, unless they are quoted", () => {
    const text = "base: &b {x: 1, y: 2}\nprod: {<<: *b, y: 3}\n";
    const merged = { "base/x": "1", "base/y": "2", "prod/x": "1", "prod/y": "3" };
    expect(storedOf(text, "yaml")).toEqual(merged);
    expect(storedOf(`%YAML 1.1\n---\n${text}`, "yaml")).toEqual(merged);
    expect(storedOf(text.replace("<<", "!!merge <<"), "yaml")).toEqual(merged);
    expect(storedOf(text.replace("<<", '"<<"'), "yaml")).toMatchObject({ "prod/<</x": "1" });
    const several = "a: &a {x: 1}\nb: &b {x: 2, y: 2}\nc: {<<: [*a, *b]}\n";
    expect(storedOf(several, "yaml")).toMatchObject({ "c/x": "1", "c/y": "2" });
  });

  it.each(["A=1\n", "title = 'x'\nport = 1\n", "key,value\na,1\n"])(
    "rejects %j instead of storing one string",
    (text) => {
      expect(problemsOf(text, "yaml")).toContain("not a YAML map or list");
    },
  );

  it("supports binary values", () => {
    const { stored } = read("a: !!binary |\n  aGVs\n  bG8=\n", "yaml");
    expect(stored).toEqual({ a: "hello" });
    const { reading } = read("a: !!binary not-base64!\n", "yaml");
    expect(reading.problems[0]?.message).toBe("line 1: the value is not base64");
  });
});

describe("JSON", () => {
  it("allows comments and trailing commas", () => {
    const text =
      '{\n  // of the team\n  "a": [1, 2,], /* "b": 2, */\n  "url": "http://x", // y\n}\n';
    expect(storedOf(text, "json")).toEqual({ "a/@0": "1", "a/@1": "2", url: "http://x" });
  });

  it("reports the position of a syntax error", () => {
    const { reading } = read('{\n  // x\n  "a": 1\n  "b": 2\n}', "json");
    expect(reading.problems[0]?.message).toMatch(/^not JSON: .*line 4/u);
  });
});

describe(".properties", () => {
  const TEXT = [
    "# comment",
    "! another",
    "app.host=10.0.0.5",
    "app.port : 8080",
    String.raw`motd = two \ `.trimEnd(),
    "   lines",
    String.raw`path=C:\\data\tx\u00e9`,
    "empty=",
    "a\\ key  its value",
    "twice=1",
    "twice=2",
  ].join("\n");
  const STORED = {
    "app.host": "10.0.0.5",
    "app.port": "8080",
    motd: "two lines",
    path: "C:\\data\txé",
    empty: "",
    "a key": "its value",
    twice: "2",
  };

  it("is parsed as in Java", () => {
    expect(storedOf(TEXT, "properties")).toEqual(STORED);
    expect(storedOf(TEXT.replaceAll("\n", "\r\n"), "properties")).toEqual(STORED);
    const mixed = Buffer.concat([Buffer.from("a=größe\nb="), Buffer.from([0xf6])]);
    expect(read(mixed, "properties").reading.problems[0]?.message).toContain("line 2: not UTF-8");
  });

  it("is rejected for a malformed Unicode escape, as in Java", () => {
    expect(problemsOf("# C:\\users\na=C:\\\\users\nb=C:\\users\n", "properties")).toMatch(
      /^line 3: [^\n]*$/u,
    );
  });

  it("becomes a tree when a key separator is given", () => {
    const options = { keySeparator: "." };
    expect(storedOf("app.db.host=x\napp.port=1\n", "properties", options)).toEqual({
      "app/db/host": "x",
      "app/port": "1",
    });
    for (const text of ["a=1\na.b=2\n", "a.b=2\na=1\n"]) {
      const { reading } = read(text, "properties", options);
      expect(reading.problems[0]?.message).toContain("both a value and the parent");
    }
  });
});

describe(".env", () => {
  it("is parsed as in a shell, without variable expansion", () => {
    const text = [
      "# comment",
      "HOST=10.0.0.5",
      "export PORT=8080 # inline",
      "  SPACED = two words  ",
      "COLOR=#fff",
      "URL=http://x/#/home",
      "SINGLE='a # b\\n'",
      String.raw`DOUBLE="a\n\"b\" \$HOME \d"`,
      'KEY="-----BEGIN',
      "more",
      'END" # over lines',
      "EMPTY=",
      "HOME_DIR=$HOME/x",
      "HOST=10.0.0.6",
    ];
    const expected = {
      HOST: "10.0.0.6",
      PORT: "8080",
      SPACED: "two words",
      COLOR: "#fff",
      URL: "http://x/#/home",
      SINGLE: "a # b\\n",
      DOUBLE: 'a\n"b" $HOME \\d',
      KEY: "-----BEGIN\nmore\nEND",
      EMPTY: "",
      HOME_DIR: "$HOME/x",
    };
    expect(storedOf(text.join("\n"), "env")).toEqual(expected);
    expect(storedOf(`\uFEFF${text.join("\r\n")}`, "env")).toEqual(expected);
  });

  it("has a warning for each value that a shell would expand", () => {
    expect(read("A='$X'\nB=\"\\$X\"\nC=${X:-1}\n", "env").reading.notes).toEqual([
      "line 3: variables are not expanded, so C is stored as written",
    ]);
  });

  it("is rejected if a line cannot be parsed", () => {
    const { reading } = read('A=1\nno pair\n\nB="open\nC=1\n', "env");
    expect(reading.problems.map(({ message }) => message)).toEqual([
      "line 2: expected NAME=VALUE",
      'line 4: the value of B has no closing "',
    ]);
  });
});

it("resolves each YAML alias to the latest anchor, without searching the document", () => {
  const search = vi.spyOn(Alias.prototype, "resolve");
  onTestFinished(() => search.mockRestore());
  const stored = storedOf("a: &x 1\nb: *x\nc: &x { d: &x 2, e: *x }\nf: *x\n", "yaml");
  expect(stored).toMatchObject({ b: "1", "c/e": "2", f: "2" });
  expect(search).not.toHaveBeenCalled();
});
