// Defaults of commands that a flag changes.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { KvClient, openSettings, Releases, type SettingsSchema } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { startCluster, type Cluster } from "@dt/server";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { dt, type Finished } from "./run-dt.kit.ts";

const cwd = scratchDirectory(afterAll);
let cluster: Cluster;
let raft: RaftClient;
let kv: KvClient;

beforeAll(async () => {
  cluster = await startCluster({ directory: join(cwd, "data"), nodeCount: 1 });
  raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: 60_000 });
  kv = new KvClient(raft, { groupId: 1 });
});

afterAll(async () => {
  await raft?.close();
  await cluster?.close();
});

async function run(line: string, stdin = ""): Promise<Finished> {
  const env = { DT_ENDPOINTS: cluster.endpoints, DT_TIMEOUT: "60000" };
  const finished = await dt(line.split(" "), { cwd, env, stdin });
  expect(finished).toMatchObject({ code: 0, stderr: expect.any(String) as unknown });
  return finished;
}

async function json(line: string): Promise<unknown> {
  return JSON.parse((await run(line)).stdout);
}

function write(name: string, text: string): void {
  mkdirSync(dirname(join(cwd, name)), { recursive: true });
  writeFileSync(join(cwd, name), text);
}

describe("a hidden env file", () => {
  it("is skipped and named next to documents, unless a flag or its path asks for it", async () => {
    write("mixed/app.yaml", "port: 8080\n");
    write("mixed/local/.env.local", "TOKEN=private\n");
    const { stdout, stderr } = await run("config publish mixed --from mixed");
    expect(stderr).toContain("skipped hidden files: mixed/local/.env.local;");
    expect(stdout + stderr).not.toContain("private");
    await run("kv import mixed --prefix imported");
    expect(await json("kv export - --prefix imported -o json")).toEqual({ port: 8080 });
    expect((await run("config publish mixed --from mixed --include-hidden")).stdout).toContain(
      "+ TOKEN: private",
    );
    expect((await run("config publish own --from mixed/local/.env.local")).stdout).toContain(
      "+ TOKEN: private",
    );
  });

  it("is read from a directory that has only env files", async () => {
    write("env/.env", "A=a\n");
    write("env/app.env", "B=b\n");
    await run("config publish env --from env");
    expect(await json("config export env --format json")).toEqual({ A: "a", B: "b" });
  });
});

describe("a number that is not in its shortest form", () => {
  const FILE = 'version: 1.10\nmask: 0x1F\nquoted: "1.10"\n';
  const NUMBERS = { version: 1.1, mask: 31, quoted: "1.10" };
  const STRINGS = { version: "1.10", mask: "0x1F", quoted: "1.10" };

  /** Accepts an object whose fields have the types of `example`. A union reports its issues at the root. */
  function schemaOf(example: object, isUnion = false): SettingsSchema<unknown> {
    const validate = (value: unknown) => {
      const issues = Object.entries(example)
        .filter(([key, field]) => typeof (value as Record<string, unknown>)[key] !== typeof field)
        .map(([key]) => ({ message: "wrong type", path: isUnion ? [] : [key] }));
      return issues.length === 0 ? { value } : { issues };
    };
    return { "~standard": { version: 1, vendor: "test", validate } };
  }

  it("reaches an application in the type of its schema, also from the local copy", async () => {
    await run("config publish typed --from -", FILE);
    const options = { namespace: "typed", releases: true, file: join(cwd, "typed.cache") };
    for (const example of [STRINGS, NUMBERS]) {
      using settings = await openSettings(kv, {
        ...options,
        schema: schemaOf(example, true),
      });
      expect(settings.current).toEqual(example);
    }
    await using closed = new RaftClient({
      endpoints: [{ host: "127.0.0.1", port: (await freePorts(1))[0] ?? 0 }],
    });
    using cached = await openSettings(new KvClient(closed, { groupId: 1 }), {
      ...options,
      schema: schemaOf(NUMBERS, true),
      timeoutMs: 50,
      onProblem: () => {},
    });
    expect(cached.current).toEqual(NUMBERS);
  });

  it("is exported as a number after a draft and a promotion, unless the schema wants a string", async () => {
    await run("config publish stage --from -", FILE);
    await run("config draft stage other=x");
    await run("config publish stage");
    await run("config promote stage prod");
    expect((await run("config get prod version")).stdout).toContain("1.10");
    expect(await json("config export prod --format json")).toEqual({ ...NUMBERS, other: "x" });
    await run(
      "config schema prod -",
      '{"properties": {"version": {"type": "string"}, "mask": {"maximum": 31.0}}}',
    );
    expect(await json("config export prod --format json")).toMatchObject({
      version: "1.10",
      mask: 31,
    });
    expect((await run("config export prod --format env")).stdout).toContain("VERSION=1.10\n");
  });

  it("differs from the string with the same spelling", async () => {
    await run("config publish retyped --from -", "version: 1.10");
    expect((await run("config publish retyped --from -", "version: 1.10")).stdout).toContain(
      "nothing to publish",
    );
    expect((await run("config publish retyped --from -", 'version: "1.10"')).stdout).toContain(
      "- version: 1.10 (number)\n+ version: 1.10 (string)\n",
    );
  });

  it("is imported as written, or normalized with a flag", async () => {
    expect((await run("kv import - --prefix written", FILE)).stderr).toContain(
      "--normalize-numbers",
    );
    for (const example of [STRINGS, NUMBERS]) {
      using settings = await openSettings(kv, {
        namespace: "written",
        schema: schemaOf(example),
      });
      expect(settings.current).toEqual(example);
    }
    await run("kv import - --prefix normal --normalize-numbers", FILE);
    expect(await json("kv export - --prefix normal -o json")).toEqual(NUMBERS);
  });
});

it("canary adds to the selectors, and replaces them with a flag", async () => {
  const rings = async (): Promise<unknown> =>
    (await new Releases(kv, "rings").state()).current?.rules.map(({ labels }) => labels?.["ring"]);
  await run("config publish rings --from -", "pool: 1");
  await run("config publish rings --from - --label ring=a", "pool: 2");
  await run("config canary rings --label ring=b");
  expect(await rings()).toEqual(["b", "a"]);
  await run("config canary rings --label ring=c --replace");
  expect(await rings()).toEqual(["c"]);
});

it("export includes leased keys with a flag", async () => {
  await kv.put("services/a", "10.0.0.7", { lease: await kv.leases.grant(600_000) });
  expect(await run("kv export - --prefix services -o json")).toMatchObject({
    stdout: "{}\n",
    stderr: expect.stringContaining("skipped keys") as unknown,
  });
  expect(await json("kv export - --prefix services -o json --include-leased")).toEqual({
    a: "10.0.0.7",
  });
  expect(await json("kv export - --prefix services/a -o json --include-leased")).toBe("10.0.0.7");
});

it("produce --id stores nothing if the input has several messages", async () => {
  await run("mq topic create ids");
  const env = { DT_ENDPOINTS: cluster.endpoints };
  const { stderr } = await dt(["mq", "produce", "ids", "--id", "a"], { env, stdin: "a\nb\n" });
  expect(stderr).toContain("--id identifies one message");
  await run("mq produce ids --id a", "c\n\n");
  expect((await run("mq consume ids")).stdout).toBe("c\n");
});

it("produce skips empty lines, except with a flag", async () => {
  await run("mq topic create lines");
  await run("mq produce lines --no-skip-empty-lines", "a\n\n\nb\n");
  await run("mq produce lines", "\nc\n\n");
  await run("mq produce lines --format json", '\n{"value":"d"}\n\n');
  expect((await run("mq consume lines")).stdout).toBe("a\n\n\nb\nc\nd\n");
});
