import { asJob, connect } from "@dt/mq";
import { common, type Workload } from "../harness/workload.ts";
import { describeEnvironment } from "../harness/environment.ts";
import { runOpenLoop } from "../harness/open-loop.ts";
import { MachineShare, largestMiB } from "../harness/process-usage.ts";
import type { Report } from "../harness/report.ts";
import { timing, type CommonOptions } from "../harness/rounds.ts";
import { KvTarget } from "../kv-target.ts";
import { TOPIC } from "./mq-load.ts";

const DAY_MS = 86_400_000;
const BATCH = 2000;

export interface DelayedBenchOptions extends CommonOptions {
  /** The number of delayed jobs. */
  readonly jobs: number;
  /** Jobs without a delay per second. */
  readonly rate: number;
  /** The worker's concurrency. */
  readonly inFlight: number;
  readonly messageSize: number;
  readonly nodes: number;
}

/** Times jobs from their send to the start of their handler, in a partition full of jobs that are due tomorrow. */
export async function runDelayedBench(options: DelayedBenchOptions): Promise<Report> {
  const { jobs, rate, inFlight, messageSize, seconds, nodes } = options;
  await using target = await KvTarget.open(options);
  await using mq = await connect(target.raft.endpoints(), { timeoutMs: 60_000 });
  await mq.createTopic(TOPIC);
  await using producer = mq.producer();
  await using worker = mq.worker("bench", TOPIC);
  const value = Buffer.alloc(messageSize);
  const waiting = new Map<number, () => void>();
  const running = worker.run(({ key }) => waiting.get(Number(String(key)))?.(), {
    concurrency: inFlight,
  });
  let sent = 0;
  const runJob = async (): Promise<void> => {
    const id = sent++;
    const started = new Promise<void>((resolve) => void waiting.set(id, resolve));
    await Promise.all([started, producer.send(TOPIC, { key: String(id), value })]);
    waiting.delete(id);
  };
  const measure = async (): Promise<Report> => {
    await runJob();
    const emptyServerMiB = largestMiB(target.pids);
    const startMs = performance.now();
    for (let first = 0; first < jobs; first += BATCH) {
      // The due times are spread over a day, and are not in the order of the log.
      const batch = Array.from({ length: Math.min(BATCH, jobs - first) }, (_, at) =>
        asJob(value, { delayMs: DAY_MS + (((first + at) * 7_654_321) % DAY_MS) }),
      );
      await producer.sendBatch(TOPIC, batch);
    }
    const filledMs = performance.now();
    await runJob();
    const firstJobMs = Math.round(performance.now() - filledMs);
    const share = new MachineShare(target.pids);
    const figures = await runOpenLoop(runJob, { ...timing(options), opsPerSec: rate });
    const [queue] = await mq.describeQueues(TOPIC);
    return {
      workload: "mq delayed",
      config: { jobs, rate, inFlight, messageSize, seconds, nodes },
      ...figures,
      environment: describeEnvironment("fsync"),
      extra: {
        delayedJobs: queue?.delayed ?? 0,
        fillMs: Math.round(filledMs - startMs),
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

export function delayedCommand(): Workload {
  return common(
    "delayed",
    "measure how soon a job starts while many delayed jobs wait, and the node's memory",
    100,
  )
    .count("--jobs <n>", "number of delayed jobs", 1_000_000)
    .count("--rate <n>", "number of jobs without a delay per second", 200)
    .valueSize("message")
    .count("--nodes <n>", "number of server processes to start", 1)
    .runs(runDelayedBench);
}
