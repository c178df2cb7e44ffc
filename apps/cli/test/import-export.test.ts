import { chmodSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { MAX_VALUE_BYTES } from "@dt/kv/internal";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { CliExit } from "../src/exit-code.ts";
import { QUICK, shareCluster } from "./cluster.kit.ts";
import { dt as run, DtProcess, type RunOptions } from "./run-dt.kit.ts";

const FIXTURE = fileURLToPath(new URL("../../test/fixtures/shop.yaml", import.meta.url));

const { cluster, directory } = await shareCluster(QUICK);
const env = { DT_ENDPOINTS: cluster.endpoints };

/** A short YAML document whose aliases expand to a billion copies of a leaf. */
function manyCopies(leaf: string): string {
  const lines = [`a0: &a0 ${leaf}`];
  for (let i = 1; i <= 9; i++) {
    lines.push(`a${i}: &a${i} [${Array.from({ length: 10 }, () => `*a${i - 1}`).join(", ")}]`);
  }
  return `${lines.join("\n")}\n`;
}

function dt(argv: readonly string[], options: RunOptions = {}) {
  return run(argv, { cwd: directory, ...options, env: { ...env, ...options.env } });
}

describe("import and export", () => {
  it("round-trip a real file of more than 1,000 leaves through the executable", async () => {
    const options = { cwd: directory, env };
    const imported = await new DtProcess(
      ["kv", "import", FIXTURE, "--prefix", "shop", "--normalize-numbers"],
      options,
    ).finished();
    expect(imported).toEqual({
      code: 0,
      stdout: "1626 leaves stored\n",
      stderr: expect.stringMatching(/^[^\n]* stored in the shortest form;[^\n]*\n$/u),
    });
    const got = await new DtProcess(["kv", "get", "shop/http/errors/404"], options).finished();
    expect(got).toEqual({ code: 0, stdout: "Nothing here", stderr: "" });
    const argv = ["kv", "export", "out", "--prefix", "shop"];
    const exported = await new DtProcess(argv, options).finished();
    expect(exported.stderr).toBe("");
    const file = join(directory, "out", "tree.yaml");
    expect(exported.stdout).toBe(`1626 leaves written to ${file}\n`);
    const [output = "", input = ""] = [file, FIXTURE].map((name) => readFileSync(name, "utf8"));
    expect(parse(output)).toEqual(parse(input, { merge: true }));
    expect(parse(output, { mapAsMap: true })).toEqual(
      parse(input, { mapAsMap: true, merge: true }),
    );
  });

  it("show progress on a terminal, where a printed value ends with a newline", async () => {
    const options = { stdin: "a: 1\nb: 2\n", isTerminal: true };
    const imported = await dt(["kv", "import", "-", "--prefix", "seen"], options);
    expect(imported.stderr).toContain("import ");
    expect(imported.stderr).toContain("100% 2/2");
    const exported = await dt(["kv", "export", "-", "--prefix", "seen"], { isTerminal: true });
    expect(exported.stderr).toContain("100% 2/2");
    const got = await dt(["kv", "get", "seen/a"], { isTerminal: true });
    expect(got.stdout).toBe("1\n");
  });

  it("round-trip JSON from stdin to stdout", async () => {
    const input = { list: [1, "1", null, [], {}], "a/b": { "": true }, long: "x".repeat(5000) };
    await dt(["kv", "import", "-", "--prefix", "json", "--format", "json"], {
      stdin: JSON.stringify(input),
    });
    const { stdout } = await dt(["kv", "export", "-", "--prefix", "json", "--format", "json"]);
    expect(JSON.parse(stdout)).toEqual(input);
    expect((await dt(["kv", "get", "json/list/@1"])).stdout).toBe('"1"');
  });

  it("round-trip a document with a single value", async () => {
    await dt(["kv", "import", "-", "--prefix", "single"], { stdin: "just this\n" });
    expect((await dt(["kv", "get", "single"])).stdout).toBe("just this");
    const { stdout } = await dt(["kv", "export", "-", "--prefix", "single"]);
    expect(parse(stdout)).toBe("just this");
  });

  it("report every problem of a document and store none of it", async () => {
    const big = "x".repeat(MAX_VALUE_BYTES + 1);
    const stdin = JSON.stringify({ fine: 1, big, ["k".repeat(9000)]: 1, bad: "\ud800" });
    const argv = ["kv", "import", "-", "--prefix", "problems", "--format", "json"];
    const { code, stderr } = await dt(argv, { stdin });
    expect(code).toBe(CliExit.usage);
    expect(stderr).toContain(`problems/big: the value is larger than ${MAX_VALUE_BYTES} bytes`);
    expect(stderr).toContain("the key is longer than 8192 bytes");
    expect(stderr).toContain("problems/bad: the string is not valid Unicode");
    expect((await dt(["kv", "get", "problems/fine"])).code).toBe(CliExit.notFound);
  });

  it.each([
    ["yaml", "a: [1\nb: }", /line 2, column \d+/u],
    ["yaml", "a: !secret x\n", /Unresolved tag/u],
    ["yaml", "? {a: 1}\n: 2\n", /line 1: a map or a list cannot be a key/u],
    ["yaml", "a: 1\nb: 2\na: 3\n", /line 3: duplicate key a/u],
    ["yaml", "a: &a [*a]\n", /circular alias/u],
    ["yaml", "a: *nothing\n", /line 1: the alias is not defined/u],
    ["yaml", "? !!binary gA==\n: 2\n", /line 1: binary data cannot be a key/u],
    ["json", '{"a": }', /not JSON/u],
  ])("reject %s that is not a tree: %j", async (format, stdin, message) => {
    const argv = ["kv", "import", "-", "--prefix", "broken", "--format", format];
    const { code, stderr } = await dt(argv, { stdin });
    expect(code).toBe(CliExit.usage);
    expect(stderr).toMatch(message);
  });

  it.each([
    ["values", "x", /the document has more than 1000000 leaves/u],
    ["an unstorable value", String.raw`"\ud800"`, /the document has more than 1000000 leaves/u],
    ["an invalid key", "{[]: 1}", /a map or a list cannot be a key/u],
  ])("reject aliases that expand to a billion copies of %s", async (_name, leaf, message) => {
    const argv = ["kv", "import", "-", "--prefix", "copies"];
    const { code, stderr } = await dt(argv, { stdin: manyCopies(leaf) });
    expect(code).toBe(CliExit.usage);
    expect(stderr).toMatch(message);
  });

  it("report the rejected leaves and store the others", async () => {
    await dt(["kv", "put", "mixed/a", "a value where the document has a map"]);
    const stdin = "a: { b: 1 }\nc: 2\n";
    const { code, stderr } = await dt(["kv", "import", "-", "--prefix", "mixed"], { stdin });
    expect(code).toBe(CliExit.failed);
    expect(stderr).toContain("1 leaves are stored, 1 were rejected");
    expect(stderr).toContain("mixed/a/b: DT_KV_PARENT_IS_VALUE");
    expect((await dt(["kv", "get", "mixed/c"])).stdout).toBe("2");
  });

  it("create a private file, and preserve the permissions of an overwritten one", async () => {
    await dt(["kv", "put", "again/a", "1"]);
    const argv = ["kv", "export", "again", "--prefix", "again"];
    await dt(argv);
    const file = join(directory, "again", "tree.yaml");
    expect(statSync(file).mode & 0o777).toBe(0o600);
    chmodSync(file, 0o640);
    expect(await dt(argv)).toMatchObject({ code: CliExit.ok, stderr: "" });
    expect(statSync(file).mode & 0o777).toBe(0o640);
  });

  it("reject a tree that cannot be represented as a document", async () => {
    await dt(["kv", "put", "odd/list/@0", "item"]);
    await dt(["kv", "put", "odd/list/name", "key"]);
    const { code, stderr } = await dt(["kv", "export", "odd", "--prefix", "odd"]);
    expect(code).toBe(CliExit.usage);
    expect(stderr).toContain("odd/list: has both list items");
    const nothing = await dt(["kv", "export", "odd", "--prefix", "never/stored"]);
    expect(nothing.code).toBe(CliExit.notFound);
  });

  it("reject values that JSON cannot represent", async () => {
    await dt(["kv", "import", "-", "--prefix", "infinite"], { stdin: "a: [.inf]\n" });
    const argv = ["kv", "export", "-", "--prefix", "infinite"];
    expect((await dt([...argv, "--format", "json"])).stderr).toContain(
      "a[0]: JSON cannot represent .inf",
    );
    expect((await dt(argv)).stdout).toBe("a:\n  - .inf\n");
  });
});

describe("import", () => {
  function importText(stdin: string | Buffer, ...argv: readonly string[]) {
    return dt(["kv", "import", "-", ...argv], { stdin });
  }

  async function listed(prefix: string): Promise<string[]> {
    const { stdout } = await dt(["kv", "list", "-r", prefix, "-o", "json"]);
    const nodes = JSON.parse(stdout) as { key: string; value?: string }[];
    return nodes.map(({ key, value = "/" }) => `${key}=${value}`);
  }

  it.each(["yaml", "json"])("round-trips binary values through %s", async (format) => {
    const bytes = Buffer.from([0, 0xff, 0x80, 10]);
    await dt(["kv", "put", "binary/in/a", "-"], { stdin: bytes });
    await dt(["kv", "put", "binary/in/b", '"quoted"']);
    const argv = ["--prefix", "binary/in", "--format", format];
    const { stdout } = await dt(["kv", "export", "-", ...argv]);
    await importText(stdout, "--prefix", `binary/${format}`, "--format", format);
    const got = await dt(["kv", "get", `binary/${format}/a`, "-o", "json"]);
    expect(JSON.parse(got.stdout)).toMatchObject({ valueBase64: bytes.toString("base64") });
    expect((await dt(["kv", "get", `binary/${format}/b`])).stdout).toBe('"quoted"');
  });

  it("detects the format from the file name", async () => {
    writeFileSync(join(directory, ".env"), "export HOST='10.0.0.5'\nPORT=8080\n");
    writeFileSync(join(directory, "tsconfig.json"), '{ // ours\n "strict": true, }\n');
    writeFileSync(join(directory, "app.properties"), "db.host = x\\\n  y\n");
    for (const file of [".env", "tsconfig.json", "app.properties"]) {
      expect((await dt(["kv", "import", file, "--prefix", "named"])).code).toBe(CliExit.ok);
    }
    expect(await listed("named")).toEqual([
      "named/HOST=10.0.0.5",
      "named/PORT=8080",
      "named/db.host=xy",
      "named/strict=true",
    ]);
  });

  it("reads a directory exactly as publish does, and names the files that it skips", async () => {
    const files = {
      ".env": "TOKEN=t\n",
      ".env.example": "TOKEN=\n",
      "a.yaml": "base: &b {tls: true}\ndb: {<<: *b}\nadmins: [ann, bob]\n",
      "b.toml": 'admins = ["root"]\nrate = 2.50\n',
      "c.properties": "host=db1\n",
      "d.ini": "a=1\n",
    };
    mkdirSync(join(directory, "all"));
    Object.entries(files).forEach(([name, text]) =>
      writeFileSync(join(directory, "all", name), text),
    );
    const imported = await dt(["kv", "import", "all", "--dry-run", "--include-hidden"]);
    const published = await dt([
      "config",
      "publish",
      "all",
      "--from",
      "all",
      "--dry-run",
      "--include-hidden",
    ]);
    for (const { stdout, stderr } of [imported, published]) {
      expect(stdout.match(/(?<=^\+ ).*/gmu)?.toSorted()).toEqual([
        "TOKEN: t",
        "admins/@0: root",
        "base/tls: true",
        "db/tls: true",
        "host: db1",
        "rate: 2.5",
      ]);
      expect(stderr).toMatch(/^dt: skipped, .*: all\/\.env\.example, all\/d\.ini$/mu);
    }
  });

  it.each([
    ["d.conf", "pass --format json|toml"],
    ["sheet.csv", "spreadsheets are not supported"],
  ])("rejects %s with advice", async (name, advice) => {
    writeFileSync(join(directory, name), "a=1\nb=2\n");
    const { code, stderr } = await dt(["kv", "import", name, "--prefix", "unknown"]);
    expect([code, stderr]).toEqual([CliExit.usage, expect.stringContaining(advice)]);
  });

  it("replaces a list as a whole, and keeps the other keys", async () => {
    const lists =
      "a: [ann, bob, eve]\nb: [{x: 1, y: 2}, [1]]\nc: [1]\nd: []\ne: [1]\nf: [[1]]\ng: [1]\nh: {i: 1}";
    const next = "a: [root]\nb: [{x: 3}]\nc: []\nd: [1]\ne: none\nf: {x: 1}\nh: {j: 2}";
    await importText(lists, "--prefix", "lists");
    const plan = await importText(next, "--prefix", "lists", "--dry-run");
    expect(plan).toMatchObject({ code: 0, stdout: expect.stringContaining("- lists/a/@2: eve\n") });
    expect(await importText(next, "--prefix", "lists")).toMatchObject({ code: 0, stderr: "" });
    const exported = async (): Promise<unknown> =>
      parse((await dt(["kv", "export", "-", "--prefix", "lists"])).stdout);
    const expected = { ...parse(next), g: [1], h: { i: 1, j: 2 } };
    expect(await exported()).toEqual(expected);
    const mixed = await importText("h: [1]\nz: 1", "--prefix", "lists");
    expect([mixed.code, mixed.stderr]).toEqual([CliExit.usage, expect.stringContaining("--prune")]);
    await importText("second", "--prefix", "lists/a/@1");
    expect(await exported()).toEqual({ ...expected, a: ["root", "second"] });
  });

  it("reports how much was stored when it is interrupted", async () => {
    const big = Object.fromEntries(
      Array.from({ length: 60_000 }, (_, i) => [`k${i}`, "x".repeat(900)]),
    );
    writeFileSync(join(directory, "big.json"), JSON.stringify(big));
    const argv = ["kv", "import", "big.json", "--prefix", "interrupted"];
    const running = new DtProcess(argv, { cwd: directory, env });
    const listing = ["kv", "list", "interrupted", "--limit", "1"];
    while ((await dt(listing)).code !== CliExit.ok) {
      // Wait until the first leaves are stored.
    }
    running.kill("SIGINT");
    const { code, stderr } = await running.finished();
    expect(code).toBe(CliExit.interrupted);
    const [, stored = ""] = /: (\d+) of 60000 leaves are stored.*: interrupted/u.exec(stderr) ?? [];
    const { stdout } = await dt(["kv", "list", "interrupted", "-o", "raw"]);
    expect(stdout.trimEnd().split("\n")).toHaveLength(Number(stored));
  });

  it("stores nothing for an empty document, and reports that", async () => {
    const { code, stdout } = await importText("# later\n", "--prefix", "empty");
    expect({ code, stdout }).toEqual({ code: 0, stdout: "- is empty: nothing was stored\n" });
    expect((await dt(["kv", "get", "empty"])).code).toBe(CliExit.notFound);
    const pruned = await importText("", "--prefix", "listed", "--prune", "--yes");
    expect(pruned.code).toBe(CliExit.usage);
    expect(pruned.stderr).toContain("dt kv del -r listed");
  });

  it("shows the planned changes with --dry-run and applies none", async () => {
    await importText("same: 1\nother: old\ngone: {a: 1}\n", "--prefix", "dry");
    const before = await listed("dry");
    const next = "same: 1\nother: new\nmore: {}\nlong: |\n  a\n  b\n";
    const plain = await importText(next, "--prefix", "dry", "--dry-run");
    expect(plain).toMatchObject({ code: 0, stderr: "" });
    expect(plain.stdout.split("\n")).toEqual([
      "- dry/other: old",
      "+ dry/other: new",
      "+ dry/more/",
      String.raw`+ dry/long: a\nb\n`,
      "2 to add, 1 to change, 1 unchanged; nothing was stored",
      "",
    ]);
    const pruned = await importText(next, "--prefix", "dry", "--dry-run", "--prune");
    expect(pruned.stdout).toContain("- dry/gone/a: 1\n2 to add, 1 to change, 1 to remove, 1 unch");
    expect(await listed("dry")).toEqual(before);
    const blocked = await importText("other: {x: 1}\n", "--prefix", "dry", "--dry-run");
    expect(blocked.code).toBe(CliExit.failed);
    expect(blocked.stderr).toContain("1 stored keys conflict with the document, such as dry/other");
  });

  it("prints its result as JSON, as does export", async () => {
    const json = (text: string): unknown => JSON.parse(text);
    const argv = ["--prefix", "told", "-o", "json"];
    const first = await importText("a: 1\nb: {}\nc: 3\n", ...argv);
    expect(json(first.stdout)).toEqual({ stored: 3, removed: 0 });
    const plan = await importText("a: 2\nb: {}\nd: {}\n", ...argv, "--dry-run", "--prune");
    const value = (text: string): object => ({ kind: "value", value: text });
    expect(json(plan.stdout)).toEqual({
      changes: [
        { key: "told/a", before: value("1"), after: value("2") },
        { key: "told/d", before: null, after: { kind: "directory" } },
        { key: "told/c", before: value("3"), after: null },
      ],
      unchanged: 1,
    });
    const exported = await dt(["kv", "export", "-", ...argv]);
    expect(json(exported.stdout)).toEqual({ a: 1, b: {}, c: 3 });
    const written = await dt(["kv", "export", "told", ...argv]);
    const file = join(directory, "told", "tree.json");
    expect(json(written.stdout)).toEqual({ file, leaves: 3 });
    expect(readFileSync(file, "utf8")).toBe(exported.stdout);
    const nothing = await importText("", ...argv);
    expect(json(nothing.stdout)).toEqual({ stored: 0, removed: 0 });
  });

  it("removes absent and conflicting keys with --prune", async () => {
    await importText("a: 1\nb: {c: 1, d: 2}\ne: {f: {g: 1}}\nh: {}\n", "--prefix", "prune");
    const { stdout } = await importText(
      "a: {x: 1}\nb: {c: 3}\ne: 5\n",
      "--prefix",
      "prune",
      "--prune",
    );
    expect(stdout).toBe("3 leaves stored, 4 keys removed\n");
    expect(await listed("prune")).toEqual([
      "prune/a=/",
      "prune/a/x=1",
      "prune/b=/",
      "prune/b/c=3",
      "prune/e=5",
    ]);
  });

  it("requires --yes to remove many keys", async () => {
    const many = Object.fromEntries(Array.from({ length: 11 }, (_, i) => [`k${i}`, i]));
    await importText(JSON.stringify(many), "--prefix", "many");
    const argv = ["--prefix", "many", "--prune"];
    const rejected = await importText("a: 1\n", ...argv);
    expect(rejected.code).toBe(CliExit.usage);
    expect(rejected.stderr).toContain("11 keys of many are not in the file; nothing was changed");
    expect(await listed("many")).toHaveLength(11);
    const done = await importText("a: 1\n", ...argv, "--yes");
    expect(done.stdout).toBe("1 leaves stored, 11 keys removed\n");
    expect(await listed("many")).toEqual(["many/a=1"]);
  });
});

describe("a prefix with two slashes", () => {
  it.each([
    ["import", "-"],
    ["export", "-"],
  ])("is rejected like any key with an empty segment: %s", async (command, file) => {
    await dt(["kv", "put", "slashes/host", "here"]);
    const argv = ["kv", command, file, "--prefix", "//slashes"];
    const { code, stdout, stderr } = await dt(argv, { stdin: "host: there\n" });
    expect([code, stdout]).toEqual([CliExit.failed, ""]);
    expect(stderr).toContain("DT_KV_KEY_EMPTY_SEGMENT");
    expect((await dt(["kv", "get", "slashes/host"])).stdout).toBe("here");
  });
});
