import { writeFileSync } from "node:fs";
import { Agent } from "node:https";
import { join } from "node:path";
import { ClusterAcl } from "@dt/cluster";
import { connectSettings, KvClient, Releases, type CanaryTarget } from "@dt/kv";
import { commitChanges, ReleaseKeys } from "@dt/kv/internal";
import { RaftClient } from "@dt/raft";
import { makeScramSecret, scramCredentials } from "@dt/rpc";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { load } from "cloud-config-client";
import { afterAll, beforeAll, expect, it } from "vitest";
import * as z from "zod";
import { selfSignedCertificate } from "./certificate.ts";
import { ask, startNodes, type Asked, type AtEnd, type MonitoredNode } from "./monitored-nodes.ts";
import { OpenApiPage } from "./openapi-page.ts";

const MAX_POLLS = 18;

const page = await OpenApiPage.read();
const { cert: ca, key } = await selfSignedCertificate();
const cleanups = new AsyncDisposableStack();
const atEnd: AtEnd = (end) => cleanups.defer(end);
let nodes: MonitoredNode[];
let kv: KvClient;
let acl: ClusterAcl;

beforeAll(async () => {
  const directory = scratchDirectory(atEnd);
  const users = ["root", "ann"].map(
    async (name) => `${name} ${await makeScramSecret(name, { iterations: 4096 })}\n`,
  );
  const files = { users: (await Promise.all(users)).join(""), password: "root", ca, key };
  Object.entries(files).forEach(([name, text]) => writeFileSync(join(directory, name), text));
  const self = { user: "root", passwordFile: "password" };
  const sections = {
    http: { api: true, maxConnections: 20 },
    tls: { certFile: "ca", keyFile: "key", caFile: "ca" },
    auth: { usersFile: "users", self, members: ["scram:root"], admins: ["scram:root"] },
  };
  nodes = await startNodes(3, 3, sections, directory, atEnd);
  const client = new RaftClient({
    endpoints: nodes.map(({ port }) => ({ host: "127.0.0.1", port })),
    rpc: { auth: scramCredentials("root", "root"), tls: { ca } },
  });
  atEnd(() => client.close());
  kv = new KvClient(client, { groupId: 1, session: true });
  acl = new ClusterAcl(client);
  await until("the ACL", () => acl.turn(true).catch(() => null));
});

afterAll(() => cleanups.disposeAsync());

async function publish(
  namespace: string,
  texts: Record<string, string>,
  only?: CanaryTarget,
): Promise<Releases> {
  const releases = new Releases(kv, namespace);
  const values = new Map(Object.entries(texts).map(([name, text]) => [name, Buffer.from(text)]));
  await releases.replace(await releases.state(), values, { author: "test", only });
  return releases;
}

async function get(
  path: string,
  { user = "root", node = 0, after = null as Asked | null } = {},
): Promise<Asked> {
  const headers = {
    Authorization: `Basic ${btoa(`${user}:${user}`)}`,
    "If-None-Match": after?.headers.etag ?? "",
  };
  const response = await ask(nodes[node]?.httpPort ?? 0, `/v1/${path}`, { ca, headers });
  if (response.status !== 304) {
    page.check("GET", `/v1/${path}`, response);
  }
  return response;
}

function listed(releases: Releases, instances: object[]): Promise<void> {
  return expect.poll(() => releases.instances()).toMatchObject(instances);
}

it("serves each format, with the types of the schema", async () => {
  const releases = await publish("team/formats", { "db/pin": "80" });
  const body = async (query: string): Promise<string> =>
    (await get(`config/team/formats?${query}`)).body;
  expect(JSON.parse(await body(""))).toEqual({ db: { pin: 80 } });
  const schema = { properties: { db: { properties: { pin: { type: "string" } } } } };
  await releases.setPolicy(await releases.state(), { schema });
  expect(JSON.parse(await body(""))).toEqual({ db: { pin: "80" } });
  expect(await body("format=yaml")).toBe('db:\n  pin: "80"\n');
  expect(await body("format=toml")).toBe('[db]\npin = "80"\n');
  expect(await body("format=properties")).toBe("db.pin=80\n");
  expect(await body("format=env&prefix=APP_")).toBe("APP_DB_PIN=80\n");
  expect(await releases.instances()).toEqual([]);
});

it("selects the release by address, labels and id", async () => {
  await publish("select", { n: "1" });
  await publish("select", { n: "2" }, { addresses: ["127.0.0.1"] });
  await publish("select", { n: "3" }, { labels: { a: "1", b: "x=y" } });
  const release = async (query: string): Promise<unknown> =>
    (await get(`config/select?${query}`)).headers["dt-release"];
  const queries = ["address=10.0.0.1", "label=a=1", "label=a=1&label=b=x=y"];
  expect(await Promise.all(queries.map(release))).toEqual(["1", "2", "3"]);
  await publish("select", { n: "4" }, { percent: 50 });
  const ids = Array.from({ length: 8 }, (_, i) => `id=${i}`);
  expect(new Set(await Promise.all(ids.map(release)))).toEqual(new Set(["2", "4"]));
});

it("holds a poll until its own release changes, and records what the client confirms", async () => {
  const releases = await publish("poll", { n: "1" });
  const first = await get("config/poll");
  const path = "config/poll?id=a&label=zone=eu";
  const poll = get(`${path}&waitMs=60000`, { after: first, node: 1 });
  await listed(releases, [{ id: "a", labels: { zone: "eu" }, release: 1, status: "current" }]);
  await publish("poll", { n: "2" }, { labels: { zone: "us" } });
  const { revision } = await kv.list("config/poll");
  expect(await get(`${path}&waitMs=50`, { after: first })).toMatchObject({ status: 304, body: "" });
  // A repeated poll writes nothing.
  const { entries } = await kv.list("config/poll/instances");
  expect(entries[0]?.node.modRevision).toBeLessThan(revision);

  await publish("poll", { n: "3" });
  const next = await poll;
  expect(JSON.parse(next.body)).toEqual({ n: 3 });
  await listed(releases, [{ release: 1, status: "pending" }]);
  await get(`${path}&problem=too+large`, { after: next, node: 2 });
  await listed(releases, [{ release: 1, status: "rejected", problem: "too large" }]);
  await get(path, { after: next });
  await listed(releases, [{ release: 3, status: "current", problem: null }]);
});

it("merges a base, wakes a poll for its release, and reports to both namespaces", async () => {
  const base = await publish("layers/base", { "db/host": "a", "db/pool": "1" });
  const own = await publish("layers/own", { "db.host": "b" });
  const path = "config/layers/own?base=layers/base&id=a";
  const first = await get(path);
  expect(JSON.parse(first.body)).toEqual({ db: { host: "b", pool: 1 } });
  const poll = get(`${path}&waitMs=60000`, { after: first, node: 1 });
  await listed(base, [{ id: "a", release: 1 }]);
  await publish("layers/base", { "db/pool": "2" });
  const next = await poll;
  expect(JSON.parse(next.body)).toEqual({ db: { pool: 2 }, "db.host": "b" });
  expect((await get(path, { after: next })).status).toBe(304);
  await listed(base, [{ release: 2, status: "current" }]);
  await listed(own, [{ release: 1, status: "current" }]);
  expect(await get(`${path}&base=layers/typo`)).toMatchObject({
    status: 404,
    body: expect.stringContaining("layers/typo"),
  });
});

it("reports a deleted namespace, and does not confuse it with its successor", async () => {
  const releases = await publish("gone", { n: "old" });
  const first = await get("config/gone");
  const poll = get("config/gone?id=a&waitMs=60000", { after: first });
  await listed(releases, [{ id: "a" }]);
  await releases.delete(await releases.state());
  expect((await poll).body).toContain("DT_HTTP_NO_RELEASE");
  await publish("gone", { n: "new" });
  expect(JSON.parse((await get("config/gone", { after: first })).body)).toEqual({ n: "new" });
  expect((await get("config/typo?id=a")).status).toBe(404);
  expect(await kv.get("config/typo")).toBeNull();
});

it("records a release that the format cannot represent as rejected", async () => {
  const releases = await publish("clash", { "a/b": "1", "a-b": "2" });
  expect((await get("config/clash?format=env&id=a")).status).toBe(406);
  await listed(releases, [{ status: "rejected", problem: expect.stringContaining("A_B") }]);
});

it.each([
  "config/",
  "config/a/draft",
  "config/a?format=xml",
  "config/a?lable=a=b",
  "config/a?label=zone",
  "config/a?label=a=1&label=a=2",
  "config/a?id=",
  "config/a?base=",
  "config/a?waitMs=600001",
  "config/a?format=env&prefix=a%20b",
  "config/a?problem=x",
  "spring/a",
  "spring/a/b/c/d",
])("rejects %s", async (path) => {
  expect((await get(path)).status).toBe(400);
});

it("limits the waiting polls, and frees their slots", async () => {
  await publish("many", { n: "1" });
  const after = await get("config/many");
  const polls = Array.from({ length: MAX_POLLS + 1 }, () =>
    get("config/many?waitMs=60000", { after }),
  );
  expect((await Promise.race(polls)).body).toContain("DT_HTTP_BUSY");
  // An outdated instance needs no slot.
  expect((await get("config/many?waitMs=60000&format=env", { after })).status).toBe(200);
  await publish("many", { n: "2" });
  expect((await Promise.all(polls)).filter(({ status }) => status === 200)).toHaveLength(MAX_POLLS);
  expect((await get("config/many?waitMs=1", { after })).status).toBe(200);
});

it("serves a Spring Cloud Config client", async () => {
  await publish("application", { shared: "yes", level: "application" });
  await publish("shop", { level: "shop", "hosts/@0": "a", "hosts/@1": "b", "db.port": "80" });
  await publish("shop/prod", { level: "prod", "hosts/@0": "c" });
  await publish("shop/eu", { level: "eu" });
  const releases = await publish("shop/eu", { level: "canary" }, { labels: { ring: "0" } });
  await publish("team/next/shop/prod", { level: "labelled" });
  const options = {
    endpoint: `https://127.0.0.1:${nodes[0]?.httpPort}/v1/spring`,
    agent: new Agent({ ca }),
    auth: { user: "root", pass: "root" },
    name: "shop",
    profiles: ["prod", "eu"],
  };
  const config = await load(options);
  expect(config.toObject()).toEqual({ shared: "yes", level: "eu", hosts: ["c"], db: { port: 80 } });
  expect(config.raw["propertySources"]).toMatchObject(
    ["shop-eu", "shop-prod", "shop", "application"].map((name) => ({ name: `dt:${name}` })),
  );
  const headers = { "Dt-Instance": "id=java-1&label=ring=0" };
  expect((await load({ ...options, headers })).get("level")).toBe("canary");
  await listed(releases, [{ id: "java-1", release: 2 }]);
  expect((await load({ ...options, label: "team(_)next" })).properties).toEqual({
    level: "labelled",
  });
  expect((await get("spring/shop/default/team(_)next")).status).toBe(200);
  expect((await load({ ...options, name: "unknown", label: "main" })).properties).toEqual({
    shared: "yes",
    level: "application",
  });
  expect((await get("spring/shpo/default/team")).status).toBe(404);
  await publish("main/shop", { level: "main" });
  expect((await load({ ...options, label: "main" })).properties).toEqual({ level: "main" });
});

it("enforces logins and permissions, also during a poll", async () => {
  const releases = await publish("private", { n: "1" });
  await publish("application", { shared: "hidden" });
  const ann = { user: "ann" };
  for (const path of ["config/private", "config/absent", "spring/private/default"]) {
    expect((await get(path, { user: "nobody" })).status).toBe(401);
    expect((await get(path, ann)).status).toBe(403);
  }
  await acl.grant("app", "read", "config/private");
  await acl.assign("scram:ann", ["app"]);
  const after = await get("config/private?id=a", ann);
  expect([after.status, await releases.instances()]).toEqual([200, []]);
  expect((await get("config/private?base=application", ann)).status).toBe(403);
  expect(await get("spring/private/prod", ann)).toMatchObject({
    status: 403,
    body: expect.stringContaining("config/application"),
  });
  await acl.grant("app", "read", "config/application/releases/policy");
  expect(JSON.parse((await get("spring/private/prod", ann)).body)).toMatchObject({
    propertySources: [{ source: { n: 1 } }],
  });
  await acl.grant("app", "write", "config/private/instances");
  const poll = get("config/private?id=a&waitMs=60000", { ...ann, after });
  await listed(releases, [{ id: "a" }]);
  await acl.revoke("app", "config/private");
  await publish("private", { n: "2" });
  expect((await poll).status).toBe(403);
});

it("starts no application on its defaults because its login is rejected", async () => {
  await publish("guarded", { payments: "live" });
  const schema = z.object({ payments: z.string().default("sandbox") });
  const options = { namespace: "guarded", schema, tls: { ca }, timeoutMs: 500, onProblem() {} };
  const endpoints = `127.0.0.1:${nodes[0]?.port}`;
  for (const password of ["wrong", "ann"]) {
    await expect(
      connectSettings(endpoints, { ...options, user: "ann", password }),
    ).rejects.toMatchObject({ code: "DT_KV_SETTINGS_LOCAL" });
  }
});

it("serves another namespace's file only to its readers, and not to a published application", async () => {
  const releases = new Releases(kv, "till-prod");
  const values = new Map([["a", Buffer.from("imported")]]);
  const origin = { files: ["till-prod"] };
  await commitChanges(kv, [
    await releases.prepare(await releases.state(), values, { author: "test" }, origin),
  ]);
  expect((await get("spring/till/prod")).body).toContain("imported");
  expect((await get("spring/till/prod", { user: "ann" })).status).toBe(403);
  await publish("till", { b: "own" });
  expect((await get("spring/till/prod")).body).not.toContain("imported");
});

it("serves a namespace to a caller that may not read its profiles", async () => {
  await publish("split", { n: "1" });
  await publish("split/prod", { password: "hunter2" });
  for (const own of new ReleaseKeys("split").own) {
    await acl.grant("app", "read", own);
  }
  const paths = [
    "config/split",
    "spring/split/default",
    "spring/split/dev/main",
    "spring/split/prod",
    "config/split/prod",
  ];
  const responses = await Promise.all(paths.map((path) => get(path, { user: "ann" })));
  expect(responses.map(({ status }) => status)).toEqual([200, 200, 200, 403, 403]);
});

it("counts requests, waiting polls and outdated instances", async () => {
  await publish("counted", { n: "1" });
  const old = await get("config/counted");
  await publish("counted", { n: "2" });
  const after = await get("config/counted?id=a", { after: old });
  const poll = get("config/counted?waitMs=60000", { after });
  await get("config/counted?format=xml");
  const headers = { Authorization: `Basic ${btoa("root:root")}` };
  const scrape = async (): Promise<string[]> =>
    (
      await Promise.all(nodes.map(({ httpPort }) => ask(httpPort, "/metrics", { ca, headers })))
    ).flatMap(({ body }) => body.split("\n"));
  await expect
    .poll(scrape)
    .toEqual(
      expect.arrayContaining([
        "dt_config_waiting_polls 1",
        'dt_config_instances{namespace="counted",status="pending"} 1',
        expect.stringMatching(/^dt_http_requests_total\{route="\/v1\/config\/",status="400"\}/u),
        expect.stringMatching(/^dt_http_rejections_total\{code="DT_HTTP_REQUEST"\}/u),
      ]),
    );
  await publish("counted", { n: "3" });
  await poll;
});

it("does not confirm a release without a quorum, and marks a stale one", async () => {
  await publish("outage", { n: "1" });
  const after = await get("config/outage?allowStale");
  expect(after.headers["dt-stale"]).toBeUndefined();
  await until(
    "the local replica",
    async () => (await get("kv/config/outage/current?stale")).status === 200,
  );
  await Promise.all(nodes.slice(1).map(({ server }) => server.close()));
  expect((await get("config/outage?waitMs=1000", { after })).status).toBeGreaterThanOrEqual(503);
  const stale = { headers: { "dt-stale": "true" } };
  expect(await get("config/outage?allowStale&id=a")).toMatchObject({ ...stale, body: after.body });
  expect(await get("config/outage?allowStale&waitMs=10", { after })).toMatchObject({
    ...stale,
    status: 304,
  });
  // Another ETag may be that of a newer release.
  expect((await get("config/outage?allowStale&format=env", { after })).body).toContain(
    "DT_HTTP_NO_QUORUM",
  );
  expect((await get("config/unknown?allowStale")).status).toBe(503);
  expect((await get("config/outage?allowStale", { user: "ann" })).status).toBe(403);
  const headers = { Authorization: `Basic ${btoa("root:root")}`, "Dt-Instance": "allowStale" };
  const spring = await ask(nodes[0]?.httpPort ?? 0, "/v1/spring/outage/prod/master", {
    ca,
    headers,
  });
  expect(JSON.parse(spring.body)).toMatchObject({
    state: "stale",
    propertySources: [{ source: { n: 1 } }, {}],
  });
});
