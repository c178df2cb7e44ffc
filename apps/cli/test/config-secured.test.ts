import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect, connectSettings, Releases, type KvClient, type SettingsSchema } from "@dt/kv";
import { makeScramSecret, RpcError, scramCredentials, Status, tokenDigest } from "@dt/rpc";
import { startCluster, type Cluster } from "@dt/server";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { Authority } from "./certificates.kit.ts";
import { dt, DtProcess, type Finished } from "./run-dt.kit.ts";

const TOKEN = "a-token-that-is-long-enough-for-the-test";
const SCHEMA: SettingsSchema<unknown> = {
  "~standard": { version: 1, vendor: "test", validate: (value) => ({ value }) },
};

const authority = await Authority.create();
const tls = { ca: authority.cert };
const directory = scratchDirectory(afterAll);
let cluster: Cluster;

function file(name: string, text: string, encoding: BufferEncoding = "utf8"): string {
  const path = join(directory, name);
  writeFileSync(path, text, encoding);
  return path;
}

function finish(user: string, line: string): Promise<Finished> {
  const login =
    user === "ci"
      ? { DT_TOKEN_FILE: file("token", TOKEN) }
      : { DT_USER: user, DT_PASSWORD_FILE: file(`${user}.password`, user) };
  const env = { DT_ENDPOINTS: cluster.endpoints, DT_TLS_CA: "ca.crt", ...login };
  return dt(line.split(" "), { cwd: directory, env });
}

async function run(user: string, line: string): Promise<string> {
  const { code, stdout, stderr } = await finish(user, line);
  return code === 0 ? stdout : stderr;
}

beforeAll(async () => {
  const { cert, key } = await authority.issue("node");
  const users = ["node", "root", "ann"].map(
    async (name) => `${name} ${await makeScramSecret(name, { iterations: 4096 })}\n`,
  );
  cluster = await startCluster({
    directory: join(directory, "cluster"),
    nodeCount: 1,
    settings: {
      tls: {
        certFile: file("node.crt", cert),
        keyFile: file("node.key", key),
        caFile: file("ca.crt", authority.cert),
      },
      auth: {
        usersFile: file("users", (await Promise.all(users)).join("")),
        tokensFile: file("tokens", `ci ${tokenDigest(TOKEN)}\n`),
        // As Windows PowerShell writes it.
        self: { user: "node", passwordFile: file("node.password", "\uFEFFnode\r\n", "utf16le") },
        members: ["scram:node"],
        admins: ["scram:root"],
      },
    },
    connect: { tls, auth: scramCredentials("root", "root") },
  });
  for (const line of [
    "grant team write config/team",
    "grant editor read config/team/web",
    "grant editor write config/team/web/draft",
    "user token:ci --add team",
    "user scram:ann --add editor",
    "enable",
  ]) {
    await run("root", `auth ${line}`);
  }
});

afterAll(() => cluster?.close());

it("records the authenticated user, and lets only a publisher change the policy", async () => {
  await run("ann", "config draft team/web port=1 --author bob");
  expect(await run("ann", "kv get config/team/web/draft")).toContain('"author":"ann"');
  expect(await run("ann", "config secret team/web port")).toContain("DT_KV_DENIED");
  expect(await run("ci", "config secret team/web port")).toBe("port\n");
  expect(await run("ci", "config publish team/web --author bob")).toContain("published release 1");
  expect(await run("ann", "config history team/web")).toMatch(/ ci \(for bob\) +publish 1 /u);
  expect(await run("ci", "config list team")).toMatch(/^team\/web +1 for all .* ci$/mu);
  await run("ann", "config get team/web --reveal");
  expect(await run("ci", "config delete team/web --yes")).toBe("deleted team/web\n");

  const rows = async (flags: string) =>
    (await run("root", `audit ${flags}`))
      .split("\n")
      .slice(1, -1)
      .map((row) => row.split(/ +/u).slice(1, 5).join(" "));
  await expect
    .poll(() => rows("--target team/ --since 1h"))
    .toEqual([
      "token:ci delete team/web ok",
      "scram:ann reveal team/web ok",
      "token:ci publish team/web ok",
      "token:ci policy team/web ok",
    ]);
  expect(await rows("--by ci --action publish")).toEqual(["token:ci publish team/web ok"]);
  expect(await run("ann", "audit")).toContain("DT_RPC_DENIED");
});

it("opens settings with one call, and removes the instance when they are closed", async () => {
  await run("ci", "config draft team/api port=1");
  await run("ci", "config publish team/api");
  const options = { tls, schema: SCHEMA, namespace: "team/api", timeoutMs: 60_000 };
  const settings = await connectSettings(cluster.endpoints, {
    ...options,
    token: TOKEN,
    instance: { id: "api-1" },
  });
  onTestFinished(() => settings.close());
  expect([settings.current, settings.problem]).toEqual([{ port: 1 }, null]);
  await expect.poll(() => run("ci", "config who team/api"), { timeout: 60_000 }).toContain("api-1");
  await settings.close();
  await expect
    .poll(() => run("ci", "config who team/api"), { timeout: 20_000 })
    .not.toContain("api-1");

  await expect(connectSettings(cluster.endpoints, { ...options, user: "ann" })).rejects.toThrow(
    "DT_KV_OPTIONS: user, password: pass both or neither",
  );
});

it("masks for a login that cannot read the marks of application, and audits the secrets that a script gets", async () => {
  await run("root", "config secret application password");
  for (const change of ["hunter1", "hunter2"]) {
    await run("ci", `config draft team/pay password=${change}`);
    await run("ci", "config publish team/pay");
  }
  await run("ci", "config draft team/pay password=hunter3");
  const lines = ["get", "draft", "diff", "publish --dry-run", "rollback --dry-run"].map(
    (command) => `config ${command} team/pay`,
  );
  for (const line of lines) {
    const { stdout, stderr } = await finish("ci", line);
    expect(stdout + stderr).toContain(line.includes(" get ") ? "is secret" : "******");
    expect(stdout + stderr).not.toMatch(/hunter|lacks/u);
  }
  const audit = () => run("root", "audit --action reveal --target team/pay");
  expect(await audit()).not.toContain("team/pay");
  expect(await run("ci", "config export team/pay --reveal")).toContain("hunter2");
  await expect.poll(audit).toMatch(/token:ci +reveal/u);
  expect(await run("root", "config get team/pay password --reveal")).toBe("hunter2");
  await expect.poll(audit).toMatch(/scram:root +reveal/u);
  for (const [name, line] of Object.entries({ one: "get", two: "export - --prefix" })) {
    await run("ci", `config draft team/${name} password=hunter4`);
    expect(await run("ci", `kv ${line} config/team/${name}/draft`)).toContain("--reveal");
    expect(await run("ci", `kv ${line} config/team/${name}/draft --reveal`)).toContain("hunter4");
    await expect
      .poll(() => run("root", `audit --action reveal --target team/${name}`))
      .toMatch(/token:ci +reveal/u);
  }
  expect(await run("ci", "config get team/pay --release 9")).toContain(
    "dt config history team/pay",
  );
});

it("grants a namespace without the namespaces below it", async () => {
  for (const namespace of ["solo", "solo/prod"]) {
    await run("root", `config draft ${namespace} n=1`);
    await run("root", `config publish ${namespace}`);
  }
  await run("root", "auth grant editor write solo --namespace");
  await run("ann", "config draft solo n=2");
  expect(await run("ann", "config publish solo")).toContain("published release 2");
  expect(await run("ann", "config get solo/prod")).toContain("DT_KV_DENIED");
  expect(await run("ann", "config delete solo --yes")).toBe("deleted solo\n");
  await run("root", "auth revoke editor solo --namespace");
  expect(await run("ann", "config draft solo n=3")).toContain("DT_KV_DENIED");
});

it("rereads the CA and the token while it runs", async () => {
  await run("ci", "config draft team/renewed n=1");
  await run("ci", "config publish team/renewed");
  const env = {
    DT_ENDPOINTS: cluster.endpoints,
    DT_TLS_CA: file("own.crt", authority.cert),
    DT_TOKEN_FILE: file("own.token", TOKEN),
  };
  const start = (line: string): DtProcess =>
    new DtProcess(`config ${line}`.split(" "), { cwd: directory, env });
  expect(await start("exec team/renewed --cache copy -- true").exit).toBe(0);
  await run("ci", "config draft team/renewed n=2");
  await run("ci", "config publish team/renewed");
  file("own.crt", (await Authority.create()).cert);
  file("own.token", `old-${TOKEN}`);
  const watcher = start("export team/renewed --cache copy --timeout 1000 --watch --out a.env");
  await expect.poll(() => watcher.stderr).toContain("has release 1");
  file("own.crt", "-----BEGIN CERT");
  await expect.poll(() => watcher.stderr).toContain("keeping the previous credentials");
  file("own.crt", authority.cert);
  file("own.token", TOKEN);
  await expect.poll(() => watcher.stderr).toContain("has release 2");
});

it("names the permission that an instance of a profile lacks, and audits its rollback as the node's", async () => {
  const publish = async (n: number, flags = ""): Promise<string> => {
    await run("ci", `config draft team/app/qa n=${n}`);
    return run("ci", `config publish team/app/qa${flags}`);
  };
  await publish(1);
  await run("root", "auth grant editor read config/team/app");
  await run("root", "auth grant editor write config/team/app/instances");
  const env = {
    DT_ENDPOINTS: cluster.endpoints,
    DT_TLS_CA: "ca.crt",
    DT_USER: "ann",
    DT_PASSWORD_FILE: file("instance.password", "ann"),
  };
  const words = "config exec team/app/qa --no-cache --timeout 60000 -- sh -c".split(" ");
  const script = 'echo "$N"; [ "$N" = 4 ] && exit 9; exec sleep 600';
  const instance = new DtProcess([...words, script], { cwd: directory, env });
  const permission = "write permission on config/team/app/qa/instances";
  await expect.poll(() => instance.stderr).toContain(permission);
  const rejected = await publish(2, " --rolling");
  expect(rejected).toContain(permission);
  expect(rejected).not.toContain("schema");
  await publish(2);
  await expect.poll(() => instance.stdout).toContain("2");
  await run("root", "auth grant editor write config/team/app/qa/instances");
  await publish(3);
  await expect.poll(() => run("ci", "config who team/app/qa -o json")).toContain('"current"');
  expect(instance.stderr.split(permission)).toHaveLength(2);
  expect(await publish(4, " --rolling")).toContain("the previous release was restored");
  await expect
    .poll(() => run("root", "audit --action rollback --target team/app/qa"))
    .toMatch(/^TIME.*\n\S+ +scram:node +rollback .* ok .*automatic.*\n$/u);
});

it.for([
  ["application", "team/shop"],
  ["till", "live/till"],
  ["application/eu", "cart/eu"],
])("keeps and masks a secret of %s for a login that may use only %s", async ([owner, target]) => {
  const [source, key] = [`staging/${target}`, `key${owner?.length}`];
  await run("root", `auth grant editor write config/${target}`);
  await run("root", `auth grant editor read config/${source}`);
  await run("root", `config draft ${target} ${key}=hunter5`);
  await run("root", `config publish ${target}`);
  await run("root", `config draft ${source} ${key}=hunter6 port=2`);
  await run("root", `config publish ${source}`);
  await run("root", `config secret ${owner} ${key}`);
  for (const line of [
    `publish ${target} --from ${file("shop.yaml", "port: 1")}`,
    `promote ${source} ${target}`,
    `publish ${target} --from shop.yaml --delete-secret ${key} --dry-run`,
  ]) {
    const { code, stdout, stderr } = await finish("ann", `config ${line}`);
    expect(stdout + stderr).not.toMatch(/hunter|lacks/u);
    expect(code).toBe(0);
    expect(await run("root", `config get ${target} ${key} --reveal`)).toBe("hunter5");
  }
  expect(await run("ann", `kv get config/${owner}/releases/policy`)).toContain("DT_KV_DENIED");
});

it("tells the related secret keys only to a login that may read the namespace", async () => {
  await using kv = await connect(cluster.endpoints, { tls, user: "ann", password: "ann" });
  await expect(kv.relatedSecrets("config/other/releases/policy")).rejects.toThrow("DT_KV_DENIED");
  await expect(kv.relatedSecrets("config/team/web/draft")).rejects.toThrow("not the policy");
});

it("names the grant that a node of 0.6.0 needs to keep the secrets of a related namespace", async () => {
  await run("root", "auth grant editor write config/team/early");
  const open = (user: string) => connect(cluster.endpoints, { tls, user, password: user });
  const replace = async (kv: KvClient): Promise<unknown> => {
    const unknown = new RpcError({
      code: "DT_RPC_REMOTE",
      status: Status.notSupported,
      remoteCode: "DT_RPC_UNKNOWN_COMMAND",
      remoteMessage: "no command 47",
      detail: null,
    });
    kv.relatedSecrets = () => Promise.reject(unknown);
    const releases = new Releases(kv, "team/early");
    return releases.replace(await releases.state(), new Map(), { author: "ci" });
  };
  await using ann = await open("ann");
  await using root = await open("root");
  await expect(replace(ann)).rejects.toThrow("config/application/releases/policy");
  await expect(replace(root)).resolves.toMatchObject({ release: 1 });
});

// After 10 seconds, the watch times out too.
it.for(["3000", "10000"])(
  "names a rejected login when exec starts from its cache after %s ms",
  async (ms) => {
    await run("ci", "config draft team/cached n=1");
    await run("ci", "config publish team/cached");
    const exec = (password: string, timeout: string): Promise<Finished> => {
      const login = { DT_USER: "root", DT_PASSWORD_FILE: file("exec.password", password) };
      const env = { DT_ENDPOINTS: cluster.endpoints, DT_TLS_CA: "ca.crt", ...login };
      const line = `config exec team/cached --cache cached --timeout ${timeout} -- printenv N`;
      return new DtProcess(line.split(" "), { cwd: directory, env }).finished();
    };
    expect((await exec("root", "60s")).stdout).toBe("1\n");
    const { stdout, stderr } = await exec("wrong", ms);
    expect(stdout).toBe("1\n");
    expect(stderr).toMatch(/cannot load the settings .*login/u);
    expect(stderr).not.toContain("no leader");
  },
);

it.for(["utf8", "utf16le"] as const)(
  "reads a password file in %s with a byte order mark",
  async (encoding) => {
    file("marked", "\uFEFFroot\r\n", encoding);
    expect(await finish("root", "config list --password-file marked")).toMatchObject({ code: 0 });
  },
);
