// Two users share one node, which is a process so that it can be frozen and killed. Only ann is an administrator.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterAcl, CONFIG_GROUP_ID } from "@dt/cluster";
import { readAudit } from "@dt/cluster/internal";
import { KvClient, Releases } from "@dt/kv";
import { MqConnection } from "@dt/mq/internal";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { makeScramSecret, scramCredentials } from "@dt/rpc";
import { needs, TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { chromium, type Browser, type Locator, type Page } from "playwright-core";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { CHROMIUM } from "./scratch-page.ts";
import { ServerProcess, writeConfig } from "./server-process.ts";

const PASSWORD = "correct-horse";
const BROWSER = needs("Chromium", CHROMIUM !== null);
let browser: Browser | undefined;

afterAll(() => browser?.close());

async function startTeam() {
  const directory = scratchDirectory();
  const secret = await makeScramSecret(PASSWORD, { iterations: 4096 });
  writeFileSync(join(directory, "users"), `ann ${secret}\nbob ${secret}\nnode ${secret}\n`);
  writeFileSync(join(directory, "password"), PASSWORD);
  const [port = 0, httpPort = 0] = await freePorts(2);
  const config = writeConfig(directory, port, {
    http: { listen: { port: httpPort }, console: true },
    auth: {
      usersFile: "users",
      self: { user: "node", passwordFile: "password" },
      members: ["scram:node"],
      admins: ["scram:ann", "scram:node"],
    },
  });
  const start = async (): Promise<ServerProcess> => {
    const started = new ServerProcess(["--config", config]);
    await started.untilLogged("serving");
    return started;
  };
  const server = await start();
  const rpc = { auth: scramCredentials("ann", PASSWORD) };
  const raft = new RaftClient({ endpoints: `127.0.0.1:${port}`, timeoutMs: TIMEOUT_MS, rpc });
  onTestFinished(() => raft.close());
  const kv = new KvClient(raft, { groupId: CONFIG_GROUP_ID });
  const acl = new ClusterAcl(raft);
  await until("the ACL", () => acl.turn(true).then(String, () => null));
  await acl.grant("dev", "write", "/");
  await acl.assign("scram:bob", ["dev"]);
  const address = `http://127.0.0.1:${httpPort}/console/#`;
  return {
    server,
    start,
    raft,
    kv,
    address,
    /** Logs in with a browser profile of the user's own. */
    visit: async (user: string, place: string): Promise<Page> => {
      browser ??= await chromium.launch({ executablePath: CHROMIUM ?? "", args: ["--no-sandbox"] });
      const context = await browser.newContext();
      onTestFinished(() => context.close());
      context.setDefaultTimeout(TIMEOUT_MS);
      const page = await context.newPage();
      await page.goto(address + place);
      await logIn(page, user);
      return page;
    },
    publish: async (name: string, values: Record<string, string>, secrets: string[] = []) => {
      const releases = new Releases(kv, name);
      const stored = Object.entries(values).map(([key, text]) => [key, Buffer.from(text)] as const);
      await releases.replace(await releases.state(), new Map(stored), { author: "ci", secrets });
      return async (): Promise<object> =>
        Object.fromEntries(
          Array.from((await releases.state()).values, ([key, value]) => [key, String(value)]),
        );
    },
  };
}

async function logIn(page: Page, user: string): Promise<void> {
  await page.locator(".log-in").getByLabel("User").fill(user);
  await page.locator(".log-in").getByLabel("Password").fill(PASSWORD);
  await button(page, "Log in").click();
  await page.locator(".user").getByText(user).waitFor();
}

function button(page: Page | Locator, name: string): Locator {
  return page.getByRole("button", { name, exact: true });
}

/** Runs a step that must ask about unsaved edits. */
async function deciding(page: Page, isDiscarded: boolean, step: Locator): Promise<void> {
  const asked = page.waitForEvent("dialog");
  await Promise.all([step.click(), asked.then((it) => (isDiscarded ? it.accept() : it.dismiss()))]);
}

async function retype(page: Page, text: string): Promise<void> {
  await page.locator(".editor[aria-busy=false] .cm-line").first().waitFor();
  await page.getByLabel("Settings file").press("ControlOrMeta+a");
  await page.keyboard.press("Backspace");
  await page.keyboard.insertText(text);
}

test("an action changes only the object that its page names", BROWSER, async () => {
  const { kv, raft, address, visit } = await startTeam();
  for (const key of ["victim", "./victim", "r/a", "./r/a", "..", "a\n  b"]) {
    await kv.put(key, key);
  }
  const page = await visit("ann", "/keys");
  for (const [key, typed = key] of [
    ["./victim"],
    ["./r"],
    ["."],
    [".."],
    ["a\n  b", String.raw`"a\n\u0020\u0020b"`],
  ] as const) {
    await page.goto(`${address}/keys/${encodeURIComponent(key)}`);
    await page.getByRole("heading", { name: key.replace("./", ""), exact: true }).waitFor();
    await page.locator("summary", { hasText: "Delete" }).click();
    await page.getByLabel("Name of the key to delete").fill(typed);
    await button(page, "Delete").click();
    await page.waitForURL(`${address}/keys/${key.startsWith("./") ? "." : ""}`);
  }
  const { entries } = await kv.listKeys("", { recursive: true });
  expect(entries.map(({ key }) => key)).toEqual(["r", "r/a", "victim"]);

  await page.goto(`${address}/config/${encodeURIComponent("./web")}`);
  await page.getByLabel("Key", { exact: true }).fill("port");
  await button(page, "Add to draft").click();
  await page.getByLabel("Comment").fill("why");
  await deciding(page, false, page.getByRole("link", { name: "Keys" }));
  await page.getByLabel("Comment").fill("");
  expect([await kv.get("config/web"), (await kv.get("config/./web"))?.kind]).toEqual([
    null,
    "directory",
  ]);

  const mq = new MqConnection(raft);
  for (const topic of ["mail", "sms"]) {
    await mq.createTopic(topic);
    await mq.schedules(topic).set("a", { name: "tick", cron: "0 0 29 2 *" });
  }
  await page.getByRole("link", { name: "Jobs" }).click();
  await button(page.getByRole("row", { name: "tick on mail" }), "Remove").click();
  await page.getByLabel("Schedule name").fill("tick");
  await button(page.getByRole("row", { name: "tick on sms" }), "Remove").click();
  await page.getByText("This removes the schedule tick of the topic sms.").waitFor();
  expect(await page.getByLabel("Schedule name").inputValue()).toBe("");
  await page.getByLabel("Schedule name").fill("tick");
  await mq.schedules("sms").set("newer", { name: "tick", cron: "0 0 29 2 *" });
  await button(page, "Remove schedule").click();
  await page.getByText("someone has changed the schedule tick").waitFor();
  expect(await mq.schedules("sms").list()).toHaveLength(1);

  for (const [key, written] of [
    ["victim", "victim"],
    ["r", "r/b/c"],
  ] as const) {
    await page.goto(`${address}/keys/${key}`);
    await page.getByRole("heading", { name: key, exact: true }).waitFor();
    await page.locator("summary", { hasText: "Delete" }).click();
    await page.getByLabel("Name of the key to delete").fill(key);
    await kv.put(written, "newer");
    await button(page, "Delete").click();
    await page.getByText("so nothing was deleted").waitFor();
    expect(await kv.get(written)).not.toBeNull();
  }
});

test(
  "two users edit one draft, and neither replaces the other's value unasked",
  BROWSER,
  async () => {
    const { visit, publish } = await startTeam();
    const drafted = await publish("web", {
      pool: "1",
      port: "80",
      "hosts/@0": "a",
      "hosts/@1": "b",
    });
    const [ann, bob] = [await visit("ann", "/config/web"), await visit("bob", "/config/web")];
    const type = async (page: Page, key: string, text: string): Promise<void> => {
      await button(page, `Edit ${key}`).click();
      await page.getByRole("textbox", { name: key, exact: true }).fill(text);
    };
    const save = (page: Page): Promise<void> => button(page, "Save to draft").click();
    const conflicts = (): Promise<string[]> => ann.locator(".conflict tbody td").allInnerTexts();
    await type(ann, "pool", "100");
    await type(bob, "pool", "200");
    await save(bob);
    await button(ann, "Review 1 change").waitFor();
    await save(ann);
    await expect.poll(conflicts).toEqual(["pool", "200", "100"]);
    expect(await drafted()).toMatchObject({ pool: "200" });
    await button(ann, "Replace with mine").click();
    await expect.poll(drafted).toMatchObject({ pool: "100" });

    // Ann removes an item and changes the pool. Bob appends an item and changes the port.
    for (const page of [ann, bob]) {
      await button(page, "File").click();
      await page.getByLabel("Settings file").getByText("pool: 100").waitFor();
    }
    await retype(ann, "{hosts: [b], pool: 5, port: 80}");
    await retype(bob, "{hosts: [a, b, c], pool: 100, port: 81}");
    await save(bob);
    await expect.poll(drafted).toMatchObject({ port: "81" });
    await save(ann);
    await expect
      .poll(conflicts)
      .toEqual(["hosts/@0", "a", "b", "hosts/@1", "b", "", "hosts/@2", "c", ""]);
    await button(ann, "Keep editing").click();
    await deciding(ann, false, ann.getByRole("link", { name: "Keys" }));
    await ann.waitForURL(/#\/config\/web$/u);
    await save(ann);
    await button(ann, "Replace with mine").click();
    await expect.poll(drafted).toEqual({ "hosts/@0": "b", pool: "5", port: "81" });
  },
);

test("an edit of a key outlasts another user's write and deletion", BROWSER, async () => {
  const { kv, visit } = await startTeam();
  await kv.put("file", "1\n2\n3");
  const [ann, bob] = [await visit("ann", "/keys/file"), await visit("bob", "/keys/file")];
  const lines = async (selector: string): Promise<string[]> =>
    (await ann.locator(`${selector} :is(.added, .removed)`).allInnerTexts()).map((it) => it.trim());
  await ann.getByLabel("Value").fill("ann\n2\n3");
  await bob.getByLabel("Value").fill("1\n2\nbob");
  await button(bob, "Save").click();
  await expect.poll(() => lines(".conflict")).toEqual(["- 3", "+ bob"]);
  expect(await lines("h2 + .compared")).toEqual(["- 1", "+ ann"]);
  expect(await button(ann, "Save").count()).toBe(0);
  await kv.delete("file");
  await ann.getByText("Someone has deleted this key").waitFor();
  await button(ann, "Replace with mine").click();
  await expect.poll(() => kv.get("file")).toMatchObject({ value: Buffer.from("ann\n2\n3") });
});

test("masking hides every secret, and a mark follows its value in a list", BROWSER, async () => {
  const { raft, visit, publish } = await startTeam();
  await publish("other", { a: "1" });
  await publish("web", { "tok/@0": "hunter1", "tok/@1": "hunter2" }, ["tok/@0", "tok/@1"]);
  const [ann, bob] = [await visit("ann", "/config/web"), await visit("bob", "/config/web")];
  await button(ann, "Compare").click();
  await ann.getByLabel("Compare the live release").selectOption("other");
  await button(ann, "File").click();
  await button(ann, "Reveal secrets").click();
  await ann.getByLabel("Settings file").getByText("hunter1").waitFor();
  await retype(ann, "tok: [new, hunter1, hunter2]");
  await button(ann, "Save to draft").click();
  await bob.locator(".draft").getByText("tok/@2").waitFor();
  expect(await bob.content()).not.toContain("hunter");
  await ann.getByLabel("Settings file").getByText("- new").waitFor();
  await retype(ann, "{tok: [new, hunter1, hunter2], copied: hunter1}");
  await button(ann, "Save to draft").click();
  await ann
    .getByRole("alert")
    .getByText("this would show the value of the secret tok/@1")
    .waitFor();
  await retype(ann, "tok: [hunter2]");
  await deciding(ann, true, button(ann, "Mask secrets"));
  await ann.getByLabel("Settings file").getByText("******tok/@2").waitFor();
  expect(await ann.getByText("hunter").count()).toBe(0);
  expect(await readAudit(raft, { action: "reveal", limit: 9 })).toMatchObject([{ target: "web" }]);
  await button(ann, "Reveal secrets").click();
  await ann.getByLabel("Settings file").getByText("hunter1").waitFor();
  await expect.poll(() => readAudit(raft, { action: "reveal", limit: 9 })).toHaveLength(2);
});

test("a tab never acts as another tab's user, and a failed log out says so", BROWSER, async () => {
  const { address, visit } = await startTeam();
  const first = await visit("bob", "/keys");
  const second = await first.context().newPage();
  await second.goto(`${address}/keys`);
  await second.getByRole("heading", { name: "All keys" }).waitFor();
  // The second tab notices nothing until the first has logged in again.
  const isAwake = Promise.withResolvers<void>();
  await second.route("**/console/*", (route) => isAwake.promise.then(() => route.continue()));
  await button(first, "Log out").click();
  await logIn(first, "ann");
  isAwake.resolve();
  await second.getByText("Another tab is logged in as ann.").waitFor();
  await button(second, "Log out").click();
  await second.getByText("Another tab").waitFor({ state: "detached" });
  await first.reload();
  await logIn(first, "ann");

  await first.context().setOffline(true);
  await button(first, "Log out").click();
  await first.getByText("You are still logged in").waitFor();
  expect(await first.getByLabel("Password").count()).toBe(0);
});

test(
  "a frozen or dead node is not shown as healthy, and edits outlast a restart and a reload of the users",
  BROWSER,
  async () => {
    const { server, start, visit, publish } = await startTeam();
    const drafted = await publish("web", { pool: "1", port: "80" });
    const [ann, bob] = [await visit("ann", "/"), await visit("bob", "/config/web")];
    await button(bob, "Edit pool").click();
    await bob.getByRole("textbox", { name: "pool" }).fill("2");
    await publish("web", { pool: "1", port: "81" });
    const healthy = ann.getByText("The only node is up.");
    const expectUnknown = async (reason: string): Promise<void> => {
      await ann.getByText(new RegExp(`${reason}. This is the state of \\d+ s ago`, "u")).waitFor();
      expect(await ann.locator(".health.bad").innerText()).toContain("state is unknown");
      expect(await ann.locator(".figures").innerText()).not.toMatch(/of 1/u);
    };
    await healthy.waitFor();
    server.kill("SIGSTOP");
    await expectUnknown("The node is not responding");
    server.kill("SIGCONT");
    await healthy.waitFor();
    server.kill("SIGKILL");
    await expectUnknown("The last update failed");
    await server.exit;

    const restarted = await start();
    await logIn(bob, "bob");
    restarted.kill("SIGHUP");
    await logIn(bob, "bob");
    // The node no longer knows the state in which the edit began.
    await button(bob, "Save to draft").click();
    await button(bob, "Replace with mine").click();
    await expect.poll(drafted).toEqual({ pool: "2", port: "81" });
  },
);

test(
  "a page that nobody touches notices a frozen node, and stops its countdowns",
  BROWSER,
  async () => {
    const { server, kv, visit } = await startTeam();
    await kv.put("held", "1", { lease: await kv.leases.grant(600_000) });
    const page = await visit("ann", "/locks");
    await page.clock.install();
    await page.reload();
    await page.getByRole("row", { name: "held" }).waitFor();
    const polled = page.waitForResponse(/console\/leases/u);
    await page.clock.fastForward(120_000);
    await (await polled).finished();
    server.kill("SIGSTOP");
    await page.clock.runFor(11_000);
    await page.getByRole("row", { name: "held unknown" }).waitFor({ timeout: 10_000 });
    server.kill("SIGCONT");
  },
);
