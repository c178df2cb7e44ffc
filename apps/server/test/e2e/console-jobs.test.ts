import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { connect, UnrecoverableError, type MqConnection } from "@dt/mq";
import { startBroker, TopicAdmin } from "@dt/mq/broker";
import { needs, TIMEOUT_MS } from "@dt/test-kit";
import type { Page } from "playwright-core";
import { expect, onTestFinished, test } from "vitest";
import { jobsPage, type JobsPageOptions } from "../../src/index.ts";
import { ask } from "../monitored-nodes.ts";
import { expectAccessible } from "./accessibility.ts";
import { scratchCluster } from "./scratch.ts";
import { CHROMIUM, consoleAddress, scratchPage } from "./scratch-page.ts";

const SOON = { timeout: TIMEOUT_MS };
const BROWSER = needs("Chromium", CHROMIUM !== null);
const MARKUP = '<img src="x" onerror="document.title=1">';

/** Gives the queue `mail/er` of the topic `mail` jobs in every state, and the topic a schedule. */
async function fill(endpoints: string) {
  const mq = await connect(endpoints, { timeoutMs: TIMEOUT_MS });
  onTestFinished(() => mq.close());
  await mq.createTopic("mail");
  await mq.createTopic("mail-dead");
  const queue = mq.topic<{ to: string }>("mail").queue("mail/er", { deadLetterTopic: "mail-dead" });
  await queue.configure({ concurrency: 5, rate: { max: 100, perMs: 60_000 } });
  await queue.send({ to: "later" }, { id: "reminder", delayMs: 3_600_000 });
  for (const id of ["dead-1", "dead-2", "dead-3", "flaky", "slow"]) {
    await queue.send({ to: MARKUP }, { id });
  }
  const worker = queue.worker({ retryMs: 3_600_000, onError: () => {} });
  onTestFinished(() => worker.close({ timeoutMs: 0 }));
  void worker.run(async ({ headers }, job) => {
    const id = String(headers["message-id"]);
    if (id !== "slow") {
      throw new (id === "flaky" ? Error : UnrecoverableError)(`no such address ${MARKUP}`, {
        cause: new Error("550 unknown user"),
      });
    }
    await job.progress(42);
    await once(job.signal, "abort");
  });
  await expect.poll(() => queue.get("slow"), SOON).toMatchObject({ progress: 42 });
  await queue.sendBatch(
    Array.from({ length: 30 }, (_, at) => ({
      value: { to: `user-${at}@example.com` },
      id: `welcome-${at}`,
      priority: at === 2 ? "urgent" : "normal",
    })),
  );
  await mq.topic("mail").storeSchedule({ to: "team" }, { name: "leap-day", cron: "0 9 29 2 *" });
  return { mq, queue };
}

async function open(address: string) {
  const page = await scratchPage();
  const errors: unknown[] = [];
  page.on("pageerror", (error) => void errors.push(error));
  onTestFinished(() => expect(errors).toEqual([]));
  await page.goto(address);
  return page;
}

const click = (page: Page, name: string | RegExp) =>
  page.getByRole("button", { name, exact: true }).click();
const showsIds = (page: Page, ...ids: string[]) =>
  expect.poll(() => page.locator(".jobs .id").allInnerTexts(), SOON).toEqual(ids);

async function confirm(page: Page, label: string, name: string, action: string): Promise<void> {
  await page.getByLabel(label).fill(name);
  await click(page, action);
}

test(
  "the jobs page shows each state as text, and changes jobs, the queue and schedules",
  BROWSER,
  async () => {
    const cluster = await scratchCluster({ nodeCount: 1, http: true });
    const { mq, queue } = await fill(cluster.endpoints);
    const page = await open(consoleAddress(cluster, "/jobs/mail/mialer"));
    await page.getByText("There is no queue mialer on mail.").waitFor();
    await page.getByRole("link", { name: "Show all queues" }).click();
    await page.getByRole("row", { name: /^leap-day on mail/u }).waitFor();
    await page.getByRole("link", { name: "mail/er" }).click();
    await page
      .getByText("At most 5 jobs at a time. At most 100 jobs in 60 s. Dead jobs go to mail-dead.")
      .waitFor();
    await click(page, "Next");
    await showsIds(page, ...[25, 26, 27, 28, 29].map((at) => `welcome-${at}`));
    await page.getByLabel("Find a job by its id").fill("welcome-3");
    await showsIds(page, "welcome-3");
    await page.locator(".jobs summary").click();
    await click(page, "Remove job");
    await click(page, "Keep");
    await click(page, "Remove job");
    await page.keyboard.press("Escape");
    await click(page, "Remove job");
    await click(page, "Yes, remove it");
    await page.getByText("No job has this id.").waitFor();

    await click(page, "running 1");
    await page.locator('progress[value="42"]').waitFor();
    await click(page, "retrying 1");
    await page.locator(".reason", { hasText: MARKUP }).waitFor();
    await click(page, "delayed 1");
    await showsIds(page, "reminder");
    await page.locator(".jobs summary").click();
    await click(page, "Run now");
    await page.getByText("No delayed jobs.").waitFor();

    await click(page, "dead 3");
    await showsIds(page, "dead-3", "dead-2", "dead-1");
    await page.getByText("dead-1", { exact: true }).click();
    await page.locator("[open] pre", { hasText: "Caused by: Error: 550 unknown user" }).waitFor();
    expect(await page.locator("main img").count()).toBe(0);
    await expectAccessible(page);
    await click(page, "Retry");
    await showsIds(page, "dead-3", "dead-2");
    await page.getByText("dead-2", { exact: true }).click();
    await click(page, "Remove job");
    await click(page, "Yes, remove it");
    await showsIds(page, "dead-3");
    await click(page, "Remove all dead jobs");
    await page.locator(".confirmation input:focus").waitFor();
    await expectAccessible(page);
    await page.keyboard.press("Escape");
    await click(page, "Retry all dead jobs");
    await confirm(page, "Queue name", "mail/er", "Retry all");
    await page.getByText("No dead jobs.").waitFor();

    await click(page, "Pause queue");
    await click(page, "waiting 32");
    await click(page, "Next");
    await page.getByText("Page 2").waitFor();
    await click(page, "Remove all waiting jobs");
    await confirm(page, "Queue name", "mail/er", "Remove all");
    await page.getByText("Removed 32 jobs.").waitFor();
    await page.getByText("Page 2").waitFor({ state: "detached" });
    expect(await queue.status()).toMatchObject({ isPaused: true, waiting: 0, retrying: 1 });

    await page.getByRole("main").getByRole("link", { name: "Jobs" }).click();
    await page.getByRole("row", { name: /^mail\/er on mail paused/u }).waitFor();
    await click(page, "Pause");
    await page.getByRole("button", { name: "Resume" }).waitFor();
    expect(await mq.schedules("mail").list()).toMatchObject([{ isPaused: true }]);
    await click(page, "Remove");
    await confirm(page, "Schedule name", "leap-day", "Remove schedule");
    await expect.poll(() => mq.schedules("mail").list(), SOON).toEqual([]);

    await page.getByLabel("Search topics").fill("other");
    await page.getByText("No topic with a work queue matches.").waitFor();

    await page.getByRole("link", { name: "Audit" }).click();
    for (const record of [
      /^Removed the dead job at 0\/\d in mail-dead\./u,
      /^Retried .*dead job.* in mail-dead\./u,
      /^Promoted the job \S+ at \d\/\d+ of mail\/er in mail\./u,
    ]) {
      await page.getByText(record).first().waitFor();
    }
  },
);

test("the jobs page retries and removes failed jobs", BROWSER, async () => {
  const cluster = await scratchCluster({ nodeCount: 1, http: true });
  await using mq = await connect(cluster.endpoints, { timeoutMs: TIMEOUT_MS });
  await mq.createTopic("mail");
  const queue = mq.topic<string>("mail").queue("mailer");
  await queue.sendBatch(["a", "b", "c"].map((id) => ({ value: id, id })));
  const worker = queue.worker({ onError: () => {} });
  void worker.run(() => Promise.reject(new UnrecoverableError("no paper")));
  await expect.poll(() => queue.status(), SOON).toMatchObject({ failed: 3 });
  await worker.close();
  const page = await open(consoleAddress(cluster, "/jobs"));
  await page.locator(".work-queues .alarm", { hasText: "3" }).waitFor();
  await page.getByRole("link", { name: "mailer" }).click();
  await click(page, "failed 3");
  await showsIds(page, "c", "b", "a");
  await page.locator(".jobs summary", { hasText: "no paper" }).first().click();
  await expectAccessible(page);
  await click(page, "Retry");
  await showsIds(page, "b", "a");
  await page.locator(".jobs summary").first().click();
  await click(page, "Remove job");
  await click(page, "Yes, remove it");
  await showsIds(page, "a");
  await click(page, "Remove all failed jobs");
  await confirm(page, "Queue name", "mailer", "Remove all");
  await page.getByText("No failed jobs.").waitFor();
  expect(await queue.status()).toMatchObject({ failed: 0, waiting: 1 });
});

async function serve(mq: MqConnection, options?: JobsPageOptions): Promise<number> {
  const server = createServer(jobsPage(mq, options));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

test(
  "an application with an embedded broker serves the page under a path of its own",
  BROWSER,
  async () => {
    const broker = await startBroker({ temporary: true });
    onTestFinished(() => broker.close());
    const { mq, queue } = await fill(broker.endpoints);
    const port = await serve(mq, { allowedHosts: ["admin.example"] });
    const page = await open(`http://127.0.0.1:${port}/admin/jobs`);
    await page.getByRole("link", { name: "mail/er" }).click();
    await click(page, "Pause queue");
    await page.getByRole("button", { name: "Resume queue" }).waitFor();

    const readOnly = await serve(mq, { readOnly: true });
    await page.goto(`http://127.0.0.1:${readOnly}/#/jobs/mail/mail%2Fer`);
    await page.getByText("welcome-0", { exact: true }).click();
    expect(await page.getByRole("button", { name: /Resume|Remove|Run|Pause/u }).count()).toBe(0);

    const resume = async (to: number, headers: Record<string, string>) =>
      (
        await ask(to, "/jobs.json?topic=mail&queue=mail/er&action=resume", {
          method: "POST",
          headers,
        })
      ).status;
    const own = { "Dt-Console": "1" };
    expect(await resume(readOnly, own)).toBe(403);
    expect(await resume(port, {})).toBe(403);
    expect(await resume(port, { ...own, Origin: "https://other.example" })).toBe(403);
    expect(await resume(port, { ...own, Host: "other.example" })).toBe(421);
    expect(await queue.status()).toMatchObject({ isPaused: true });
    expect(await resume(port, { ...own, Host: "admin.example" })).toBe(200);
  },
);

test(
  "a queue with any name has a page, whose tabs remain if its dead-letter topic is deleted",
  BROWSER,
  async () => {
    const cluster = await scratchCluster({ nodeCount: 1, http: true });
    await using mq = await connect(cluster.endpoints, { timeoutMs: TIMEOUT_MS });
    await mq.createTopic("pay");
    await mq.createTopic("pay-dead");
    const worker = mq.worker("(eu) pay", "pay", { deadLetterTopic: "pay-dead" });
    const running = worker.run(() => {});
    const queue = mq.topic("pay").queue("(eu) pay");
    await expect.poll(() => queue.status()).toMatchObject({ deadLetterTopic: "pay-dead" });
    await worker.close();
    await running;
    await new TopicAdmin(mq.raft).delete("pay-dead");
    const page = await scratchPage();
    await page.goto(consoleAddress(cluster, "/jobs"));
    await page.getByRole("link", { name: "(eu) pay" }).click();
    await page.getByRole("button", { name: /^dead/u }).click();
    await page.getByRole("alert").getByText("DT_MQ_TOPIC_UNKNOWN").waitFor();
    await page.getByRole("button", { name: /^waiting/u }).click();
    await page.getByText("No waiting jobs.").waitFor();
  },
);

test("a dead job is only in the Dead tab, which shows all its data", BROWSER, async () => {
  const cluster = await scratchCluster({ nodeCount: 1, http: true });
  await using mq = await connect(cluster.endpoints, { timeoutMs: TIMEOUT_MS });
  await mq.createTopic("mail");
  await mq.createTopic("mail-dead");
  const queue = mq.topic<string>("mail").queue("mailer", { deadLetterTopic: "mail-dead" });
  await queue.configure({ keepFinishedMs: 3_600_000 });
  await queue.send(`${"x".repeat(3000)}the end`, { id: "a" });
  const worker = queue.worker({ onError: () => {} });
  void worker.run(() => Promise.reject(new UnrecoverableError("no paper")));
  await expect.poll(() => queue.status(), SOON).toMatchObject({ failed: 1 });
  await worker.close();
  const page = await open(consoleAddress(cluster, "/jobs/mail/mailer"));
  await click(page, "failed 0");
  await page.getByText("No failed jobs.").waitFor();
  await click(page, "dead 1");
  await page.locator(".jobs summary").click();
  await click(page, "Show the whole job");
  await page.locator(".jobs pre", { hasText: "the end" }).waitFor();
});
