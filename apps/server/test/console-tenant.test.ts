import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterAcl, CONFIG_GROUP_ID } from "@dt/cluster";
import { readAudit } from "@dt/cluster/internal";
import { acquireLock, KvClient, openSettings, Releases, type PublishNote } from "@dt/kv";
import { ReleaseKeys } from "@dt/kv/internal";
import { asJob, ConsumerGroups, MqClient } from "@dt/mq";
import { MqConnection } from "@dt/mq/internal";
import { TopicAdmin } from "@dt/mq/broker";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { makeScramSecret, scramCredentials } from "@dt/rpc";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { Etcd3 } from "etcd3";
import { chromium, type Locator, type Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from "vitest";
import { z } from "zod";
import { findStore } from "../src/stores/store.ts";
import { expectAccessible } from "./e2e/accessibility.ts";
import { CHROMIUM } from "./e2e/scratch-page.ts";
import { ask, startNodes, type AtEnd } from "./monitored-nodes.ts";

// The browser is logged in as bob, who has permissions on the prefix `shop` only. All other names contain "foreign".

const PASSWORD = "correct horse";
const MARKUP = "<img src=x>";
const SOON = { timeout: TIMEOUT_MS };
const ends: (() => void | Promise<void>)[] = [];
const atEnd: AtEnd = (end) => void ends.unshift(end);
const complaints: string[] = [];
let httpPort: number;
let etcdPort: number;
let page: Page;
let raft: RaftClient;
let kv: KvClient;
let acl: ClusterAcl;

beforeAll(async () => {
  if (CHROMIUM === null) {
    return;
  }
  const directory = scratchDirectory(atEnd);
  const secret = await makeScramSecret(PASSWORD, { iterations: 4096 });
  writeFileSync(join(directory, "users"), `root ${secret}\nbob ${secret}\n`);
  writeFileSync(join(directory, "password"), PASSWORD);
  const auth = {
    usersFile: "users",
    self: { user: "root", passwordFile: "password" },
    members: ["scram:root"],
    admins: ["scram:root"],
  };
  [etcdPort = 0] = await freePorts(1);
  const etcd = { listen: { host: "127.0.0.1", port: etcdPort } };
  const [node] = await startNodes(1, 1, { auth, etcd, http: { console: true } }, directory, atEnd);
  ({ httpPort } = node!);
  raft = new RaftClient({
    endpoints: [{ host: "127.0.0.1", port: node!.port }],
    timeoutMs: TIMEOUT_MS,
    rpc: { auth: scramCredentials("root", PASSWORD) },
  });
  atEnd(() => raft.close());
  kv = new KvClient(raft, { groupId: CONFIG_GROUP_ID });
  acl = new ClusterAcl(raft);
  await until("the ACL", () => acl.turn(true).then(String, () => null));
  await acl.grant("shop", "write", "teams/shop");
  await acl.grant("shop", "write", "config/shop");
  await acl.grant("shop", "write", "shop", "topics");
  await acl.assign("scram:bob", ["shop"]);
  const browser = await chromium.launch({ executablePath: CHROMIUM, args: ["--no-sandbox"] });
  atEnd(() => browser.close());
  page = await browser.newPage();
  page.setDefaultTimeout(TIMEOUT_MS);
  // A test may leave unsaved text.
  page.on("dialog", (dialog) => void dialog.accept());
  page.on("pageerror", (error) => void complaints.push(String(error)));
  page.on("console", (message) => {
    if (message.text().includes("Content Security Policy")) {
      complaints.push(message.text());
    }
  });
  await open("/");
  await page.getByLabel("User").fill("bob");
  await expectAccessible(page);
  await page.getByLabel("Password").fill(PASSWORD);
  await button("Log in").click();
  await button("Log out").waitFor();
});

beforeEach((context) => context.skip(CHROMIUM === null, "needs Chromium"));
afterEach(() => expect(complaints.splice(0)).toEqual([]));
afterAll(async () => {
  for (const end of ends) {
    await end();
  }
});

async function open(place: string): Promise<void> {
  await page.goto(`http://127.0.0.1:${httpPort}/console/#${place}`);
}

function button(name: string): Locator {
  return page.getByRole("button", { name, exact: true });
}

async function shows(selector: string, expected: readonly string[]): Promise<void> {
  const read = async (): Promise<string[]> =>
    (await page.locator(selector).allInnerTexts()).map((text) =>
      text.replaceAll(/\s+/gu, " ").trim(),
    );
  await expect.poll(read, SOON).toEqual(expected);
}

function call(path: string, method = "GET", body?: object) {
  const headers = { Authorization: `Basic ${btoa(`bob:${PASSWORD}`)}` };
  return ask(httpPort, `/console/${path}`, { method, headers, body: JSON.stringify(body) ?? "" });
}

async function draft(name: string, values: Record<string, string>): Promise<Releases> {
  const releases = new Releases(kv, name);
  await releases.edit(
    Object.entries(values).map(([key, value]) => ({ op: "put", key, value })),
    "ann",
  );
  return releases;
}

async function publish(
  name: string,
  values: Record<string, string>,
  note: Partial<PublishNote> = {},
): Promise<Releases> {
  const releases = await draft(name, values);
  await releases.publish(await releases.state(), { author: "ann", ...note });
  return releases;
}

function follow(namespace: string, zone: string) {
  const instance = { id: `${zone}-1`, labels: { zone } };
  return openSettings(kv, { schema: z.looseObject({}), namespace, releases: true, instance });
}

test("a user with one prefix can open every page, and learns nothing about other prefixes", async () => {
  const topics = new TopicAdmin(raft, { timeoutMs: TIMEOUT_MS });
  const [shared, other] = [await kv.leases.grant(600_000), await kv.leases.grant(600_000)];
  await kv.put("teams/foreign/job", "", { lease: other });
  for (const name of ["shop", "shop-foreign"]) {
    await kv.put(`teams/${name}/host`, `${name}.example`, { lease: shared });
    await publish(name, { a: "1" });
    await topics.create({ name });
    await new ConsumerGroups(raft).seek(`${name}-readers`, name, "earliest");
  }
  const { clusterId } = JSON.parse((await call("overview")).body);
  for (const [title, text] of [
    ["Overview", "The only node is up."],
    ["Nodes", "Nodes and groups"],
    ["Keys", "teams/shop/"],
    ["Configuration", "release 1"],
    ["Queue", "shop-readers"],
    ["Jobs", "No work queues that you may read."],
    ["Locks", "teams/shop/host"],
  ] as const) {
    await page.getByRole("link", { name: title, exact: true }).click();
    await page.getByText(text).waitFor();
    expect(await page.title()).toBe(`${clusterId} · ${title}`);
    await shows("header .cluster, [role=alert]", [clusterId]);
    expect(await page.getByText("Maintenance").count()).toBe(0);
  }
  for (const path of [
    "overview",
    "cluster",
    "browse",
    "browse?key=teams",
    "browse?find=o",
    "config/",
    "queue/",
    "queue/shop?lag",
    "leases/",
    "jobs.json",
  ]) {
    const { status, body } = await call(path);
    expect([path, status, body]).toEqual([path, 200, expect.not.stringContaining("foreign")]);
  }
  expect(JSON.parse((await call("leases/")).body)).toMatchObject({
    count: 1,
    leases: [{ keyCount: 1 }],
  });

  await using producer = new MqClient(raft).producer();
  await producer.send("shop", { value: "x", headers: { "dead-letter-from": "shop-foreign/0/0" } });
  const denied = [
    await call("browse?key=teams/foreign"),
    await call("browse?key=teams/absent"),
    await call("config/shop-foreign?from=0&to=1"),
    await call("queue/shop-foreign?partition=0"),
    await call("queue/shop", "POST", { action: "sendBack", partition: 0, offset: 0, count: 1 }),
    await call(`leases/${shared}`, "DELETE"),
    await call("services"),
    await call("config/shop-foreign", "POST", { action: "stop", release: 1 }),
    await call("cluster", "POST", { action: "drain", nodeId: 1, ends: false }),
  ];
  expect(denied.map(({ status }) => status)).toEqual(denied.map(() => 403));
});

test("the preview shows what each audience gets, and the history names the logged-in user", async () => {
  const long = (a: string, b: string): string => `${a}\n${"same\n".repeat(300)}${b}`;
  await publish("shop/web", { pay: "stable", text: long("a", "b") });
  await publish("shop/web", { pay: "trial" }, { only: { labels: { zone: "eu" } } });
  const releases = await draft("shop/web", { text: long("A", "B") });
  using _eu = await follow("shop/web", "eu");
  using _us = await follow("shop/web", "us");
  await open("/config");
  await page.getByLabel("Filter namespaces").fill("WEB");
  await shows(".tag", ["release 1", "canary 2: zone=eu", "draft: 1 change"]);
  await page.getByRole("link", { name: "shop/web" }).click();
  await shows(".settings .tag", ["live", "canary 2", "live", "draft"]);
  await page.getByLabel("Filter settings").fill("trial");
  await shows(".variant", ["live stable", "canary 2 trial"]);
  const lines = "text - 1: a + 1: A - 302: b + 302: B";
  await shows(".draft :is(h3, tbody tr, .banner)", [
    "From release 1 to release 3 moves 1 instance: us-1",
    "pay stable trial",
    lines,
    "From release 2 to release 3 moves 1 instance: eu-1",
    lines,
    "This also spreads the changes of the canary release: pay.",
  ]);
  await page.setViewportSize({ width: 360, height: 700 });
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
  await page.setViewportSize({ width: 1280, height: 720 });
  await button("Publish").click();
  await page.getByText("All instances get release 3.").waitFor();
  expect(await releases.history(1)).toMatchObject([{ author: "bob" }]);
});

test("a malformed target is rejected, and a wider canary keeps its instances", async () => {
  await publish("shop/wide", { a: "1" });
  const releases = await publish("shop/wide", { a: "2" }, { only: { labels: { zone: "eu" } } });
  await open("/config/shop/wide");
  await button("Roll out release 2").click();
  await page.getByLabel("selected instances").check();
  for (const [text, problem] of [
    [" , ", "Enter a label"],
    ["10.0.0.256", "not an IP address"],
    ["5% 0 %", "give one percentage"],
    ["a=1 a=2", "a name of its own"],
  ] as const) {
    await page.getByLabel("Target instances").fill(text);
    await page.getByRole("alert").filter({ hasText: problem }).waitFor();
    expect(await button("Release").isDisabled()).toBe(true);
  }
  await page.getByLabel("Target instances").fill("zone=us");
  await page.getByText("zone=us selects none of the running instances").waitFor();
  await button("Release").click();
  await page.getByText("zone=us: release 2; zone=eu: release 2; all others: release 1.").waitFor();
  await button("Cancel").waitFor({ state: "detached" });
  await button("Roll out release 2").click();
  await page.getByLabel("selected instances").check();
  await page.getByLabel("Target instances").fill("::1");
  await page.getByLabel("withdraw it").check();
  await page.getByText("From release 2 to release 1").waitFor();
  await button("Release").click();
  await expect
    .poll(async () => (await releases.state()).current?.rules, SOON)
    .toEqual([{ release: 2, addresses: ["::1"] }]);
});

test("a draft that violates the schema cannot be published, and discarding it asks first", async () => {
  const releases = await draft("shop/typed", { port: "many" });
  const schema = { properties: { port: { type: "integer" } } };
  await releases.setPolicy(await releases.state(), { schema });
  await open("/config/shop/typed");
  await page
    .getByRole("alert")
    .getByText(/port.*must be integer/u)
    .waitFor();
  expect(await button("Publish").isDisabled()).toBe(true);
  await button("Discard draft").click();
  await page.getByText("Discard 1 change by ann?").waitFor();
  expect((await releases.state()).draft).toHaveLength(1);
  await button("Discard for everyone").click();
  await expect.poll(async () => (await releases.state()).draft, SOON).toEqual([]);
});

test("secrets are masked in settings, previews, history and the key browser until revealed", async () => {
  await publish("shop/db", { password: "hunter\n1" }, { secrets: ["password"] });
  await publish("shop/db", { password: "hunter\n2" }, { only: { percent: 5 } });
  await open("/config/shop/db");
  await page.getByLabel("Key").fill("token");
  await page.getByLabel("Value").fill("hunter3");
  await page.getByLabel("Mark secret").check();
  await button("Add to draft").click();
  await button("Publish").waitFor();
  await page.locator("summary").first().click();
  await shows(".time-line tbody tr", ["password •••••• masked •••••• masked"]);
  expect(await page.content()).not.toContain("hunter");
  await button("Reveal secrets").click();
  await shows(".variant", ["live hunter 1", "canary 2 hunter 2", "draft hunter3"]);
  await shows(".time-line tbody tr", ["password - 2: 1 + 2: 2"]);
  for (const key of ["", "/draft", "/releases", "/releases/0000000001", "&find=e"]) {
    const { status, body } = await call(`browse?key=config/shop/db${key}`);
    expect([status, body]).toEqual([200, expect.not.stringContaining("hunter")]);
  }
  await open("/keys/config/shop/db/draft");
  await page.getByText("this value and its history are masked").waitFor();
  await button("Reveal secrets").click();
  expect(await page.getByLabel("Value").inputValue()).toContain("hunter3");
});

test("a secret of the shared settings is masked in every view of an application, in any spelling", async () => {
  await publish("shop/application", { a: "1" }, { secrets: ["api/secret-key"] });
  await publish("shop/pay", { "api.secretKey": "hunter1" });
  await draft("shop/pay", { API_SECRETKEY: "hunter2" });
  const files = ['{"edit":"yaml"}', '{"download":"json"}'].map((file) => ({ file }));
  for (const view of [{}, { other: '"shop/application"' }, ...files]) {
    const path = `config/shop/pay?${new URLSearchParams(view).toString()}`;
    expect((await call(path)).body).not.toContain("hunter");
    expect((await call(`${path}&reveal`)).body).toContain("hunter1");
  }
});

test("editing keeps the line endings of keys and settings", async () => {
  const [before, typed, after] = [
    "a\r\nb\nc\rd\r\n",
    "a\nnew\nb\nc\nD\n",
    "a\r\nnew\r\nb\nc\rD\r\n",
  ];
  await kv.put("teams/shop/file", before);
  await open("/keys/teams/shop/file");
  await page.getByRole("heading", { name: "file" }).waitFor();
  await page.getByLabel("Value").fill(typed);
  await button("Save").click();
  await expect
    .poll(() => kv.get("teams/shop/file"), SOON)
    .toMatchObject({ value: Buffer.from(after) });
  const releases = await publish("shop/files", { file: before });
  await open("/config/shop/files");
  await button("Edit file").click();
  await page.getByRole("textbox", { name: "file" }).fill(typed);
  await button("Save to draft").click();
  await expect
    .poll(async () => String((await releases.state()).values.get("file")), SOON)
    .toBe(after);
});

test("a long directory is listed in pages, with its values", async () => {
  await kv.batchPut(
    Array.from({ length: 201 }, (_, at) => ({
      key: `teams/shop/many/${100 + at}`,
      value: `v${at}`,
    })),
  );
  await open("/keys/teams/shop/many");
  await button("Next keys").click();
  await shows(".excerpt", ["v200"]);
  await button("Previous keys").click();
  await shows("tr:last-child .excerpt", ["v199"]);
  await button("Next keys").click();
  await shows(".excerpt", ["v200"]);
  await kv.delete("teams/shop/many/300");
  await shows("tr:last-child .excerpt", ["v199"]);
});

test("a lock shows its holder and its waiters in order, apart from instance records", async () => {
  const name = "teams/shop/nightly";
  await publish("shop/jobs", { a: "1" });
  using _instance = await follow("shop/jobs", "eu");
  const locks = [];
  for (const value of ["first", "second", "third"]) {
    locks.push(acquireLock(kv, name, { ttlMs: 600_000, value }));
    await expect
      .poll(() => kv.count({ prefix: name }), SOON)
      .toMatchObject({ count: locks.length });
  }
  await open("/locks");
  await shows(".locks td:nth-child(2)", ["holder first", "waiter 1 second", "waiter 2 third"]);
  await page.getByRole("row", { name: "shop/jobs 1" }).waitFor();
  await page.getByLabel("Filter by name").fill("THIRD");
  await page.getByRole("row", { name: "shop/jobs 1" }).waitFor({ state: "detached" });
  await button(`Revoke lock ${name}`).click();
  await page.getByLabel("Name of the lock").fill(name);
  await button("Revoke").click();
  await shows(".locks td:nth-child(2)", ["holder second", "waiter 1 third"]);
  await expect
    .poll(() => readAudit(raft, { action: "revoke", user: "bob", limit: 9 }))
    .toMatchObject([{ target: expect.stringContaining(name) }]);
  for (const lock of locks.slice(1)) {
    await (await lock).release();
  }
});

test.for(["/keys/%E0%A4%A", "/config/100%", "/nowhere"])(
  "the address %s shows an error",
  async (place) => {
    await open(place);
    await page.getByRole("alert").getByText(place).waitFor();
  },
);

test("the etcd store is browsed, watched and edited, and its history limits are set", async () => {
  const etcd = new Etcd3({
    hosts: `http://127.0.0.1:${etcdPort}`,
    auth: { username: "root", password: PASSWORD },
  });
  atEnd(() => etcd.close());
  await etcd.put("/shop/é").value("one");
  await etcd.put("/shop-foreign").value("x");
  const { groupId } = (await findStore(raft, "etcd"))!;
  await acl.grant("shop", "write", "shop", groupId);
  await open("/keys");
  await page.getByLabel("Store").selectOption("etcd");
  await page.getByRole("link", { name: "/shop/", exact: true }).click();
  await shows(".excerpt", ["one"]);
  await etcd.put("proxy.routes").value("x");
  await etcd.put("/proxy-foreign").value("x");
  await acl.setBytePrefix("shop", "read", "proxy", groupId);
  expect((await call("browse?store=etcd&find=o")).body).toContain("proxy.routes");
  for (const query of ["key=/shop", "find=o"]) {
    expect((await call(`browse?store=etcd&${query}`)).body).not.toContain("foreign");
  }
  const watched = page.waitForResponse(/\/v1\/watch\/.*%C3%A9/u);
  await page.getByRole("link", { name: "é", exact: true }).click();
  expect((await watched).status()).toBe(200);
  await etcd.put("/shop/é").value("two");
  await expect.poll(() => page.getByLabel("Value").inputValue(), SOON).toBe("two");
  await page.getByText("History").click();
  await button("Edit this version").click();
  await button("Save").click();
  await expect.poll(() => etcd.get("/shop/é").string(), SOON).toBe("one");

  await acl.grant("shop", "write", "/", groupId);
  await page.getByRole("link", { name: "All keys" }).click();
  await page.getByText("History retention").click();
  await page.getByLabel("Seconds").fill("77");
  await button("Set limits").click();
  await page.getByText("Saved.").waitFor();
  const store = new KvClient(raft, { groupId, flat: true });
  expect(await store.keepHistory()).toMatchObject({ ageMs: 77_000 });
});

test("the jobs page checks the permissions on a queue's topic and on its dead-letter topic", async () => {
  const topics = new TopicAdmin(raft, { timeoutMs: TIMEOUT_MS });
  const mq = new MqConnection(raft);
  for (const name of ["shop.jobs", "shared", "foreign-dead"]) {
    await topics.create({ name });
    await mq.schedules(name).set("a", { name: "leap-day", cron: "0 0 29 2 *" });
  }
  await acl.grant("shop", "read", "shared", "topics");
  await mq.topic("shared").queue("q").configure({ concurrency: 1 });
  await using producer = mq.producer();
  await producer.send("shop.jobs", "a");
  const worker = mq.worker("q", "shop.jobs", {
    maxTries: 1,
    deadLetterTopic: "foreign-dead",
    onError: () => void worker.close(),
  });
  await worker.run(() => Promise.reject(new Error("no")));

  expect((await call("jobs.json")).body).not.toContain("foreign");
  for (const [method, query, status] of [
    ["GET", "topic=shared&state=waiting", 200],
    ["GET", "topic=foreign-dead&state=waiting", 403],
    ["GET", "topic=shop.jobs&state=dead", 403],
    ["GET", "topic=shop.jobs&state=gone", 400],
    ["POST", "topic=shop.jobs&action=remove&job=0/0", 200],
    ["POST", "topic=shared&action=remove&job=0/0", 403],
    ["POST", "topic=shop.jobs&action=remove&job=0/0@0/0", 403],
    ["POST", "topic=shop.jobs&action=retry&job=0/0@0/0", 403],
    ["POST", "topic=shop.jobs&action=retryAll", 403],
    ["POST", "topic=shop.jobs&action=removeAll", 403],
    ["POST", "topic=shared&action=cancel&job=0/0", 403],
    ["GET", "topic=shop.jobs&state=dead&skip=0", 403],
    ["POST", "topic=shop.jobs&action=pause", 403],
    ["POST", "topic=shop.jobs&action=drain&state=waiting", 403],
  ] as const) {
    expect([query, (await call(`jobs.json?queue=q&${query}`, method)).status]).toEqual([
      query,
      status,
    ]);
  }
  const pause = async (topic: string) =>
    (await call(`jobs.json?topic=${topic}&schedule=leap-day&action=pause`, "POST")).status;
  expect([await pause("shop.jobs"), await pause("shared")]).toEqual([200, 403]);
  expect(
    JSON.parse((await call("jobs.json?topic=shop.jobs&queue=q&state=waiting")).body),
  ).toMatchObject({ endedCounts: { dead: null } });
  await open("/jobs/shop.jobs/q");
  await button("Resume").waitFor();
  expect(await button("Pause queue").count()).toBe(0);
  await button("dead").click();
  await page.getByRole("alert").getByText("DT_HTTP_DENIED").waitFor();
  expect((await page.waitForResponse(/jobs\.json/u)).status()).toBe(200);
  await button("waiting 0").click();
  await page.getByText("No waiting jobs.").waitFor();
});

test("dead jobs are searched and removed, a running job is canceled, and a finished one shows its duration", async () => {
  const topics = new TopicAdmin(raft, { timeoutMs: TIMEOUT_MS });
  await topics.create({ name: "shop.mail" });
  await topics.create({ name: "shop.dead" });
  const mq = new MqConnection(raft);
  await mq.topic("shop.mail").queue("q").configure({ keepFinishedMs: 3_600_000 });
  await using producer = mq.producer();
  const dead = Array.from({ length: 27 }, (_, at) => `dead-${at}`);
  await producer.sendBatch(
    "shop.mail",
    [...dead, "good", "slow"].map((id) => asJob(id, { id })),
  );
  await using worker = mq.worker("q", "shop.mail", {
    maxTries: 1,
    deadLetterTopic: "shop.dead",
    onError: () => {},
  });
  void worker.run(async ({ value }, job) => {
    if (String(value) === "slow") {
      await once(job.signal, "abort");
    } else if (String(value) !== "good") {
      throw new Error(String(value) === "dead-7" ? `Timeout ${MARKUP}` : "no");
    }
  });
  await open("/jobs/shop.mail/q");
  await button("running 1").click();
  await page.getByText("slow", { exact: true }).first().click();
  await producer.send("shop.mail", asJob("later", { id: "later", delayMs: 3_600_000 }));
  // The busy worker's queue has not checked yet whether that id is a repetition.
  await button("delayed ≈ 1").waitFor();
  await button("waiting ≈ 0").waitFor();
  await button("Cancel job").click();
  await button("Yes, cancel it").click();
  await button("canceled 1").click();
  await shows(".jobs .id", ["slow"]);
  await button("completed 1").click();
  await page.locator(".duration", { hasText: /^took [\d.]+ m?s$/u }).waitFor();

  await button("dead 27").click();
  await shows(".jobs .id", dead.slice(2).toReversed());
  await button("Next").click();
  await shows(".jobs .id", ["dead-1", "dead-0"]);
  await page.getByLabel("Search ids").fill("TIMEOUT <");
  await shows(".jobs .reason", [`Timeout ${MARKUP}`]);
  await page.getByText("Found 1 job.").waitFor();
  await page.getByLabel("Search ids").fill("");
  await button("Remove all dead jobs").click();
  await page.getByLabel("Queue name").fill("q");
  await button("Remove all").click();
  await page.getByText("Removed 27 jobs.").waitFor();
  await button("dead 0").waitFor();
  expect(await mq.deadLetters("shop.dead").next()).toMatchObject({ done: true });
  await expect
    .poll(() => readAudit(raft, { target: "shop.dead", user: "bob", limit: 9 }), SOON)
    .toMatchObject([{ action: "delete-jobs", detail: "removed 27 dead jobs from 0/0 to 0/26" }]);
});

test("a large namespace has pages and folders", async () => {
  const keys = Array.from({ length: 1000 }, (_, i) => `group${i % 10}/part${i % 3}.key${i}`);
  await publish("shop/large", Object.fromEntries(keys.map((key) => [key, "1"])));
  await open("/config/shop/large");
  await button("Next settings").click();
  await page.getByText("26 to 50 of 1000 settings").waitFor();
  expect(await page.locator(".settings li").count()).toBe(25);
  await button("group7/ 100").click();
  await button("part1. 34").click();
  await page.getByText("1 to 25 of 34 settings").waitFor();
  await button("group8/ 100").waitFor();
  await button("All").click();
  await page.getByLabel("Filter settings").fill("key999");
  await shows(".settings bdi", ["group9/part0.key999"]);
});

test("the file view edits, imports and downloads the draft, and keeps masked secrets", async () => {
  const values = {
    "db/pool": "1",
    "db/password": "hunter2",
    "tokens/@0": "t0",
    "tokens/@1": "t1",
    old: "1.10",
  };
  const releases = await publish("shop/file", values, { secrets: ["db/password", "tokens"] });
  const drafted = async (): Promise<object> =>
    Object.fromEntries(
      Array.from((await releases.state()).values, ([key, value]) => [key, String(value)]),
    );
  await open("/config/shop/file");
  await button("File").click();
  const editor = page.getByLabel("Settings file");
  await editor.getByText("pool: 1").waitFor();
  const retype = async (typed: string): Promise<void> => {
    await page.locator(".editor[aria-busy=false]").waitFor();
    await editor.press("ControlOrMeta+a");
    await (typed === "" ? editor.press("Backspace") : page.keyboard.insertText(typed));
  };
  const text = (await editor.locator(".cm-line").allTextContents()).join("\n");
  await button("Search").click();
  await page.getByLabel("Find", { exact: true }).pressSequentially("pool");
  await shows(".cm-searchMatch", ["pool"]);
  await retype("a: 1\nb: [2\nc: 3: 4\n d: }");
  await button("Save to draft").click();
  const [, line] = /line (\d)/u.exec(await page.getByRole("alert").innerText()) ?? [];
  await editor.locator(`.cm-line:nth-child(${line}) .cm-lintRange-error`).first().waitFor();
  expect((await page.getByRole("alert").innerText()).match(/line \d/gu)).toHaveLength(1);
  await expectAccessible(page);
  // The text cannot change while it is being saved.
  await retype("a: 1\n\n\n\n\nb: 2: 3");
  await page.route(/key=shop%2Ffile/u, async (route) => {
    if (route.request().method() === "POST") {
      await editor.press("ControlOrMeta+z");
      await editor.press("x");
    }
    await route.continue();
  });
  await button("Save to draft").click();
  await page.getByRole("alert").filter({ hasText: "line 6" }).waitFor();
  await page.unrouteAll({ behavior: "wait" });
  await button("Save to draft").click({ trial: true });
  expect((await editor.locator(".cm-line").allTextContents()).join("")).toBe("a: 1b: 2: 3");
  expect(text).not.toMatch(/hunter|t0/u);
  for (const [edited, problem] of [
    [text.replace("password", "renamed"), "db/renamed: the value is a mask"],
    [`${text}leak: "******tokens/@0"`, "leak: the value is a mask"],
    ["a: [", "line 1"],
    ["a: 1\n---\nspring.profiles: test\na: 2", "Spring profiles"],
    ["", "no settings"],
  ] as const) {
    await retype(edited);
    await button("Save to draft").click();
    await page.getByRole("alert").filter({ hasText: problem }).waitFor();
  }
  await retype(text.replace("pool: 1", "pool: 2").replace(/.*@0.*\n/u, ""));
  // The edits outlast the session.
  await page.context().clearCookies();
  await page.getByText("Your session has ended").waitFor();
  expect(await editor.isVisible()).toBe(false);
  await page.locator(".log-in").getByLabel("User").fill("bob");
  await page.locator(".log-in").getByLabel("Password").fill(PASSWORD);
  await button("Log in").click();
  await button("Save to draft").click();
  await button("Review 3 changes").waitFor();
  expect(await drafted()).toEqual({
    "db/pool": "2",
    "db/password": "hunter2",
    "tokens/@0": "t1",
    old: "1.10",
  });

  const buffer = Buffer.from("\uFEFFdb.password=******\r\ndb.name=null\r\n", "utf16le");
  await page
    .getByLabel("File to import")
    .setInputFiles({ name: "a.properties", mimeType: "text/plain", buffer });
  await page.getByLabel("Split property names").check();
  await button("Import").click();
  // The file lacks the secret list, which is kept.
  await expect
    .poll(drafted, SOON)
    .toEqual({ "db/password": "hunter2", "db/name": "null", "tokens/@0": "t1" });
  await page.getByLabel("Format of the download").selectOption("properties");
  const download = async (): Promise<string[]> => {
    const [file] = await Promise.all([page.waitForEvent("download"), button("Download").click()]);
    return readFileSync(await file.path(), "utf8")
      .trim()
      .split("\n")
      .toSorted();
  };
  expect(await download()).toEqual([
    "db.name=null",
    "db.password=******",
    "tokens[0]=******tokens/@0",
  ]);
  await button("Reveal secrets").click();
  await button("Mask secrets").waitFor();
  expect(await download()).toEqual(["db.name=null", "db.password=hunter2", "tokens[0]=t1"]);
});

test("two namespaces are compared under the secrets and permissions of both", async () => {
  await publish("shop/staging", { same: "1", pool: "1", token: "hunter1" });
  await publish(
    "shop/production",
    { same: "1", pool: "9", token: "hunter2" },
    { secrets: ["token"] },
  );
  await publish("foreign-app", { a: "1" });
  await open("/config/shop/staging");
  await button("Compare").click();
  await page.getByLabel("Compare the live release").selectOption("shop/production");
  await shows(".differences tbody tr", ["pool 1 9", "token •••••• masked •••••• masked"]);
  expect((await call("config/shop/staging?other=%22foreign-app%22")).status).toBe(403);
  const file = encodeURIComponent('{"download":"json"}');
  expect((await call(`config/shop/production?file=${file}&reveal`)).body).toContain("hunter2");
  expect(await readAudit(raft, { target: "shop/production", user: "bob", limit: 9 })).toMatchObject(
    [{ action: "reveal" }],
  );
});

test("a rolling release shows its wave and its failure, and is audited", async () => {
  const releases = await publish("shop/waves", { a: "1" });
  using settings = await follow("shop/waves", "eu");
  await draft("shop/waves", { a: "2" });
  await open("/config/shop/waves");
  await page.getByLabel("In waves").check();
  await page.getByLabel("Healthy seconds").fill("3600");
  await button("Publish").click();
  await page
    .getByText("Release 2 is rolling out. In wave 3 of 3, 1 instance must run it")
    .waitFor();
  await expect.poll(() => page.evaluate("scrollY"), SOON).toBe(0);
  await button("Skip remaining waves").waitFor();
  await expect.poll(() => releases.instances(), SOON).toMatchObject([{ release: 2 }]);
  settings.reject("too slow");
  await page
    .getByText(/Release 2 failed in wave 3, and release 1 was restored: .*too slow/u)
    .waitFor();
  await shows(".waves .failed, .time-line .tag", ["100 % Wave 3: failed", "live", "failed"]);
  const records = await readAudit(raft, { target: "shop/waves", limit: 9 });
  expect(records.map(({ user, action, detail }) => `${user} ${action} ${detail}`)).toEqual([
    "scram:root rollback release 1; automatic, because release 2 failed in wave 3",
    'scram:bob publish release 2; release 2 for {"percent":100}; wave 3',
    "scram:root publish release 1",
  ]);
});

test("a stopped rollout restores the previous release, and its release is not offered as a rollback", async () => {
  const releases = await publish("shop/stop", { a: "1" });
  using settings = await follow("shop/stop", "eu");
  using _odd = await follow("shop/stop", MARKUP);
  await expect.poll(() => releases.instances(), SOON).toHaveLength(2);
  const rolling = { waves: [50, 100], healthyMs: 3_600_500, timeoutMs: 900_000, maxFailures: 1 };
  await publish("shop/stop", { a: "2" }, { rolling });
  await open("/config/shop/stop");
  await shows(".waves li", ["50 % Wave 1: running", "100 % Wave 2: pending"]);
  await shows(".fleet dt", ["1 on release 1", "1 on release 2"]);
  await page.locator(".fleet").getByText(MARKUP).waitFor();
  await button("Stop").click();
  await expectAccessible(page);
  await button("Stop and restore release 1").click();
  await shows(".fleet dt", ["2 on release 1"]);
  expect(settings.current).toEqual({ a: 1 });
  expect(await releases.history(1)).toMatchObject([
    { kind: "rollback", release: 1, rules: [], author: "bob" },
  ]);
  expect((await call("config/shop/stop", "POST", { action: "stop", release: 2 })).body).toContain(
    "DT_HTTP_CHANGED",
  );
  await publish("shop/stop", { a: "3" });
  await shows(".time-line :is(.tag, button)", ["live", "stopped", "Try 2 again", "Roll back to 1"]);
  await button("Try 2 again").click();
  await button("Release").click();
  await shows(".waves li", ["50 % Wave 1: running", "100 % Wave 2: pending"]);
  expect((await releases.state()).current?.rollout).toMatchObject({ release: 2, ...rolling });
});

test("the rollback to the previous live release is offered beside the live one", async () => {
  await publish("shop/far", { a: "1" });
  for (let canary = 1; canary < 9; canary++) {
    await publish("shop/far", { a: `c${canary}` }, { only: { percent: canary } });
  }
  const releases = await publish("shop/far", { a: "2" });
  await open("/config/shop/far");
  await page.locator(".time-line .live").getByRole("button", { name: "Roll back to 1" }).click();
  await button("Roll back").click();
  await expect.poll(async () => (await releases.state()).current?.release).toBe(1);
});

test("a deleted key has a history, from which a text is edited and a binary value restored", async () => {
  const [key, bytes] = ["teams/shop/gone", Buffer.from([0xff, 0])];
  await kv.put(key, "text");
  await kv.put(key, bytes);
  await kv.delete(key);
  await open(`/keys/${key}`);
  await page.getByText("This key does not exist.").waitFor();
  await page.getByText("History").click();
  await button("Restore this version").click();
  await page.getByText("2 bytes of binary data.").waitFor();
  expect(await kv.get(key)).toMatchObject({ value: bytes });
  await button("Edit this version").click();
  await button("Save").click();
  await expect.poll(() => kv.get(key)).toMatchObject({ value: Buffer.from("text") });
  expect((await call("browse?key=teams/foreign/job&past")).status).toBe(403);
  expect((await call("browse?key=config/shop/db/draft&past")).body).not.toContain("hunter");
});

test("a reader of one namespace sees no actions", async () => {
  await publish("readonly", { a: "1" });
  await draft("readonly", { a: "2" });
  for (const key of new ReleaseKeys("readonly").own) {
    await acl.grant("shop", "read", key);
  }
  await open("/config");
  await page.getByRole("link", { name: "readonly" }).click();
  await page.getByText("From release 1 to release 2").waitFor();
  await shows("main button:visible", ["Settings", "File", "Compare", "Review 1 change"]);
  await button("File").click();
  await shows("main section button:visible", ["Search", "Download"]);
  expect(await page.getByRole("link", { name: /Audit|Services/u }).count()).toBe(0);
});
