import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { connectSettings, type SettingsSchema } from "@dt/kv";
import { startCluster, type Cluster } from "@dt/server";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { dt, type Finished } from "./run-dt.kit.ts";

const directory = scratchDirectory(afterAll);
let cluster: Cluster;

beforeAll(async () => {
  cluster = await startCluster({ directory: join(directory, "data"), nodeCount: 3 });
});

afterAll(() => cluster?.close());

function config(...argv: string[]): Promise<Finished> {
  const env = { DT_ENDPOINTS: cluster.endpoints };
  return dt(["config", ...argv], { cwd: directory, env, stdin: "from the input" });
}

async function out(...argv: string[]): Promise<string> {
  const { code, stderr, stdout } = await config(...argv);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  return stdout;
}

/** Starts an application instance in the given zone. */
async function startApplication(
  zone: string,
  namespace = "web",
): Promise<{ readonly port: () => unknown }> {
  const validate = (value: unknown) => {
    const settings = value as { readonly port?: unknown };
    return typeof settings.port === "string"
      ? { issues: [{ path: ["port"], message: `${settings.port} is not a number` }] }
      : { value: settings };
  };
  const schema: SettingsSchema<{ readonly port?: unknown }> = {
    "~standard": { version: 1, vendor: "test", validate },
  };
  const settings = await connectSettings(cluster.endpoints, {
    schema,
    namespace,
    instance: { id: `web-${zone}`, addresses: ["10.0.0.7"], labels: { zone } },
    timeoutMs: 60_000,
    onProblem: () => undefined,
  });
  onTestFinished(() => settings.close());
  await expect.poll(() => out("who", namespace)).toContain(`web-${zone}`);
  return { port: () => settings.current.port };
}

it("edits a setting, publishes it as a canary, promotes it and rolls it back", async () => {
  const [eu, us] = await Promise.all([startApplication("eu"), startApplication("us")]);
  const ports = (): unknown[] => [eu.port(), us.port()];

  expect(await out("draft", "web", "port=8080", "db/host=a=b")).toBe(
    "+ db/host: a=b\n+ port: 8080\n",
  );
  expect(ports()).toEqual([undefined, undefined]);
  expect(await out("publish", "web", "-m", "first")).toBe(
    "+ db/host: a=b\n+ port: 8080\npublished release 1 for all instances\n",
  );
  await expect.poll(() => ports()).toEqual([8080, 8080]);

  await out("draft", "web", "port=8081", "--delete", "db");
  const difference = "- db/host: a=b\n- port: 8080\n+ port: 8081\n";
  expect(await out("diff", "web")).toBe(difference);
  expect(await out("publish", "web", "--dry-run")).toBe(`${difference}nothing was published\n`);
  expect(await out("publish", "web", "--label", "zone=eu")).toBe(
    `${difference}published release 2 for zone=eu\n`,
  );
  await expect.poll(() => ports()).toEqual([8081, 8080]);
  await expect
    .poll(async () => {
      const lines = (await out("who", "web")).split("\n").slice(1, -1).toSorted();
      return lines;
    })
    .toMatchObject([
      expect.stringMatching(/^web-eu +10\.0\.0\.7 +zone=eu +2 /u),
      expect.stringMatching(/^web-us +10\.0\.0\.7 +zone=us +1 /u),
    ]);

  expect(await out("canary", "web")).toBe("2 for zone=eu, 1 for all others\n");
  expect(await out("canary", "web", "--all", "-m", "works")).toBe("release 2 for all\n");
  await expect.poll(() => ports()).toEqual([8081, 8081]);
  expect(await out("rollback", "web", "-m", "it does not", "--author", "ann")).toBe(
    "release 1 for all\n",
  );
  await expect.poll(() => ports()).toEqual([8080, 8080]);

  expect(await out("diff", "web", "1", "2")).toBe(difference);
  expect(await config("rollback", "web")).toMatchObject({ code: 2 });
  const history = JSON.parse(await out("history", "web", "-o", "json"));
  expect(history).toMatchObject([
    { kind: "rollback", release: 1, author: "ann", comment: "it does not" },
    { kind: "promote", release: 2, comment: "works" },
    { kind: "publish", release: 1, rules: [{ release: 2, labels: { zone: "eu" } }] },
    { kind: "publish", release: 1, comment: "first" },
  ]);
});

it("publishes the documents of a directory, once", async () => {
  const write = (name: string, text: string): void => {
    const file = join(directory, "settings", name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  };
  write("a.yaml", 'db: {host: one, port: 5432}\npassword: "42"\n');
  write("b/c.yml", "db: {host: two}\nlist: [x, '<script>']\n");
  write("README.md", "no: document");
  write(".hidden.yaml", "no: document");
  await out("draft", "shop", "more=1");

  const published = await config("publish", "shop", "--from", "settings", "--author", "ci");
  expect(published).toMatchObject({ code: 0 });
  expect(published.stderr).toContain("the last one wins: db/host (settings/b/c.yml)");
  expect(published.stdout).toBe(
    [
      "+ db/host: two",
      "+ db/port: 5432",
      "+ list/@0: x",
      "+ list/@1: <script>",
      '+ password: "42"',
      "published release 1 for all instances",
      "",
    ].join("\n"),
  );
  expect(await out("publish", "shop", "--from", "settings")).toMatch(
    /^nothing to publish: no changes since release 1, published by ci at /u,
  );
  // Other users' draft edits are kept for the next release.
  expect(await out("draft", "shop")).toBe("+ more: 1\n");

  write("b/c.yml", "db: [");
  const rejected = await config("publish", "shop", "--from", "settings");
  expect(rejected).toMatchObject({ code: 2, stdout: "" });
  expect(rejected.stderr).toContain("settings/b/c.yml: line 1");
});

it("shows every changed line of a long value", async () => {
  const text = (first: string, last: string): string => `${first}\n${"# same\n".repeat(20)}${last}`;
  const long = "x".repeat(200);
  await out("draft", "proxy", `conf=${text("workers 4", "auth on")}`, `url=a${long}a`);
  expect(await out("publish", "proxy")).toContain("+ conf:22: auth on\n");
  await out("draft", "proxy", `conf=${text("workers 8", "auth off")}`, `url=b${long}b`);
  expect((await out("publish", "proxy")).split("\n")).toEqual([
    "- conf:1: workers 4",
    "+ conf:1: workers 8",
    "- conf:22: auth on",
    "+ conf:22: auth off",
    `- url: a${long}a`,
    `+ url: b${long}b`,
    "published release 2 for all instances",
    "",
  ]);
});

it("shows what canary instances and the others get from a publish to all", async () => {
  writeFileSync(join(directory, "pay.yaml"), "payments: stable\n");
  await out("publish", "pay", "--from", "pay.yaml");
  await out("draft", "pay", "payments=new");
  const canary = await config("publish", "pay", "--label", "zone=test");
  expect(canary.stderr).toContain("warning: zone=test matches no running instance");
  expect(await out("publish", "pay", "--from", "pay.yaml", "--dry-run")).toBe(
    "instances with release 1 get no changes\n" +
      "instances with release 2 get:\n- payments: new\n+ payments: stable\nnothing was published\n",
  );
  await out("draft", "pay", "port=1");
  const { stdout, stderr } = await config("publish", "pay");
  expect(stdout).toBe(
    "instances with release 1 get:\n- payments: stable\n+ payments: new\n+ port: 1\n" +
      "instances with release 2 get:\n+ port: 1\npublished release 3 for all instances\n",
  );
  expect(stderr).toContain("warning: this spreads the changes of the canary release: payments");
});

it("widens a canary without dropping instances, and does not guess a release", async () => {
  await Promise.all(["eu", "us"].map((zone) => startApplication(zone, "wide")));
  const moves = async (...argv: string[]): Promise<string[]> =>
    (await config(...argv)).stderr.split("\n").filter((line) => line.startsWith("dt: "));
  await out("draft", "wide", "port=1");
  expect(await moves("publish", "wide")).toEqual([
    "dt: 2 instances move from no release to release 1: web-eu, web-us",
  ]);
  await out("draft", "wide", "port=2");
  await out("publish", "wide", "--label", "zone=eu");
  expect(await moves("canary", "wide", "--label", "zone=us")).toEqual([
    "dt: 1 instance moves from release 1 to release 2: web-us",
  ]);
  expect(await moves("canary", "wide", "--label", "zone=us", "--replace")).toEqual([
    "dt: 1 instance moves from release 2 to release 1: web-eu",
  ]);
  expect(await moves("rollback", "wide")).toEqual([
    "dt: 1 instance moves from release 2 to release 1: web-us",
  ]);
  for (const selector of [["--all"], ["--percent", "50"]]) {
    const { code, stderr } = await config("canary", "wide", ...selector);
    expect([code, stderr]).toEqual([
      2,
      expect.stringContaining("no canary release is in progress"),
    ]);
  }
  expect(await out("canary", "wide")).toBe("1 for all\n");
});

it("masks secret values in all output until they are revealed", async () => {
  await startApplication("eu", "vault");
  await out("draft", "vault", "db/password=hunter1", "db2=open");
  await out("publish", "vault");
  expect(await out("secret", "vault", "db", "port")).toBe("db\nport\n");
  const masked = "- db/password: ******\n+ db/password: ******\n+ port: ******\n";
  expect(await out("draft", "vault", "db/password=hunter2", "port=hunter3")).toBe(masked);
  for (const line of [
    "diff vault",
    "get vault --release draft",
    "publish vault --dry-run",
    "publish vault --wait",
    "who vault",
    "diff vault 1 2",
    "promote vault vault-copy --copy-secret db --copy-secret port",
    "get vault-copy",
    "rollback vault --dry-run",
    "canary vault 1 --percent 50 --dry-run",
  ]) {
    for (const format of ["table", "json"]) {
      const { stdout, stderr } = await config(...line.split(" "), "-o", format);
      expect(`${line}: ${stdout}${stderr}`).not.toContain("hunter");
      // A program would take a mask for the value.
      expect(stdout === "").toBe(line.startsWith("get"));
    }
  }
  expect(await out("get", "vault", "db2")).toBe("open");
  expect(await config("get", "vault", "db/password")).toMatchObject({ code: 2, stdout: "" });
  expect(await out("get", "vault", "db/password", "--reveal")).toBe("hunter2");
  expect(await out("diff", "vault", "1", "2", "--reveal")).toContain("- db/password: hunter1\n");
  expect(await out("secret", "vault", "db", "--remove")).toBe("port\n");
  expect(await out("get", "vault", "db")).toBe("db/password: hunter2\n");
});

it("rejects a release that violates the schema, in every command", async () => {
  for (const port of ["many", "1"]) {
    await out("draft", "typed", `port=${port}`);
    await out("publish", "typed");
  }
  writeFileSync(
    join(directory, "schema.json"),
    '{ "properties": { "port": { "type": "integer" } } }',
  );
  expect(await out("schema", "typed", "schema.json")).toBe("set the schema\n");
  expect(JSON.parse(await out("schema", "typed"))).toHaveProperty("properties.port");
  await out("draft", "typed", "port=some");
  for (const line of [
    "publish typed",
    "publish typed --dry-run",
    "publish typed --percent 1",
    "rollback typed",
    "canary typed 1 --percent 1",
    "promote typed typed --release 1",
  ]) {
    const { code, stderr } = await config(...line.split(" "));
    const message = expect.stringMatching(
      /DT_KV_RELEASE_INVALID: release \d: port: must be integer/u,
    );
    expect([line, code, stderr]).toEqual([line, 1, message]);
  }
  expect(await out("canary", "typed")).toBe("2 for all\n");
  await out("schema", "typed", "--remove");
  expect(await out("publish", "typed")).toContain("published release 3");
});

it("waits until the instances run a release, and fails with their reasons", async () => {
  const [eu, us] = await Promise.all([
    startApplication("eu", "slow"),
    startApplication("us", "slow"),
  ]);
  await out("draft", "slow", "port=1");
  expect((await config("publish", "slow", "--wait")).stderr).toContain(
    "2 instances run the release",
  );
  expect([eu.port(), us.port()]).toEqual([1, 1]);

  await out("draft", "slow", "port=many");
  for (const stdout of ["published release 2", "nothing to publish"]) {
    expect(await config("publish", "slow", "--wait", "--label", "zone=eu")).toMatchObject({
      code: 1,
      stdout: expect.stringContaining(stdout),
      stderr: expect.stringContaining(
        "web-eu rejected release 2: DT_KV_SETTINGS_INVALID: port: many is not a number",
      ),
    });
  }
  // The problem with release 2 must not count against release 3.
  await out("draft", "slow", "port=3");
  await out("publish", "slow", "--wait");
  expect([eu.port(), us.port()]).toEqual([3, 3]);

  await out("draft", "slow", "port=4");
  expect(await config("publish", "slow", "--wait", "--label", "zone=none")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("DT_CLI_ROLLOUT: no instance runs the release"),
  });
  const stuck = {
    format: 1,
    id: "stuck",
    addresses: [],
    labels: {},
    release: 1,
    problem: null,
    timeMs: 1,
  };
  await dt([
    "kv",
    "put",
    "config/slow/instances/stuck",
    JSON.stringify(stuck),
    "--endpoints",
    cluster.endpoints,
  ]);
  expect(await config("rollback", "slow", "--wait-timeout", "1ms")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("stuck still runs release 1"),
  });
});

it("promotes, lists and deletes namespaces", async () => {
  await out("draft", "env/test", "db/host=test", "pool=20");
  await out("publish", "env/test");
  await out("draft", "env/test", "pool=99");
  await out("publish", "env/test", "--percent", "5");
  await out("draft", "env", "db/host=prod", "old=1", "pool=10");
  await out("publish", "env");
  await out("draft", "env", "later=1");
  expect(await config("promote", "env/test", "env", "--keep", "bd")).toMatchObject({ code: 2 });
  expect(await out("promote", "env/test", "env", "--keep", "db")).toBe(
    "- old: 1\n- pool: 10\n+ pool: 20\npublished release 2 for all instances\n",
  );
  expect(await out("get", "env")).toBe("db/host: prod\npool: 20\n");
  expect(await out("history", "env")).toContain("promoted from env/test, release 1");
  expect((await out("list", "env")).split("\n").slice(1, -1)).toEqual([
    expect.stringMatching(/^env +2 for all +1 /u),
    expect.stringMatching(/^env\/test +2 for 5 %, 1 for all others +0 /u),
  ]);

  expect(await config("delete", "env")).toMatchObject({ code: 2 });
  expect(await out("delete", "env", "--yes")).toBe("deleted env\n");
  expect(JSON.parse(await out("list", "env", "-o", "json"))).toMatchObject([
    { namespace: "env/test" },
  ]);
  for (const line of ["get env", "get env/test none", "delete env --yes", "promote env env/test"]) {
    expect([line, (await config(...line.split(" "))).code]).toEqual([line, 3]);
  }
  expect((await config("who", "env")).stderr).toContain("warning: env has no release");
});

it("prints JSON", async () => {
  const json = async (...argv: string[]): Promise<unknown> =>
    JSON.parse(await out(...argv, "-o", "json"));
  await out("draft", "api", "port=1");
  const changes = [{ key: "port", before: null, after: { kind: "value", value: "1" } }];
  const audiences = [{ from: 0, to: 1, changes, instances: [] }];
  expect(await json("publish", "api", "--dry-run")).toEqual({ release: null, changes, audiences });
  expect(await json("publish", "api")).toEqual({ release: 1, changes, audiences });
  expect(await json("publish", "api")).toEqual({ release: null, changes: [], audiences: [] });
  await out("draft", "api", "port=2");
  await out("publish", "api", "--percent", "5");
  const rules = [{ release: 2, percent: 5 }];
  expect(await json("canary", "api")).toEqual({ release: 1, rules });
  expect(await json("canary", "api", "--all")).toMatchObject({ release: 2, rules: [] });
  expect(await json("rollback", "api")).toMatchObject({ release: 1, rules: [] });
});

it("escapes control characters and shows each value on one line", async () => {
  await out("draft", "odd", "a=\u001B[31m<b>\r\nx", "--file", "b=-", "-o", "json");
  expect(await out("publish", "odd", "-m", "\u001B[2J")).toBe(
    String.raw`+ a: \u001b[31m<b>\r\nx` +
      "\n+ b: from the input\npublished release 1 for all instances\n",
  );
  expect(await out("history", "odd")).toContain(String.raw`\u001b[2J`);
  await out("draft", "odd", "--delete", "a");
  await out("draft", "odd", "--discard");
  expect(await out("diff", "odd")).toBe("");
});

it("rejects invalid commands and changes nothing", async () => {
  for (const line of [
    "draft none port",
    "draft none =1",
    "publish none --percent 0",
    "canary none --all",
    "canary none --all --percent 3",
    "publish none --from missing.yaml",
    "rollback none",
  ]) {
    const { code, stdout } = await config(...line.split(" "));
    expect({ line, code, stdout }).toEqual({ line, code: 2, stdout: "" });
  }
  expect(await config("rollback", "web", "99")).toMatchObject({ code: 1 });
  expect(await out("history", "none")).not.toContain("publish");
});
