// The data that a server stores from release 0.4.0 on: finished, canceled, debounced and promoted jobs, and interval schedules.
import { connect } from "@dt/mq";
import type { Cluster } from "@dt/server";
import { ROUNDS } from "./level-3.ts";

const YEAR_MS = 365 * 86_400_000;
const PATIENT = { timeoutMs: 60_000 };
const STATES = ["completed", "failed", "canceled", "running", "waiting"] as const;

/** Leaves a canceled job running, so that its mark is stored. */
export async function writeLevel4(cluster: Cluster, round: number): Promise<void> {
  await using mq = await connect(cluster.endpoints, PATIENT);
  const topic = mq.topic<string>(`history-${round}`);
  await mq.createTopic(topic.name, { retentionMs: 100 * YEAR_MS });
  const queue = topic.queue<string>("index");
  await queue.configure({ keepFinishedMs: YEAR_MS });
  await queue.send("done", { id: "done", unique: "ignore", keepResult: true });
  await queue.send("failed", { maxTries: 1 });
  await queue.cancel(await queue.send("canceled"));
  const aborted = await queue.send("aborted");

  const lost = await connect(cluster.endpoints, PATIENT);
  const worker = lost
    .topic<string>(topic.name)
    .queue<string>("index")
    .worker({ leaseMs: 3_600_000, onError: () => {} });
  await new Promise<void>((started, fail) => {
    worker
      .run(({ value }) => {
        if (value === "failed") {
          throw new Error("jam");
        }
        return value === "done" ? "indexed" : new Promise<string>(() => started());
      })
      .catch(fail);
  });
  await queue.cancel(aborted);
  // Without a connection, the worker cannot end the job.
  await lost.raft.close();
  await worker.close({ timeoutMs: 0 });

  await queue.send("first edit", { id: "page", unique: "debounce" });
  await queue.send("last edit", { id: "page", unique: "debounce" });
  await queue.runNow(await queue.send("promoted", { priority: "low" }));
  await topic.storeSchedule("sweep", {
    name: "yearly",
    everyMs: YEAR_MS,
    overlap: "skip",
    priority: "high",
  });
}

/** What `writeLevel4` has stored, as it goes into a JSON file. */
export async function readLevel4(cluster: Cluster): Promise<unknown> {
  await using mq = await connect(cluster.endpoints, PATIENT);
  const rounds: unknown[] = [];
  for (const round of ROUNDS) {
    const queue = mq.topic<string>(`history-${round}`).queue("index");
    const jobs: unknown[] = [];
    for (const state of STATES) {
      for (const { value, tries, lastError, result, durationMs } of (await queue.list(state))
        .jobs) {
        jobs.push({ state, value, tries, lastError, result, durationMs });
      }
    }
    const schedules = (await mq.schedules(queue.topic).list()).map(
      ({ cron, overlap, nextMs, message }) => ({
        cron,
        overlap,
        nextMs,
        priority: String(message.headers?.["dt-priority"]),
      }),
    );
    rounds.push({
      status: await queue.status(),
      jobs,
      byId: (await queue.get("done"))?.state,
      schedules,
    });
  }
  return JSON.parse(JSON.stringify(rounds));
}
