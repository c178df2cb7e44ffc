import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { connectSettings } from "@dt/kv";
import { thisInstance } from "@dt/kv/internal";
import { freePorts } from "@dt/raft/testing/internal";
import { startCluster } from "@dt/server";
import { findProgram, needs, RUN_FACTOR } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import * as fc from "fast-check";
import { stringify as toToml } from "smol-toml";
import { afterAll, expect, it } from "vitest";
import { stringify as toYaml } from "yaml";
import * as z from "zod";
import { DT, dt, DtProcess, type Finished } from "./run-dt.kit.ts";

const cwd = scratchDirectory(afterAll);
const cluster = await startCluster({ directory: join(cwd, "data"), nodeCount: 1, http: true });
afterAll(() => cluster.close());
const env = { DT_ENDPOINTS: cluster.endpoints, XDG_STATE_HOME: join(cwd, "state") };

async function config(line: string, stdin = ""): Promise<Finished> {
  const result = await dt(["config", ...line.split(" ")], { cwd, env, stdin });
  expect(result.code === 0 ? null : result.stderr).toBeNull();
  return result;
}

async function http(path: string): Promise<string> {
  return (await fetch(`http://127.0.0.1:${cluster.nodes[0]?.httpPort}/v1/${path}`)).text();
}

async function node<T>(namespace: string[], schema: z.ZodType<T>, file?: string): Promise<T> {
  const options = { namespace, schema, file, timeoutMs: 60_000 };
  await using settings = await connectSettings(cluster.endpoints, options);
  return settings.current;
}

/** Values by property name. */
type Settings = Record<string, string | string[]>;

const word = fc.stringMatching(/^v[a-z]{3}$/u);
const words = fc.array(word, { minLength: 1, maxLength: 3 });
const SETTINGS = {
  name: word,
  hosts: words,
  "db.host": word,
  "db.replicas": words,
  "db.pool.min": word,
  "db.pool.max": word,
  "log.level": word,
};
const text = z.string().optional();
const texts = z.array(z.string()).optional();
const pool = z.strictObject({ min: text, max: text }).nullish();
const SCHEMA = z.object({
  name: text,
  hosts: texts,
  db: z.strictObject({ host: text, replicas: texts, pool }).nullish(),
  log: z.strictObject({ level: text }).nullish(),
});

const file = fc.record({
  format: fc.constantFrom("yaml", "dotted.yaml", "json", "toml", "properties", "properties"),
  settings: fc.record(SETTINGS, { requiredKeys: [] }).filter((all) => Object.keys(all).length > 0),
  /** The sections whose lines are commented out, if they have no setting. */
  blanks: fc.subarray(["db", "db.pool", "log"]),
});
type File = typeof file extends fc.Arbitrary<infer T> ? T : never;

function contentOf({ format, settings, blanks }: File): string {
  const nested: Record<string, unknown> = {};
  const empty = format === "yaml" ? blanks.map((name) => [name, null] as const) : [];
  for (const [name, value] of [...empty, ...Object.entries(settings)]) {
    const path = name.split(".");
    const last = path.pop() ?? "";
    path.reduce((map, step) => (map[step] ??= {}) as typeof map, nested)[last] = value;
  }
  const lines = Object.entries(flatten(settings)).map((pair) => `${pair.join("=")}\n`);
  return {
    yaml: toYaml(nested, { nullStr: "# commented: out" }),
    "dotted.yaml": toYaml(settings),
    json: JSON.stringify(nested),
    toml: format === "toml" ? toToml(nested) : "",
    properties: lines.join(""),
  }[format];
}

/** Returns the values by property name, without the blanks. */
function flatten(value: unknown, name = ""): Record<string, string> {
  if (typeof value !== "object" || value === null) {
    return typeof value === "string" && value !== "" ? { [name]: value } : {};
  }
  const start = name === "" ? "" : `${name}.`;
  const below = (key: string): string => (Array.isArray(value) ? `${name}[${key}]` : start + key);
  const entries = Object.entries(value).map(([key, child]) => flatten(child, below(key)));
  return Object.fromEntries(entries.flatMap((each) => Object.entries(each)));
}

/** As in Spring Boot, the first source with a property wins, and a list comes from one source. */
async function spring(path: string): Promise<Record<string, string>> {
  const { propertySources } = JSON.parse(await http(`spring/${path}`)) as {
    propertySources: { source: object }[];
  };
  const units = propertySources
    .toReversed()
    .flatMap(({ source }) => [
      ...Map.groupBy(Object.entries(source), ([name]) => name.replace(/\[.*/u, "")),
    ]);
  return flatten(Object.fromEntries([...new Map(units).values()].flat()));
}

async function exec(line: string): Promise<Record<string, string>> {
  const out = join(cwd, "variables");
  const command = ["--once", "--prefix", "APP_", "--", "sh", "-c", 'env > "$0"', out];
  const { stderr } = await dt(["config", "exec", ...line.split(" "), ...command], { cwd, env });
  expect(stderr).toBe("");
  // An item of a properties file also has a variable that ends with `_`.
  const found = readFileSync(out, "utf8").matchAll(/^APP_(\w*[^_])=(.+)$/gmu);
  return Object.fromEntries(found.map(([, name = "", value = ""]) => [name, value]));
}

it("gives the same settings to Node, exec, HTTP and Spring", async () => {
  let run = 0;
  const files = fc.array(file, { minLength: 1, maxLength: 3 });
  const property = fc.property(files, files, async (shared, own) => {
    const label = `run${run++}`;
    const [base, main] = [`${label}/application`, `${label}/web`];
    for (const [namespace, layers] of [
      [base, shared],
      [main, own],
    ] as const) {
      mkdirSync(join(cwd, namespace), { recursive: true });
      for (const [i, each] of layers.entries()) {
        writeFileSync(join(cwd, namespace, `${i}.${each.format}`), contentOf(each));
      }
      await config(`publish ${namespace} --from ${namespace}`);
    }
    const last = Object.assign({}, ...[...shared, ...own].map((each) => each.settings)) as Settings;
    const expected = flatten(last);
    const variables = Object.entries(expected).map(([name, value]) => [
      name.replace("]", "").replace(/\W/gu, "_").toUpperCase(),
      value,
    ]);
    const json = await http(`config/${main}?base=${base}`);
    expect({
      node: flatten(await node([base, main], SCHEMA)),
      exec: await exec(`${main} --base ${base}`),
      exported: (await config(`export ${main} --base ${base} --format json`)).stdout,
      http: flatten(JSON.parse(json)),
      spring: await spring(`web/default/${label}`),
    }).toEqual({
      node: expected,
      exec: Object.fromEntries(variables),
      exported: json,
      http: expected,
      spring: expected,
    });
  });
  await fc.assert(property, { numRuns: 15 * RUN_FACTOR });
});

it("gives a schema the spelling that it names, and no other", async () => {
  await config("publish flat --from - --format properties", "db.host=a\ndb.port=80");
  await config("publish nested --from -", "db: {host: b}");
  const nested = z.strictObject({ db: z.object({ host: z.string(), port: z.int().default(1) }) });
  const flat = z.object({ "db.host": z.string(), "db.port": z.int().default(1) });
  expect(await node(["flat"], z.object(nested.shape))).toEqual({ db: { host: "a", port: 80 } });
  expect(await node(["nested", "flat"], z.object(nested.shape))).toEqual({
    db: { host: "a", port: 80 },
  });
  expect(await node(["flat"], flat.strict())).toEqual({ "db.host": "a", "db.port": 80 });
  expect(await node(["flat", "nested"], flat)).toEqual({ "db.host": "b", "db.port": 80 });
  expect(await node(["flat"], z.record(z.string(), z.string()))).toEqual({
    "db.host": "a",
    "db.port": "80",
  });
});

it("keeps the structure and the types of YAML, before or after a properties file", async () => {
  const files = {
    "flat.properties": "db.host=a\ndb.pool=1\nhosts[0]=a\nhosts[1]=b\ndebug=false\nport=2",
    "nested.yaml": "db: {host: b}\nhosts: [c]\ndebug: true\nport: 1",
  };
  Object.entries(files).forEach(([name, content]) => writeFileSync(join(cwd, name), content));
  await config("publish yaml-last --from flat.properties --from nested.yaml");
  await config("publish yaml-first --from nested.yaml --from flat.properties");
  expect(
    [await http("config/yaml-last"), await http("config/yaml-first")].map((body) =>
      JSON.parse(body),
    ),
  ).toEqual([
    { db: { host: "b" }, "db.pool": "1", hosts: ["c"], debug: true, port: 1 },
    { db: { host: "a" }, "db.pool": "1", hosts: ["a", "b"], debug: false, port: 2 },
  ]);
});

it("keeps a section under an empty one, but not under an explicit null", async () => {
  const files = { "full.yaml": "a: {x: 1}\nb: {x: 1}", "later.yaml": "a:\n#  x: 2\nb: null" };
  Object.entries(files).forEach(([name, content]) => writeFileSync(join(cwd, name), content));
  await config("publish both --from full.yaml --from later.yaml");
  await config("publish full --from full.yaml");
  await config("publish later --from later.yaml");
  for (const path of ["both", "later?base=full"]) {
    expect(JSON.parse(await http(`config/${path}`))).toEqual({ a: { x: 1 }, b: null });
  }
});

it("gives every reader the variable of an env file in place of the base's setting", async () => {
  await config("publish defaults --from -", "db: {host: a}");
  await config("publish env --from - --format env", "DB_HOST=b");
  const db = { host: "b" };
  expect(await node(["defaults", "env"], SCHEMA)).toEqual({ db });
  expect(JSON.parse(await http("config/env?base=defaults"))).toEqual({ db, DB_HOST: "b" });
  expect(await exec("env --base defaults")).toEqual({ DB_HOST: "b" });
});

it("keeps the order of two spellings in the cache", async () => {
  await config("publish edited --from - --format properties", "db.host=old");
  await config("draft edited db/host=new");
  await config("publish edited");
  const options = { namespace: "edited", schema: SCHEMA, file: join(cwd, "edited.cache") };
  expect(await node(["edited"], SCHEMA, options.file)).toEqual({ db: { host: "new" } });
  await config("delete edited --yes");
  await using cached = await connectSettings(cluster.endpoints, { ...options, onProblem() {} });
  expect([cached.source, cached.current]).toEqual(["file", { db: { host: "new" } }]);
});

it("sends Spring a float as a float, also from a source that has lost a property", async () => {
  const numbers = "a: 1.0\nb: 1.10\nc: 1e3\nd: 0x1E\ne: 2";
  await config(
    "publish floats --from -",
    `spring.profiles: prod\n${numbers}\nx: 1\n---\nx: 2\ny: 3.0`,
  );
  const body = await http("spring/floats/prod");
  expect(body).toContain('{"a":1.0,"b":1.1,"c":1000.0,"d":30,"e":2}');
  expect(body).toContain('{"x":2,"y":3.0}');
});

it("sends Spring the condition of each source that it gets for the default profile", async () => {
  const condition = "spring.config.activate.on-profile";
  await config("publish by-hand/!prod --from -", "a: x");
  await config("publish fallback --from -", `b: x\n---\n${condition}: default\na: x`);
  expect(await spring("by-hand/default")).toEqual({ a: "x", [condition]: "!prod" });
  expect(await spring("fallback/default")).toEqual({ a: "x", b: "x", [condition]: "default" });
});

it("finds the cache after a change of endpoints, but not that of another cluster", async () => {
  const staging = await startCluster({ directory: join(cwd, "staging"), nodeCount: 3 });
  await using stack = new AsyncDisposableStack();
  stack.defer(() => staging.close());
  const [a = "", b = "", c = ""] = staging.endpoints.split(",");
  await config(`publish web --from - --endpoints ${a}`, "host: staging");
  const run = async (endpoints: string[], timeout = "300"): Promise<string> => {
    const line = `config exec web --endpoints ${endpoints.join()} --timeout ${timeout} -- printenv HOST`;
    return (await new DtProcess(line.split(" "), { cwd, env }).finished()).stdout;
  };
  expect(await run([a, b, c], "60s")).toBe("staging\n");
  // This cluster responds, and has no such namespace.
  const mixed = [a, b, cluster.endpoints];
  await Promise.all(staging.nodes.map((each) => each.kill()));
  expect(await run(mixed, "60s")).toBe("");
  const [d = "", e = ""] = [a, b].map((each) => each.replace("127.0.0.1", "127.0.0.2"));
  expect(await run([c, d, e])).toBe("");
  expect(await run([d, c, a])).toBe("staging\n");
});

it("does not start on defaults with the cache of another cluster", async () => {
  const other = await startCluster({ directory: join(cwd, "other"), nodeCount: 1 });
  await using stack = new AsyncDisposableStack();
  stack.defer(() => other.close());
  await config(`publish moved --from - --endpoints ${other.endpoints}`, "host: production");
  const schema = z.object({ host: z.string().default("localhost") });
  const options = { namespace: "moved", schema, file: join(cwd, "moved.cache"), onProblem() {} };
  const start = async (endpoints: string): Promise<string> => {
    await using settings = await connectSettings(endpoints, { ...options, timeoutMs: 60_000 });
    return settings.current.host;
  };
  expect(await start(other.endpoints)).toBe("production");
  await expect(start(cluster.endpoints)).rejects.toThrow(
    /^DT_KV_SETTINGS_FILE: .*belongs to the cluster.*"moved"/u,
  );
  const line = `config exec moved --cache moved.cache --endpoints ${cluster.endpoints} -- true`;
  const { code, stderr } = await new DtProcess(line.split(" "), { cwd, env }).finished();
  expect(stderr).toContain("belongs to the cluster");
  expect(code).not.toBe(0);
  await config("publish moved --from -", "host: new");
  expect(await start(cluster.endpoints)).toBe("new");
});

it("starts from a given cache file during an outage only with one of its endpoints", async () => {
  const stopped = await startCluster({ directory: join(cwd, "stopped"), nodeCount: 1 });
  await using stack = new AsyncDisposableStack();
  stack.defer(() => stopped.close());
  await config(`publish given --from - --endpoints ${stopped.endpoints}`, "host: staging");
  const schema = z.object({ host: z.string() });
  const options = { namespace: "given", schema, file: join(cwd, "given.cache"), onProblem() {} };
  const start = async (endpoints: string, timeoutMs: number): Promise<string> => {
    await using settings = await connectSettings(endpoints, { ...options, timeoutMs });
    return settings.current.host;
  };
  await start(stopped.endpoints, 60_000);
  await stopped.nodes[0]?.kill();
  const other = `127.0.0.1:${(await freePorts(1))[0]}`;
  await expect(start(other, 100)).rejects.toThrow(`it was saved from ${stopped.endpoints}`);
  const line = `config exec given --cache given.cache --endpoints ${other} --timeout 100 -- true`;
  expect(await new DtProcess(line.split(" "), { cwd, env }).finished()).toMatchObject({
    code: 5,
    stderr: expect.stringContaining("may belong to another cluster"),
  });
  expect(await start(`${other},${stopped.endpoints}`, 100)).toBe("staging");
});

/** Runs a command under a seccomp filter like that of `RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX`. */
const RESTRICTED = `
import ctypes, errno, os, platform, socket, struct, sys
call = {"x86_64": 41, "aarch64": 198}[platform.machine()]
families = [socket.AF_INET, socket.AF_INET6, socket.AF_UNIX]
LOAD, IF_EQUAL, RETURN = 0x20, 0x15, 0x06
steps = [(LOAD, 0, 0, 0), (IF_EQUAL, 0, 5, call), (LOAD, 0, 0, 16)]
steps += [(IF_EQUAL, 3 - i, 0, family) for i, family in enumerate(families)]
steps += [(RETURN, 0, 0, 0x50000 | errno.EAFNOSUPPORT), (RETURN, 0, 0, 0x7FFF0000)]
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
prctl = ctypes.CDLL(None).prctl
assert prctl(38, 1, 0, 0, 0) == 0
assert prctl(22, 2, struct.pack("HP", len(steps), ctypes.addressof(code)), 0, 0) == 0
os.execv(sys.argv[1], sys.argv[1:])
`;

it(
  "reads settings under the address restrictions of the systemd unit",
  needs("Linux and python3", process.platform === "linux" && findProgram("python3") !== null),
  async () => {
    await config("publish sandboxed --from -", "name: a");
    const endpoints = cluster.endpoints.replace("127.0.0.1", "localhost");
    const run = async (...argv: string[]): Promise<string> => {
      const options = { cwd, env: { ...process.env, ...env, DT_ENDPOINTS: endpoints } };
      const all = ["-c", RESTRICTED, process.execPath, ...argv];
      return (await promisify(execFile)("python3", all, options)).stdout;
    };
    await expect(run("-e", "os.networkInterfaces()")).rejects.toThrow("uv_interface_addresses");
    expect(await run(DT, ..."config exec sandboxed -- printenv NAME".split(" "))).toBe("a\n");
    expect(await run(DT, ..."config export sandboxed --id a".split(" "))).toBe('name: "a"\n');
    const program = `
      import { connectSettings } from "${import.meta.resolve("@dt/kv")}";
      const schema = { "~standard": { version: 1, vendor: "test", validate: (value) => ({ value }) } };
      const options = { namespace: "sandboxed", schema, timeoutMs: 60_000 };
      await using settings = await connectSettings("${endpoints}", options);
      console.log(settings.current.name);`;
    expect(await run("--input-type=module", "-e", program)).toBe("a\n");
    const addresses = `
      import { thisInstance } from "${import.meta.resolve("@dt/kv/internal")}";
      console.log(JSON.stringify(thisInstance().addresses));`;
    expect(JSON.parse(await run("--input-type=module", "-e", addresses))).toEqual(
      expect.arrayContaining([...thisInstance().addresses]),
    );
  },
);
