import { createRequire } from "node:module";
import { connect } from "@dt/mq";
import type * as BullMq from "bullmq";
import { common, MissingError, type Workload } from "../harness/workload.ts";
import { KvTarget } from "../kv-target.ts";
import {
  compareRounds,
  measureLoop,
  formatComparison,
  type Comparison,
  type Run,
} from "./comparison.ts";
import { REDIS_PROGRAM, redisMissing, RedisTarget, redisVersion } from "./redis-target.ts";
import type { CommonOptions } from "../harness/rounds.ts";

/** BullMQ is a development dependency. This keeps it out of the bundle. */
const require = createRequire(import.meta.url);

const PRIORITIES = ["urgent", "high", "normal", "low"] as const;

export interface CompareBullMqOptions extends CommonOptions {
  readonly messageSize: number;
  /** The jobs that have been sent and have not started. */
  readonly inFlight: number;
  /** The jobs per `sendBatch` or `addBulk`. */
  readonly batch: number;
  readonly concurrency: number;
  /** Gives each job one of four priorities and an id that is unique while the job is unfinished. */
  readonly priorities?: boolean;
  readonly rounds: number;
  readonly redisServer: string;
}

interface Payload {
  readonly slot: number;
  readonly text: string;
}

/** Sends the same JSON jobs to one dt node and to BullMQ, and runs them in a worker of the same process. */
export function compareWithBullMq(options: CompareBullMqOptions): Promise<Comparison> {
  const {
    messageSize,
    inFlight,
    batch,
    concurrency,
    seconds,
    rounds,
    priorities = false,
  } = options;
  const { version } = require("bullmq/package.json") as { readonly version: string };
  const peer = `BullMQ ${version}, removeOnComplete, Redis ${redisVersion(options.redisServer)}, appendfsync always`;
  return compareRounds({
    workload: "mq jobs",
    config: {
      nodes: 1,
      messageSize,
      inFlight,
      batch,
      concurrency,
      priorities,
      seconds,
      rounds,
      peer,
    },
    ours: () => measureOurs(options),
    peer: () => measurePeer(options),
  });
}

async function measureOurs(options: CompareBullMqOptions): Promise<Run> {
  const { directory, nodeFlags, concurrency } = options;
  await using target = await KvTarget.open({ nodes: 1, directory, nodeFlags });
  await using mq = await connect(target.raft.endpoints(), { timeoutMs: 60_000 });
  await mq.createTopic("jobs");
  const topic = mq.topic<Payload>("jobs");
  const load = new JobLoad(options);
  await using worker = topic.queue("bench").worker();
  const running = worker.run(({ value }) => load.handle(value), { concurrency });
  const queue = topic.queue("bench");
  let sent = 0;
  return await load.measure(target.pids, running, (jobs) =>
    options.priorities === true
      ? queue.sendBatch(
          jobs.map((value) => ({
            value,
            id: `job-${++sent}`,
            unique: "ignore",
            priority: PRIORITIES[sent % PRIORITIES.length],
          })),
        )
      : topic.sendBatch(jobs.map((value) => ({ value }))),
  );
}

async function measurePeer(options: CompareBullMqOptions): Promise<Run> {
  const { Queue, Worker } = require("bullmq") as typeof BullMq;
  await using redis = await RedisTarget.open(options.redisServer, 0, options.directory);
  const connection = { host: "127.0.0.1", port: redis.port };
  const load = new JobLoad(options);
  const queue = new Queue<Payload>("jobs", {
    connection,
    defaultJobOptions: { removeOnComplete: true },
  });
  const worker = new Worker<Payload>("jobs", ({ data }) => Promise.resolve(load.handle(data)), {
    connection,
    concurrency: options.concurrency,
    autorun: false,
  });
  let sent = 0;
  const optionsOfJob = (): BullMq.JobsOptions =>
    options.priorities === true
      ? { jobId: `job-${++sent}`, priority: 1 + (sent % PRIORITIES.length) }
      : {};
  try {
    return await load.measure(redis.pids, worker.run(), (jobs) =>
      queue.addBulk(jobs.map((data) => ({ name: "job", data, opts: optionsOfJob() }))),
    );
  } finally {
    await worker.close();
    await queue.close();
  }
}

/** Each slot sends a batch, and waits until all of its jobs have started. */
class JobLoad {
  readonly #options: CompareBullMqOptions;
  readonly #slots: { left: number; readonly resolve: () => void }[] = [];

  constructor(options: CompareBullMqOptions) {
    this.#options = options;
  }

  handle({ slot }: Payload): void {
    const waiting = this.#slots[slot];
    if (waiting !== undefined && --waiting.left === 0) {
      waiting.resolve();
    }
  }

  async measure(
    pids: readonly number[],
    worker: Promise<unknown>,
    send: (jobs: readonly Payload[]) => Promise<unknown>,
  ): Promise<Run> {
    const { messageSize, batch, inFlight } = this.#options;
    const text = "x".repeat(messageSize);
    const operation = (slot: number): Promise<unknown> =>
      Promise.all([
        new Promise<void>((resolve) => void (this.#slots[slot] = { left: batch, resolve })),
        send(Array.from({ length: batch }, () => ({ slot, text }))),
      ]);
    const measuring = measureLoop(
      operation,
      { ...this.#options, inFlight: Math.ceil(inFlight / batch) },
      pids,
    );
    const run = await Promise.race([measuring, worker.then(() => measuring)]);
    return { ...run, opsPerSec: run.opsPerSec * batch };
  }
}

export function compareBullMqCommand(): Workload {
  return common(
    "bullmq",
    "compare sending and running jobs with BullMQ; both sync every write",
    2000,
  )
    .valueSize("message", "size of a job's text in bytes")
    .count("--batch <n>", "number of jobs per send", 100)
    .count("--concurrency <n>", "number of jobs that the worker runs at a time", 200)
    .option("--priorities", "give each job a priority and a unique id", false)
    .count("--rounds <n>", "number of rounds per side; the median is reported", 3)
    .option("--redis-server <path>", "path of the Redis executable", REDIS_PROGRAM)
    .runs((options: CompareBullMqOptions) => {
      if (redisVersion(options.redisServer) === null) {
        throw new MissingError(redisMissing(options.redisServer));
      }
      try {
        require.resolve("bullmq");
        require.resolve("ioredis");
      } catch {
        throw new MissingError("BullMQ is not installed. Run: npm install bullmq ioredis");
      }
      return compareWithBullMq(options);
    }, formatComparison);
}
