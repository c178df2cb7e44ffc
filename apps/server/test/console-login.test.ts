import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterAcl } from "@dt/cluster";
import { RaftClient } from "@dt/raft";
import { makeScramSecret, scramCredentials } from "@dt/rpc";
import { needs, TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { chromium } from "playwright-core";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { findChromium } from "./e2e/find-chromium.ts";
import { CHROMIUM, scratchPage } from "./e2e/scratch-page.ts";
import { ask, startNodes, type Asked, type AtEnd, type MonitoredNode } from "./monitored-nodes.ts";

const PASSWORD = "correct horse";
const ends: (() => void | Promise<void>)[] = [];
const atEnd: AtEnd = (end) => void ends.unshift(end);
let node: MonitoredNode;

beforeAll(async () => {
  const directory = scratchDirectory(atEnd);
  const secret = await makeScramSecret(PASSWORD, { iterations: 4096 });
  const users = ["alice", "bob", "node"].map((name) => `${name} ${secret}\n`);
  writeFileSync(join(directory, "users"), users.join(""));
  writeFileSync(join(directory, "password"), PASSWORD);
  const auth = {
    usersFile: "users",
    self: { user: "node", passwordFile: "password" },
    members: ["scram:node"],
    admins: ["scram:alice"],
  };
  const [started] = await startNodes(1, 1, { auth, http: { console: true } }, directory, atEnd);
  node = started as MonitoredNode;
  const isReady = async (): Promise<true | null> =>
    (await ask(node.httpPort, "/readyz")).status === 200 || null;
  await until("a leader", isReady);
});

afterAll(async () => {
  for (const end of ends) {
    await end();
  }
});

function send(method: string, path: string, headers: Record<string, string>): Promise<Asked> {
  return ask(node.httpPort, path, { method, headers, ...(method === "PUT" ? { body: "x" } : {}) });
}

interface LoggedIn {
  readonly cookie: string;
  readonly token: string;
}

async function logIn(user: string): Promise<LoggedIn> {
  const credentials = Buffer.from(`${user}:${PASSWORD}`).toString("base64");
  const response = await send("POST", "/console/session", {
    Authorization: `Basic ${credentials}`,
  });
  const [cookie = ""] = response.headers["set-cookie"] ?? [];
  expect(cookie).toMatch(/; Path=\/; HttpOnly; SameSite=Strict$/u);
  const { token, user: name } = JSON.parse(response.body);
  expect(name).toBe(user);
  return { cookie: cookie.split(";")[0] ?? "", token };
}

it("a session reads with its cookie, writes only with its token, and ends at logout", async () => {
  const { cookie, token } = await logIn("alice");
  const forged = await send("PUT", "/v1/kv/a", { cookie });
  expect([forged.status, JSON.parse(forged.body).code]).toEqual([403, "DT_HTTP_TOKEN"]);
  expect((await send("GET", "/v1/kv/a", { cookie })).status).toBe(404);
  expect((await send("PUT", "/v1/kv/a", { cookie, "Dt-Token": token })).status).toBe(200);
  expect((await send("GET", "/v1/kv/a", { cookie })).status).toBe(200);
  expect((await send("DELETE", "/console/session", { cookie, "Dt-Token": token })).status).toBe(
    200,
  );
  expect((await send("GET", "/v1/kv/a", { cookie })).status).toBe(401);
});

it("only logged-in administrators see the cluster", async () => {
  const { cookie } = await logIn("bob");
  const admin = await logIn("alice");
  for (const path of ["/console/overview", "/console/cluster", "/console/load"]) {
    const rejected = await send("GET", path, { cookie });
    expect([rejected.status, JSON.parse(rejected.body).code]).toEqual([403, "DT_HTTP_DENIED"]);
    expect(await send("GET", path, { cookie: admin.cookie })).toMatchObject({
      status: 200,
      body: expect.stringContaining('{"'),
    });
    expect((await send("GET", path, {})).status).toBe(401);
  }
});

it("the console is disabled unless it is configured", async () => {
  const [plain] = await startNodes(1, 1, { http: { api: true } }, scratchDirectory(atEnd), atEnd);
  for (const path of ["/", "/console/", "/console/session", "/console/overview"]) {
    expect([path, (await ask(plain?.httpPort ?? 0, path)).status]).toEqual([path, 404]);
  }
});

it("the console gets no Basic challenge, and other clients do", async () => {
  const ofPage = await send("GET", "/console/session", { "Dt-Console": "1" });
  expect([ofPage.status, ofPage.headers["www-authenticate"]]).toEqual([401, undefined]);
  const other = await send("GET", "/v1/kv/a", {});
  expect(other.headers["www-authenticate"]).toContain("Basic");
});

it("the page runs only its own scripts and cannot be framed", async () => {
  const page = await send("GET", "/console/", {});
  expect(page.headers["content-security-policy"]).toMatch(
    /default-src 'none'; script-src 'self';/u,
  );
  expect(page.headers["content-security-policy"]).toContain("frame-ancestors 'none'");
  expect(page.body).not.toMatch(/<script>|onload=|style=/u);
  const first = await send("GET", "/", {});
  expect([first.status, first.headers.location]).toEqual([302, "/console/"]);
  expect((await send("GET", "/console/other", {})).status).toBe(404);
});

it("a user with permission on one configuration namespace can work with it", async () => {
  const raft = new RaftClient({
    endpoints: [{ host: "127.0.0.1", port: node.port }],
    rpc: { auth: scramCredentials("alice", PASSWORD) },
  });
  atEnd(() => raft.close());
  const acl = new ClusterAcl(raft);
  await until("the ACL", () => acl.turn(true).then(String, () => null));
  await acl.assign("scram:bob", ["web"]);
  await acl.grant("web", "read", "config/web");
  const { cookie, token } = await logIn("bob");
  const path = "/console/config/web";
  const act = (action: object): Promise<Asked> => {
    const headers = { cookie, "Dt-Token": token };
    return ask(node.httpPort, path, { method: "POST", headers, body: JSON.stringify(action) });
  };
  expect((await send("GET", path, { cookie })).status).toBe(200);
  expect((await send("GET", "/console/config/webshop", { cookie })).status).toBe(403);
  const read = async (): Promise<string> =>
    JSON.parse((await send("GET", path, { cookie })).body).seen;
  const edit = {
    action: "edit",
    seen: await read(),
    edits: [{ op: "put", key: "color", value: "blue" }],
  };
  expect((await act(edit)).status).toBe(403);
  await acl.grant("web", "write", "config/web");
  expect((await act(edit)).status).toBe(200);
  expect((await act({ action: "publish", seen: await read() })).status).toBe(200);
  await acl.turn(false);
});

it("a session that ends in one tab ends in all", async (context) => {
  const executablePath = findChromium();
  if (executablePath === null) {
    context.skip("needs Chromium");
    return;
  }
  const browser = await chromium.launch({ executablePath, args: ["--no-sandbox"] });
  atEnd(() => browser.close());
  const tabs = await browser.newContext();
  tabs.setDefaultTimeout(TIMEOUT_MS);
  const address = `http://127.0.0.1:${node.httpPort}/console/`;
  const first = await tabs.newPage();
  await first.goto(`${address}#/keys`);
  await first.getByLabel("User").fill("alice");
  await first.getByLabel("Password").fill("wrong");
  await first.getByRole("button", { name: "Log in" }).click();
  await first.getByRole("alert").getByText("Check the user name and password.").waitFor();
  await first.getByLabel("Password").fill(PASSWORD);
  await first.getByRole("button", { name: "Log in" }).click();
  await first.getByRole("heading", { name: "All keys" }).waitFor();
  const second = await tabs.newPage();
  await second.goto(address);
  await second.getByRole("button", { name: "Log out" }).click();
  await second.getByLabel("Password").waitFor();
  await first.bringToFront();
  await first.getByLabel("Password").waitFor();
});

it("a request with the token of another session is rejected, and a login ends the earlier session", async () => {
  const [bob, alice] = [await logIn("bob"), await logIn("alice")];
  const mixed = { cookie: alice.cookie, "Dt-Token": bob.token };
  expect((await send("GET", "/console/overview", mixed)).status).toBe(401);
  const Authorization = `Basic ${btoa(`alice:${PASSWORD}`)}`;
  await send("POST", "/console/session", { cookie: bob.cookie, Authorization });
  expect((await send("GET", "/console/session", { cookie: bob.cookie })).status).toBe(401);
});

it("a key is named in the path or in a parameter, and exactly", async () => {
  const headers = { Authorization: `Basic ${btoa(`alice:${PASSWORD}`)}` };
  const put = async (path: string) => JSON.parse((await send("PUT", path, headers)).body);
  expect(await put("/v1/kv/?key=../a+b")).toMatchObject({ key: "../a b" });
  expect(await put("/v1/kv/a?key=b")).toMatchObject({ code: "DT_HTTP_REQUEST" });
  expect(await put("/v1/kv/?store=config&key=%FF")).toMatchObject({ code: "DT_KV_KEY_UTF8" });
});

// This test is the last, because it leaves the clock of this process advanced.
it(
  "an idle session expires, and its page keeps the unsaved text",
  needs("Chromium", CHROMIUM !== null),
  async () => {
    const page = await scratchPage();
    await page.goto(`http://127.0.0.1:${node.httpPort}/console/#/keys/idle`);
    const enter = async (): Promise<void> => {
      await page.getByLabel("User").fill("alice");
      await page.getByLabel("Password").fill(PASSWORD);
      await page.getByRole("button", { name: "Log in" }).click();
    };
    await enter();
    await page.getByLabel("Value").fill("unsaved");
    const now = performance.now.bind(performance);
    vi.spyOn(performance, "now").mockImplementation(() => now() + 31 * 60_000);
    await page.getByText("Your session has ended").waitFor();
    await enter();
    await page.getByRole("button", { name: "Create" }).waitFor();
    expect(await page.getByLabel("Value").inputValue()).toBe("unsaved");
  },
);
