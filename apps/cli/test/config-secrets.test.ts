import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect, Releases } from "@dt/kv";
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
  "promote pay/prod far/away/copy --dry-run",
])("dt config %s masks other spellings, and the keys of related namespaces", async (line) => {
  const { stdout, stderr } = await config(line);
  expect(stdout).toContain("******");
  expect(stdout + stderr).not.toContain("hunter");
  expect((await config(`${line} --reveal`)).stdout).toContain("hunter");
});

it("stores only the marks of the namespace and its parent", async () => {
  expect((await config("secret pay/prod")).stdout).toBe("api/secret-key\n");
  expect((await config("secret staging/pay")).stdout).toBe("");
});

it.for(["get pay/prod api.secretKey", "get pay/prod -o json", "export pay/prod"])(
  "dt config %s gives a script its values, and hides them on a terminal",
  async (line) => {
    const piped = await config(line);
    expect(piped.stdout).toContain("hunter4");
    expect(piped.stderr).toContain("secrets are not masked for a program: api.secretKey");
    const { stdout, stderr } = await config(line, true);
    expect(stdout + stderr).toMatch(/--reveal|isMasked/u);
    expect(stdout + stderr).not.toContain("hunter");
  },
);

it("gives a script a value that only the parent namespace marks, as 0.3.0 did", async () => {
  await config("secret shop token");
  await config("draft shop/web token=hunter8");
  expect((await config("publish shop/web --yes")).stdout).not.toContain("hunter");
  expect(await config("export shop/web --format env")).toMatchObject({
    code: 0,
    stdout: "TOKEN=hunter8\n",
    stderr: expect.stringContaining("not masked for a program: token"),
  });
  expect((await config("export shop/web", true)).code).toBe(2);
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

it("masks an inherited secret after promotions, and withholds it from a script only once it is marked", async () => {
  await config("secret lab queue");
  await config("draft lab/web queue/name=hunter9");
  await config("publish lab/web");
  await config("promote lab/web qa/web");
  await config("promote qa/web live/web");
  await config("secret live/web other");
  expect((await config("get live/web")).stdout).toBe("queue/name: ******\n");
  expect((await config("export live/web --format env")).stdout).toBe("QUEUE_NAME=hunter9\n");
  await config("promote qa/web test/web");
  await config("secret test queue");
  expect((await config("export test/web")).code).toBe(2);
  await config("secret qa/web queue");
  expect((await config("export qa/web")).code).toBe(2);
  await config("draft qa/web port=1");
  await config("publish qa/web");
  await config("promote qa/web live/web");
  expect((await config("export live/web")).code).toBe(2);
});

it("withholds an inherited secret once the console or a program has marked it", async () => {
  await config("secret origin a b");
  await config("draft origin/web a=hunter1 b=hunter2");
  await config("publish origin/web");
  await config("promote origin/web copy");
  const leaked = async () => (await config("get copy -o json")).stdout.match(/hunter\d/gu);
  const body = JSON.stringify({ action: "edit", edits: [], secrets: ["a"] });
  expect((await fetch(`${origin}/console/config/copy`, { method: "POST", body })).status).toBe(200);
  await using kv = await connect(cluster.endpoints, { timeoutMs: 60_000 });
  const releases = new Releases(kv, "copy");
  await releases.setPolicy(await releases.state(), { schema: null });
  expect(await leaked()).toEqual(["hunter2"]);
  const seen = await releases.state();
  await releases.setPolicy(seen, { ...seen.policy, secrets: ["a", "b"] });
  expect(await leaked()).toBeNull();
});
