// Creates the screenshots for docs/operations/console.md: node console-screenshots.kit.js DIRECTORY [REVIEW]
// The directory REVIEW gets every page on a desktop and a phone in both themes, with a shorter load.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { acquireLock, KvClient, openSettings, Releases } from "@dt/kv";
import { asJob } from "@dt/mq";
import { MqConnection } from "@dt/mq/internal";
import { RaftClient } from "@dt/raft";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { chromium, type Page } from "playwright-core";
import { z } from "zod";
import { startCluster } from "../../src/index.ts";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { TopicAdmin } from "@dt/mq/broker";
import { PROGRAM, startServices } from "./console-services.ts";
import { findChromium } from "./find-chromium.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const SIZE = { width: 1280, height: 860 };
/** The overview is captured while the load is still running. */
const LAST_MS = 15_000;

const [target = "docs/pictures", review] = process.argv.slice(2);
/** The duration of the load that fills the charts. */
const LOAD_MS = review === undefined ? 135_000 : 40_000;
const executablePath = findChromium();
if (executablePath === null) {
  throw new Error("chromium is not installed");
}
mkdirSync(target, { recursive: true });
const directory = temporaryDirectory();
const cluster = await startCluster({
  directory: directory.path,
  http: true,
  zones: 3,
  program: PROGRAM,
});
const raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: TIMEOUT_MS });
const kv = new KvClient(raft, { groupId: CONFIG_GROUP_ID });
const mq = new MqConnection(raft);
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox"] });
try {
  const page = await browser.newPage({ viewport: SIZE });
  page.setDefaultTimeout(TIMEOUT_MS);
  // The editor's picture leaves unsaved text.
  page.on("dialog", (dialog) => void dialog.accept());
  await takeForReview(page, "empty", ["keys", "config", "queue", "locks", "jobs", "services"]);
  await publishSettings();
  await rollOut();
  await writeKeys();
  const working = work();
  await sleep(LOAD_MS - LAST_MS);
  await take(page, "overview", "/", "Latency in milliseconds");
  await working;
  await take(page, "keys", "/keys/shop%2Fcheckout", "Written", async () => {
    await page.getByText("History").click();
    await page.getByText("No older versions.").waitFor();
  });
  await take(page, "rollout", "/config/shop", "Stop");
  await take(page, "editor", "/config/shop", "Stop", async () => {
    await page.getByRole("button", { name: "File" }).click();
    await page.getByLabel("Settings file").getByText("timeoutMs").first().click();
    await page.keyboard.press("End");
    await page.keyboard.type(": 5");
    await page.getByRole("button", { name: "Save to draft" }).click();
    await page.locator(".cm-lintRange-error").first().waitFor();
    await page.evaluate('document.querySelector(".tabs").scrollIntoView({ block: "center" })');
  });
  await takeForReview(page, "editor", [null]);
  await take(page, "queue", "/queue/orders", "Consumer group lag in messages");
  await take(page, "nodes", "/nodes", "Maintenance", async () => {
    await page.getByLabel("Node", { exact: true }).selectOption("2");
  });
  await failJobs();
  await take(page, "jobs", "/jobs/mail/mailer", "Pause queue", async () => {
    await page.getByRole("button", { name: /^dead \d/u }).click();
    await page.getByText("welcome-ben", { exact: true }).click();
  });
  await takeForReview(page, "dead", [null]);
  await takeForReview(page, "page", [
    "",
    "nodes",
    "keys/shop",
    "keys/shop/checkout",
    "config",
    "config/web",
    "config/shop",
    "queue",
    "queue/orders",
    "jobs",
    "locks",
    "audit",
  ]);
  await page.goto(addressOf("/jobs/orders/invoices"));
  await page.getByRole("button", { name: /^completed/u }).click();
  await takeForReview(page, "completed", [null]);
  await startServices(cluster, raft);
  await take(page, "services", "/services", "diverged");
  await takeForReview(page, "services", [null]);
} finally {
  await browser.close();
  await raft.close();
  await cluster.close();
  directory.remove();
}

async function publishSettings(): Promise<void> {
  const releases = new Releases(kv, "web");
  const put = (key: string, value: string) => ({ op: "put", key, value }) as const;
  await releases.edit(
    [put("port", "8080"), put("db/host", "10.0.0.5"), put("db/password", "example")],
    "ann",
  );
  await releases.publish(await releases.state(), {
    author: "ann",
    comment: "first settings",
    secrets: ["db/password"],
  });
  const schema = z.looseObject({});
  for (const [at, zone] of ["eu", "eu", "us"].entries()) {
    const instance = { id: `web-${at + 1}`, labels: { zone }, addresses: [`10.0.1.${at + 1}`] };
    await openSettings(kv, {
      schema,
      namespace: "web",
      releases: true,
      instance,
      onProblem: () => {},
    });
  }
  await releases.edit([put("port", "8081")], "ben");
  const only = { labels: { zone: "us" } };
  await releases.publish(await releases.state(), { author: "ben", comment: "try a port", only });
  await releases.edit([put("db/host", "db-1.internal")], "ann");
}

/** A large namespace, with a release that has failed and one that is in its first wave. */
async function rollOut(): Promise<void> {
  const releases = new Releases(kv, "shop");
  const publish = async (
    comment: string,
    values: readonly (readonly [string, string])[],
    healthyMs?: number,
  ): Promise<void> => {
    await releases.edit(
      values.map(([key, value]) => ({ op: "put", key, value })),
      "ann",
    );
    const rolling = healthyMs === undefined ? undefined : { healthyMs };
    await releases.publish(await releases.state(), { author: "ann", comment, rolling });
  };
  const parts = ["cart", "catalog", "checkout", "mail", "payment", "search", "shipping", "users"];
  await publish(
    "first settings",
    parts.flatMap(
      (part, at) =>
        [
          [`${part}/db/host`, `${part}-db.internal`],
          [`${part}/db/pool`, String(10 + at)],
          [`${part}/cache/seconds`, "300"],
          [`${part}/cache/enabled`, "true"],
          [`${part}/timeoutMs`, "2500"],
        ] as const,
    ),
  );
  const schema = z.looseObject({ cart: z.looseObject({ timeoutMs: z.number() }) });
  for (let at = 1; at <= 40; at++) {
    const instance = { id: `shop-${at}`, labels: { zone: at % 2 === 0 ? "eu" : "us" } };
    await openSettings(kv, {
      schema,
      namespace: "shop",
      releases: true,
      instance,
      onProblem: () => {},
    });
  }
  await publish("a larger pool for the sale", [["cart/db/pool", "40"]]);
  await publish("a shorter timeout", [["cart/timeoutMs", "2s"]], 600_000);
  await until(
    "the rollback",
    async () => (await releases.state()).current?.rollout?.state === "failed" || null,
  );
  await publish("the timeout as a number", [["cart/timeoutMs", "2000"]], 600_000);
}

async function writeKeys(): Promise<void> {
  const text = (percent: number): string => JSON.stringify({ enabled: true, percent }, null, 2);
  for (const percent of [5, 20, 50]) {
    await kv.put("shop/checkout", text(percent));
  }
  await kv.put("shop/workers/w-1", "10.0.1.1", { lease: await kv.leases.grant(3_600_000) });
  await acquireLock(kv, "shop/nightly", { value: "web-1", ttlMs: 600_000 });
  // This waiter fails when the client closes.
  void acquireLock(kv, "shop/nightly", { value: "web-2", ttlMs: 600_000 }).catch(() => {});
}

/** Two consumer groups read; one of them is slow. */
async function work(): Promise<void> {
  await new TopicAdmin(raft).create({ name: "orders", partitions: 2 });
  const stop = AbortSignal.timeout(LOAD_MS);
  const read = async (group: string, pauseMs: number): Promise<void> => {
    const consumer = mq.group(group, "orders", { from: "earliest" });
    stop.addEventListener("abort", () => void consumer.close());
    for await (const _message of consumer) {
      await sleep(pauseMs);
    }
  };
  const readers = [read("billing", 1), read("mail", 60)];
  await mq.topic("orders").queue("invoices").configure({ keepFinishedMs: 3_600_000 });
  const worker = mq.worker("invoices", "orders");
  stop.addEventListener("abort", () => void worker.close());
  readers.push(worker.run(({ offset }) => sleep(150 + ((offset * 137) % 500))));
  const producer = mq.producer();
  for (let at = 0; !stop.aborted; at++) {
    const order = { order: at, total: (at * 7) % 90, items: ["book", "pen"] };
    const sent = producer.send("orders", { key: `ann-${at % 5}`, value: JSON.stringify(order) });
    await Promise.all([sent, kv.get("shop/checkout"), kv.put("shop/last", String(at))]);
    await sleep(20 + 15 * Math.sin(at / 200));
  }
  await producer.close();
  await Promise.all(readers);
}

async function failJobs(): Promise<void> {
  for (const name of ["mail", "mail-dead"]) {
    await new TopicAdmin(raft).create({ name });
  }
  await mq.topic("mail").queue("mailer").configure({ keepFinishedMs: 3_600_000 });
  await using producer = mq.producer();
  const jobs = ["ann", "dora", "ben", "cleo", "emil", "finn"].map((name) =>
    asJob(JSON.stringify({ to: `${name}@example.com`, template: "welcome" }), {
      id: `welcome-${name}`,
    }),
  );
  await producer.sendBatch("mail", jobs);
  await mq.schedules("mail").set('{"template":"digest"}', { name: "digest", cron: "0 9 * * MON" });
  const error = new Error("550 mailbox unavailable");
  error.stack = `${String(error)}\n    at sendMail (/app/smtp.js:41:11)\n    at async handle (/app/worker.js:12:3)`;
  const worker = mq.worker("mailer", "mail", {
    maxTries: 1,
    deadLetterTopic: "mail-dead",
    onError: () => {},
  });
  await worker.run(({ offset }) => {
    if (offset === 3) {
      void worker.close();
    }
    throw error;
  });
}

async function take(
  page: Page,
  name: string,
  place: string,
  text: string,
  prepare: () => Promise<void> = async () => {},
): Promise<void> {
  await page.goto(addressOf(place));
  await page.getByText(text, { exact: true }).waitFor();
  await prepare();
  await until("a stable page", async () => {
    const before = await page.locator("main").innerHTML();
    await sleep(300);
    return (await page.locator("main").innerHTML()) === before ? true : null;
  });
  const session = await page.context().newCDPSession(page);
  const { data } = await session.send("Page.captureScreenshot", { format: "webp", quality: 75 });
  writeFileSync(join(target, `console-${name}.webp`), Buffer.from(data, "base64"));
}

function addressOf(place: string): string {
  return `http://127.0.0.1:${cluster.nodes[0]?.httpPort}/console/#${place}`;
}

/** A place of null is the current page. */
async function takeForReview(
  page: Page,
  name: string,
  places: readonly (string | null)[],
): Promise<void> {
  if (review === undefined) {
    return;
  }
  for (const [at, place] of places.entries()) {
    await (place === null ? null : page.goto(addressOf(`/${place}`)));
    await sleep(1500);
    for (const width of [360, SIZE.width]) {
      await page.setViewportSize({ ...SIZE, width });
      for (const colorScheme of ["dark", "light"] as const) {
        await page.emulateMedia({ colorScheme });
        await page.screenshot({
          path: join(review, `${name}-${at}-${width}-${colorScheme}.png`),
          fullPage: true,
        });
      }
    }
  }
}
