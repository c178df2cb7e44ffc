import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { CliExit } from "../src/exit-code.ts";
import { QUICK, shareCluster } from "./cluster.kit.ts";
import { dt as run, DtProcess, type RunOptions } from "./run-dt.kit.ts";

const { cluster, directory } = await shareCluster(QUICK);
const env = { DT_ENDPOINTS: cluster.endpoints };

function dt(argv: readonly string[], options: RunOptions = {}) {
  return run(argv, { cwd: directory, ...options, env: { ...env, ...options.env } });
}

describe("watch", () => {
  it("prints changes until it is stopped", async () => {
    const put = await dt(["kv", "put", "seen/a", "1"]);
    const from = String(Number(put.stdout.split(" ")[1]));
    const watch = new DtProcess(["kv", "watch", "seen", "-r", "--from", from], { env });
    await dt(["kv", "put", "seen/b", "two\nlines"]);
    await dt(["kv", "del", "seen/a"]);
    await expect.poll(() => watch.stdout).toContain("(deleted)\n");
    watch.kill("SIGINT");
    const { code, stdout } = await watch.finished();
    expect(code).toBe(0);
    expect(stdout.replaceAll(/^\d+/gmu, "N")).toBe(
      "N  seen/\nN  seen/a  1\nN  seen/b  two\\nlines\nN  seen/a  (deleted)\n",
    );
  });

  it("prints one JSON line per write, starting with the current state", async () => {
    await dt(["kv", "put", "told/a", "1"]);
    const argv = ["kv", "watch", "told/a", "--initial", "--limit", "1", "-o", "json"];
    const { code, stdout } = await dt(argv);
    expect(code).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({
      kind: "state",
      events: [{ key: "told/a", kind: "value", value: "1" }],
    });
  });
});

describe("put, get and del", () => {
  it("include the responding member in the JSON header", async () => {
    const ask = async (argv: readonly string[]): Promise<unknown> =>
      JSON.parse((await dt(["kv", ...argv, "-o", "json"])).stdout);
    const header = { clusterId: expect.any(String), memberId: expect.any(Number) };
    const put = (await ask(["put", "who/a", "1"])) as { readonly revision: number };
    const expected = { header: { ...header, revision: put.revision, term: expect.any(Number) } };
    expect([put, await ask(["get", "who/a"])]).toMatchObject([expected, expected]);
  });

  it("store, print and delete a value", async () => {
    const put = await dt(["kv", "put", "basic/key", "value"]);
    expect(put.stdout).toMatch(/^revision \d+\n$/u);
    expect(await dt(["kv", "get", "basic/key"])).toMatchObject({ code: 0, stdout: "value" });
    expect((await dt(["kv", "del", "basic/key"])).code).toBe(CliExit.ok);
    const gone = await dt(["kv", "get", "basic/key"]);
    expect(gone.code).toBe(CliExit.notFound);
    expect(gone.stderr).toContain("DT_CLI_NOT_FOUND: nothing is stored at basic/key");
    expect((await dt(["kv", "del", "basic/key"])).code).toBe(CliExit.notFound);
  });

  it("read a value from stdin and from a file, byte for byte", async () => {
    await dt(["kv", "put", "input/stdin", "-"], { stdin: "two\nlines\n" });
    expect((await dt(["kv", "get", "input/stdin"])).stdout).toBe("two\nlines\n");
    const bytes = Buffer.from([0, 1, 0xff, 0x0a]);
    writeFileSync(join(directory, "bytes"), bytes);
    await dt(["kv", "put", "input/file", "--file", "bytes"]);
    const got = await dt(["kv", "get", "input/file", "-o", "json"]);
    expect(JSON.parse(got.stdout)).toMatchObject({ valueBase64: bytes.toString("base64") });
    const missing = await dt(["kv", "put", "input/none", "--file", "none"]);
    expect(missing.code).toBe(CliExit.usage);
    expect(missing.stderr).toContain("DT_CLI_FILE");
  });

  it("describe a value as JSON and as a table", async () => {
    await dt(["kv", "put", "format/key", "tab\there"]);
    const json = JSON.parse(
      (await dt(["kv", "get", "/format/key", "-o", "json"])).stdout,
    ) as object;
    expect(json).toMatchObject({ kind: "value", value: "tab\there", version: 1 });
    const table = (await dt(["kv", "get", "format/key", "-o", "table"])).stdout;
    expect(table).toContain(String.raw`tab\there`);
    expect(table.split("\n")[0]).toMatch(/^KEY\s+VALUE\s+REVISION\s+VERSION\s+UPDATED$/u);
  });

  it("report a rejection with its code, the leader and a hint", async () => {
    await dt(["kv", "put", "rejected/dir/key", "x"]);
    const put = await dt(["kv", "put", "rejected/dir", "x"]);
    expect(put.code).toBe(CliExit.failed);
    const leader = await cluster.leader();
    const lines = put.stderr.split("\n");
    expect(lines[0]).toMatch(/^dt: DT_KV_IS_DIRECTORY: /u);
    expect(lines[1]).toContain(`leader: node ${leader?.nodeId} at 127.0.0.1:${leader?.port};`);
    expect(lines[2]).toContain("dt kv list");
    const get = await dt(["kv", "get", "rejected/dir"]);
    expect(get.stderr).toContain("DT_CLI_IS_DIRECTORY");
    const full = await dt(["kv", "del", "rejected/dir"]);
    expect(full.stderr).toContain("dt kv del --recursive KEY");
    expect((await dt(["kv", "del", "-r", "rejected/dir"])).code).toBe(CliExit.ok);
    const slashes = await dt(["kv", "put", "a//b", "x"]);
    expect(slashes.stderr).toContain("DT_KV_KEY_EMPTY_SEGMENT");
  });
});

describe("list", () => {
  it("prints a directory, its whole subtree, or only keys", async () => {
    for (const key of ["b", "a/x", "a/y", "c"]) {
      await dt(["kv", "put", `listed/${key}`, key]);
    }
    const children = await dt(["kv", "list", "listed", "-o", "raw"]);
    expect(children.stdout).toBe("listed/a/\nlisted/b\nlisted/c\n");
    const all = await dt(["kv", "list", "-r", "--keys-only", "listed"]);
    expect(all.stdout).toBe("listed/a/\nlisted/a/x\nlisted/a/y\nlisted/b\nlisted/c\n");
    const two = await dt(["kv", "list", "-r", "--limit", "2", "-o", "json", "listed"]);
    expect(JSON.parse(two.stdout)).toMatchObject([
      { key: "listed/a", kind: "directory" },
      { key: "listed/a/x", value: "a/x" },
    ]);
    const none = await dt(["kv", "list", "listed/none", "-o", "json"]);
    expect(none).toMatchObject({ code: CliExit.notFound, stdout: "[]\n" });
    expect(none.stderr).toContain("DT_CLI_NOT_FOUND: nothing is stored at listed/none");
    const value = await dt(["kv", "list", "listed/b"]);
    expect(value.stderr).toContain("DT_KV_NOT_DIRECTORY");
  });

  it("continues across all pages", async () => {
    const tree = Object.fromEntries(Array.from({ length: 2500 }, (_, i) => [`key-${i}`, i]));
    const imported = await dt(["kv", "import", "-", "--prefix", "pages", "--format", "json"], {
      stdin: JSON.stringify(tree),
    });
    expect(imported.stdout).toBe("2500 leaves stored\n");
    const { stdout } = await dt(["kv", "list", "pages", "-o", "raw"]);
    expect(stdout.trimEnd().split("\n")).toHaveLength(2500);
    const limited = await dt(["kv", "list", "pages", "-o", "raw", "--limit", "1700"]);
    expect(limited.stdout.trimEnd().split("\n")).toHaveLength(1700);
  });
});

describe("cas", () => {
  it("stores only if the expectation holds", async () => {
    const cas = (...argv: string[]) => dt(["kv", "cas", "swap/key", ...argv, "-o", "raw"]);
    const first = await cas("one", "--expect-absent");
    expect(first.code).toBe(CliExit.ok);
    expect((await cas("two", "--expect-absent")).code).toBe(CliExit.compareFailed);
    expect((await cas("two", "--expect-value", "one")).code).toBe(CliExit.ok);
    const stale = await cas("three", "--expect-revision", first.stdout.trim());
    expect(stale.code).toBe(CliExit.compareFailed);
    expect(stale.stderr).toContain("nothing was changed");
    expect((await dt(["kv", "get", "swap/key"])).stdout).toBe("two");
  });
});
