import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@dt/mq";
import { describeEnvironment } from "../harness/environment.ts";
import { runOpenLoop } from "../harness/open-loop.ts";
import { largestMiB, MachineShare } from "../harness/process-usage.ts";
import type { Report } from "../harness/report.ts";
import { timing } from "../harness/rounds.ts";
import { common, type Workload } from "../harness/workload.ts";
import { KvTarget } from "../kv-target.ts";
import type { DelayedBenchOptions } from "./delayed-bench.ts";
import { TOPIC } from "./mq-load.ts";

const BATCH = 1000;

export interface BacklogBenchOptions extends DelayedBenchOptions {
  /** Why a measured job overtakes the backlog: it is urgent, or it has another key. */
  readonly by: "priority" | "key";
  /** How long the handler takes for a job of the backlog. */
  readonly jobMs: number;
}

/**
 * Times jobs from their send to the start of their handler, behind one tenant's backlog. The backlog occupies every slot of the worker,
 * and each of its jobs that starts is replaced.
 */
export async function runBacklogBench(options: BacklogBenchOptions): Promise<Report> {
  const { by, jobs, jobMs, rate, inFlight, messageSize, seconds, nodes } = options;
  await using target = await KvTarget.open(options);
  await using mq = await connect(target.raft.endpoints(), { timeoutMs: 60_000 });
  await mq.createTopic(TOPIC);
  const queue = mq.topic<number>(TOPIC).queue("bench");
  if (by === "key") {
    await queue.configure({ keyConcurrency: inFlight });
  }
  const waiting = new Map<number, () => void>();
  let sent = 0;
  const runJob = async (): Promise<void> => {
    const id = ++sent;
    const started = new Promise<void>((resolve) => void waiting.set(id, resolve));
    await Promise.all([
      started,
      queue.send(id, by === "key" ? { key: "small" } : { priority: "urgent" }),
    ]);
    waiting.delete(id);
  };
  await using producer = mq.producer();
  const bulk = { key: "large", value: "0".padEnd(messageSize) };
  const fill = (count: number) =>
    producer.sendBatch(
      TOPIC,
      Array.from({ length: count }, () => bulk),
    );
  const emptyServerMiB = largestMiB(target.pids);
  for (let left = jobs; left > 0; left -= BATCH) {
    await fill(Math.min(BATCH, left));
  }
  let handled = 0;
  await using worker = queue.worker();
  const running = worker.run(
    async ({ value }) => {
      if (value > 0) {
        waiting.get(value)?.();
      } else {
        await Promise.all([sleep(jobMs), ++handled % BATCH === 0 ? fill(BATCH) : null]);
      }
    },
    { concurrency: inFlight },
  );
  const measure = async (): Promise<Report> => {
    const filledMs = performance.now();
    await runJob();
    const firstJobMs = Math.round(performance.now() - filledMs);
    const share = new MachineShare(target.pids);
    const figures = await runOpenLoop(runJob, { ...timing(options), opsPerSec: rate });
    return {
      workload: "mq backlog",
      config: { by, jobs, jobMs, rate, inFlight, messageSize, seconds, nodes },
      ...figures,
      environment: describeEnvironment("fsync"),
      extra: {
        waitingJobs: (await queue.status()).waiting,
        backlogJobsRun: handled,
        firstJobMs,
        emptyServerMiB,
        fullServerMiB: largestMiB(target.pids),
        ...share.toExtra(),
      },
    };
  };
  const measuring = measure();
  return await Promise.race([measuring, running.then(() => measuring)]);
}

export function backlogCommand(): Workload {
  return common(
    "backlog",
    "measure how soon an urgent job or another tenant's job starts behind a backlog, and the node's memory",
    100,
  )
    .choice("--by <reason>", "why the measured jobs overtake the backlog", ["priority", "key"])
    .count("--jobs <n>", "number of waiting jobs", 1_000_000)
    .count("--job-ms <ms>", "duration of each waiting job", 20)
    .count("--rate <n>", "number of measured jobs per second", 100)
    .valueSize("message")
    .count("--nodes <n>", "number of server processes to start", 1)
    .runs(runBacklogBench);
}
