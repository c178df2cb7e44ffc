import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "@dt/kv";
import { startCluster } from "@dt/server";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, expect, it } from "vitest";
import { dt, type Finished } from "./run-dt.kit.ts";

const cwd = scratchDirectory(afterAll);
const cluster = await startCluster({ directory: join(cwd, "data"), nodeCount: 1, http: true });
afterAll(() => cluster.close());
const origin = `http://127.0.0.1:${cluster.nodes[0]?.httpPort}`;

function config(line: string, isTerminal = false): Promise<Finished> {
  const env = { DT_ENDPOINTS: cluster.endpoints };
  return dt(["config", ...line.split(" ")], { cwd, env, isTerminal });
}

function kvCommand(line: string): Promise<Finished> {
  return dt(["kv", ...line.split(" ")], { cwd, env: { DT_ENDPOINTS: cluster.endpoints } });
}

const RELEASE = "config/pay/releases/0000000001";

const FILES = {
  "application.yml": "db: {password: hunter1}",
  "pay.yml": "api: {secret-key: hunter2}\ndb.password: hunter3\nport: 80",
  "pay-prod.properties": "api.secretKey=hunter4\ndb.password=hunter5",
  "pay-dev.yml": "API_SECRETKEY: hunter6",
};

beforeAll(async () => {
  mkdirSync(join(cwd, "repo"));
  Object.entries(FILES).forEach(([name, text]) => writeFileSync(join(cwd, "repo", name), text));
  await config("secret application db/password");
  await config("secret pay api/secret-key");
  expect((await config("import repo --yes")).stdout).not.toContain("hunter");
  await config("import repo --prefix staging --yes");
  await config("draft pay/prod DB_PASSWORD=hunter7");
  const success = [{ op: "txn", success: [{ op: "get", key: RELEASE }] }];
  writeFileSync(join(cwd, "txn.json"), JSON.stringify({ success }));
  writeFileSync(join(cwd, "other.json"), '{"draft": "other"}');
});

it.for([
  "get pay",
  "get pay/prod",
  "get pay/dev",
  "get staging/pay/prod",
  "draft pay/prod",
  "diff pay/prod",
  "publish pay/prod --dry-run",
  "import repo --prefix next --dry-run",
  "promote pay/prod far/away/copy --copy-secret api --copy-secret db --dry-run",
])("dt config %s masks other spellings, and the keys of related namespaces", async (line) => {
  const { stdout, stderr } = await config(line, line.startsWith("get"));
  expect(stdout).toContain("******");
  expect(stdout + stderr).not.toContain("hunter");
  expect((await config(`${line} --reveal`)).stdout).toContain("hunter");
});

it("masks drafts and releases in the log", async () => {
  const dump = async (...flags: string[]): Promise<string> => {
    const { stdout } = await dt(["log", "dump", "data/node-1", ...flags], { cwd });
    return stdout.replace(/(?<="payloadBase64":")[^"]*/gu, (text) => atob(text));
  };
  expect(await dump()).toMatch(/ session .*\*{6}/u);
  expect(await dump()).not.toContain("pay/prod/draft");
  expect(await dump("-o", "json")).toContain('"isMasked":true');
  expect(await dump("-o", "json")).not.toContain("hunter");
  expect(await dump("-o", "json", "--reveal")).toMatch(/hunter2[^]*hunter7/u);
});

it("publishes no mask as the value of a secret", async () => {
  await config("secret own/masks pw users/@0/pw");
  await config("draft own/masks pw=real users/@0/pw=real filler=******");
  expect((await config("publish own/masks")).code).toBe(0);
  writeFileSync(join(cwd, "masked.yml"), 'pw: real\nusers: [{pw: "******users/@0/pw"}]');
  await config("draft own/masks pw=******");
  for (const line of ["publish own/masks", "publish own/masks --from masked.yml"]) {
    expect(await config(line)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("is a mask"),
    });
  }
});

it("withholds a value that only a base marks", async () => {
  await config("secret own/lower token");
  for (const name of ["own/lower", "own/upper"]) {
    await config(`draft ${name} token=${name}`);
    await config(`publish ${name}`);
  }
  expect(await config("export own/upper --base own/lower")).toMatchObject({ code: 2, stdout: "" });
});

it("prints no listing with masks to a pipe", async () => {
  expect(await config("get pay")).toMatchObject({ code: 2, stdout: "" });
});

it("exports the keys of releases and drafts with secrets only to a file, or with --reveal", async () => {
  const run = (line: string): Promise<Finished> => kvCommand(`export ${line}`);
  for (const prefix of ["/", "config/staging/pay/dev", "config/pay/prod/draft"]) {
    expect(await run(`- --prefix ${prefix}`)).toMatchObject({ code: 2, stdout: "" });
    expect((await run(`- --prefix ${prefix} --reveal`)).stdout).toContain("hunter");
  }
  expect((await run("exported")).code).toBe(0);
  await config("draft harmless port=80");
  expect((await run("- --prefix config/harmless")).stdout).toContain("port");
});

it.for([
  `get ${RELEASE}`,
  `get ${RELEASE} --stale -o json`,
  "list config -r -o json",
  "tree config/pay -o json",
  `history ${RELEASE} -o json`,
  `watch ${RELEASE} --initial --limit 1 -o raw`,
  "diff 1 config/pay -o json",
  "rollback 1 config/pay --dry-run -o json",
  "import other.json --prefix config/pay/prod --dry-run -o json",
  "txn txn.json",
])("dt kv %s prints a secret only with --reveal", async (line) => {
  const refused = await kvCommand(line);
  expect(refused).toMatchObject({ code: 2, stdout: "" });
  expect(refused.stderr).toContain("--reveal");
  expect((await kvCommand(`${line} --reveal`)).stdout).toContain("hunter");
});

it.for(["list config -r --keys-only", "list config/pay", "tree config --depth 2"])(
  "dt kv %s needs no --reveal, because it prints no record",
  async (line) => expect((await kvCommand(line)).code).toBe(0),
);

it("withholds the past values of a namespace whose marks were deleted with it", async () => {
  await config("secret gone token");
  await config("draft gone token=hunter9");
  await config("publish gone");
  const success = [{ op: "delete", key: "config/gone", recursive: true, previous: true }];
  writeFileSync(join(cwd, "delete.json"), JSON.stringify({ success }));
  const deleted = await kvCommand("txn delete.json");
  expect(deleted).toMatchObject({ code: 2, stdout: "" });
  const [, revision] = /ran its success branch at revision (\d+)/u.exec(deleted.stderr) ?? [];
  const watch = `watch config/gone -r --from ${revision} --previous --limit 1`;
  expect((await kvCommand(watch)).code).toBe(0);
  for (const line of [`${watch} -o json`, "history config/gone -r -o json"]) {
    expect(await kvCommand(line)).toMatchObject({ code: 2, stdout: "" });
    expect((await kvCommand(`${line} --reveal`)).stdout).toContain("hunter9");
  }
});

it("stores only the marks of the namespace and its parent", async () => {
  expect((await config("secret pay/prod")).stdout).toBe("api/secret-key\n");
  expect((await config("secret staging/pay")).stdout).toBe("");
});

it.for(["get pay/prod api.secretKey", "get pay/prod -o json", "export pay/prod"])(
  "dt config %s fails without --reveal, so a program gets neither a secret nor its mask",
  async (line) => {
    for (const isTerminal of [false, true]) {
      const { code, stdout, stderr } = await config(line, isTerminal);
      expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
      expect(stderr).toContain("--reveal");
      expect(stderr).not.toContain("hunter");
    }
    expect((await config(`${line} --reveal`)).stdout).toContain("hunter4");
  },
);

it("prints a part of a release that has no secrets", async () => {
  expect((await config("get pay port")).stdout).toBe("80");
  expect((await config("get pay port -o json")).code).toBe(0);
});

it("withholds a value that only the parent namespace marks", async () => {
  await config("secret shop token");
  await config("draft shop/web token=hunter8");
  expect((await config("publish shop/web --yes")).stdout).not.toContain("hunter");
  expect(await config("export shop/web --format env")).toMatchObject({ code: 2, stdout: "" });
});

it("serves applications the real values", async () => {
  const response = await fetch(`${origin}/v1/spring/pay/prod`);
  expect(await response.text()).toContain('"api.secretKey":"hunter4","db.password":"hunter5"');
});

it("reads a namespace although the related ones are not namespaces", async () => {
  const env = { DT_ENDPOINTS: cluster.endpoints };
  await dt(["kv", "put", "config/odd/application", "text"], { cwd, env });
  expect((await config("draft odd/web port=1")).stdout).toBe("+ port: 1\n");
});

it("withholds a secret after promotions", async () => {
  await config("secret lab queue");
  await config("draft lab/web queue/name=hunter9");
  await config("publish lab/web");
  await config("promote lab/web qa/web --copy-secret queue");
  await config("promote qa/web live/web --copy-secret queue");
  expect((await config("get live/web", true)).stdout).toBe("queue/name: ******\n");
  expect(await config("export live/web")).toMatchObject({ code: 2, stdout: "" });
});

it("withholds a secret that 0.6.0 has stored as inherited", async () => {
  await config("draft copy a=hunter1");
  await config("publish copy");
  await using kv = await connect(cluster.endpoints, { timeoutMs: 60_000 });
  const policy = { format: 1, secrets: ["a"], inherited: ["a"], schema: null };
  await kv.put("config/copy/releases/policy", JSON.stringify(policy));
  expect((await config("get copy", true)).stdout).toBe("a: ******\n");
  expect(await config("get copy a")).toMatchObject({ code: 2, stdout: "" });
});
