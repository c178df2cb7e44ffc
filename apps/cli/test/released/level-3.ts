// The data that a server stores from release 0.3.0 on: queue controls, schedules, rollouts, profiles and the audit trail.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectSettings } from "@dt/kv";
import { connect, UnrecoverableError } from "@dt/mq";
import type { Cluster } from "@dt/server";
import { until } from "@dt/test-kit";
import * as z from "zod";
import { runDt } from "./kept-services.ts";

const YEAR_MS = 365 * 86_400_000;
const PATIENT = { timeoutMs: 60_000 };
/** The data of round 1 is in snapshots, and that of round 2 only in the logs. */
export const ROUNDS: readonly number[] = [1, 2];

export async function writeLevel3(cluster: Cluster, round: number): Promise<void> {
  await writeJobs(cluster, `jobs-${round}`);
  await writeRollout(cluster, round);
  await runDt(cluster, "auth", "grant", `streams-${round}`, "create", "count-", "--topic");
}

async function writeJobs(cluster: Cluster, name: string): Promise<void> {
  await using mq = await connect(cluster.endpoints, PATIENT);
  const deadLetterTopic = `${name}-dead`;
  for (const each of [name, deadLetterTopic]) {
    await mq.createTopic(each, { retentionMs: 100 * YEAR_MS });
  }
  const topic = mq.topic<string>(name);
  const queue = topic.queue<string>("render", { deadLetterTopic });
  const rate = { max: 100, perMs: 1000 };
  await queue.configure({ concurrency: 5, keyConcurrency: 1, rate, resultRetentionMs: YEAR_MS });
  for (const value of ["done", "dead", "failed", "postponed"]) {
    await queue.send(value, { key: value, keepResult: true });
  }
  const worker = queue.worker({ retryMs: 3_600_000, onError: () => {} });
  await worker.run(async ({ value }, job) => {
    if (value === "dead" || value === "failed") {
      throw value === "dead" ? withoutStack(new UnrecoverableError("no paper")) : new Error("jam");
    }
    if (value === "postponed") {
      await job.progress({ pages: 3 });
      job.postpone(YEAR_MS);
      setImmediate(() => void worker.close());
    }
    return `${value}.pdf`;
  });
  await worker.close();
  await queue.pause();
  await queue.send("blocked by its key", { key: "postponed", priority: "urgent" });
  await queue.send("low", { priority: "low" });
  await queue.send("replaced", { id: "report", unique: "replace" });
  await queue.send("normal", { id: "report", unique: "replace" });
  await queue.send("urgent", { priority: "urgent" });
  await queue.remove(await queue.send("removed"));
  await topic.storeSchedule("leap", {
    name: "leap-day",
    cron: "0 9 29 2 *",
    timeZone: "Europe/Berlin",
    missed: "skip",
  });
}

/** A stack would store the paths of the checkout. */
function withoutStack(error: Error): Error {
  return Object.assign(error, { stack: String(error) });
}

/** The instance accepts the rolling release of round 1, and rejects that of round 2. */
async function writeRollout(cluster: Cluster, round: number): Promise<void> {
  const namespace = `fleet-${round}`;
  const config = (verb: string, ...args: readonly string[]): Promise<string> =>
    runDt(cluster, "config", verb, namespace, ...args);
  const file = join(cluster.directory, "application.yaml");
  writeFileSync(
    file,
    "pool: 0\nratio: 1.10\nproxy: null\n---\nspring.config.activate.on-profile: prod\npool: 9\n",
  );
  await config("publish", "--from", file, "--yes");
  await using _instance = await connectSettings(cluster.endpoints, {
    namespace,
    schema: z.object({ pool: z.number().max(1) }),
    instance: { id: "web-1", addresses: ["10.0.0.7"] },
    onProblem: () => {},
  });
  await until("the instance is listed", async () => (await config("who")).includes("web-1"));
  await config("draft", `pool=${round}`);
  await config("publish", "--healthy-for", "1s", "--detach", "--yes");
  await until("the rollout has ended", async () =>
    /"(?:done|failed)"/u.test(await config("rollout", "-o", "json")),
  );
}

/** What `writeLevel3` has stored, as it goes into a JSON file. */
export async function readLevel3(cluster: Cluster): Promise<unknown> {
  const json = async (...args: readonly string[]): Promise<unknown> =>
    JSON.parse(await runDt(cluster, ...args, "-o", "json"));
  const exported = (namespace: string): Promise<string> =>
    runDt(cluster, "config", "export", namespace, "--format", "yaml");
  await using mq = await connect(cluster.endpoints, PATIENT);
  const rounds: unknown[] = [];
  for (const round of ROUNDS) {
    const queue = mq.topic<string>(`jobs-${round}`).queue("render");
    const jobs: unknown[] = [];
    for (const state of ["waiting", "delayed", "retrying", "dead"] as const) {
      for (const { value, priority, tries, lastError, progress } of (await queue.list(state))
        .jobs) {
        jobs.push({ state, value, priority, tries, lastError, progress });
      }
    }
    rounds.push({
      status: await queue.status(),
      jobs,
      result: await queue.result({ partition: 0, offset: 0 }),
      failure: await queue.result({ partition: 0, offset: 1 }).catch(String),
      schedules: await json("mq", "schedule", "list", `jobs-${round}`),
      rollout: await json("config", "rollout", `fleet-${round}`),
      settings: await exported(`fleet-${round}`),
      profile: await exported(`fleet-${round}/prod`),
    });
  }
  return JSON.parse(JSON.stringify({ rounds, audit: await json("audit", "--target", "fleet") }));
}
