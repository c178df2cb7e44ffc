import { setTimeout as sleep } from "node:timers/promises";
import {
  connect,
  UnrecoverableError,
  type Job,
  type QueueSendOptions,
  type SentJob,
  type TopicQueue,
} from "@dt/mq";
import type { SimRandom } from "@dt/raft/testing";
import { sample } from "../../cluster/sample.ts";
import { createTopic, drawReplicas } from "../../operator/groups.ts";
import type { Application, Workload } from "../application.ts";
import { JobHistory, type Ending, type TrackedJob } from "./job-history.ts";

type Queue = TopicQueue<string, string, string>;

const TOPIC = "jobs";
const DELAY_MS = 2000;
/** A worker's default. */
const RETRY_MS = 1000;
/** Longer than the topic's retention, if it has one. */
const LONG_DELAY_MS = 25_000;
/** Longer than a worker's default lease. */
const LONG_RUN_MS = 35_000;
/** The lease of a crashed worker and a long run. A wrong clock can also move a delay by a minute. */
const FINISH_MS = 150_000;

/** The options of each kind of job. */
const KINDS = {
  plain: () => ({}),
  failing: () => ({}),
  removed: (random) => ({ delayMs: random.pick([0, DELAY_MS]) }),
  delayed: (random) => ({ delayMs: random.chance(0.05) ? LONG_DELAY_MS : DELAY_MS }),
  "one-attempt": () => ({ maxTries: 1 }),
  doomed: (random) => ({
    maxTries: random.int(1, 2),
    ...random.pick<QueueSendOptions>([
      {},
      { key: `key-${random.int(1, 3)}` },
      { id: `id-${random.int(4, 6)}`, unique: "ignore" },
    ]),
  }),
  unrecoverable: () => ({}),
  result: (random) => ({ keepResult: true, priority: random.pick(["low", "normal", "high"]) }),
  unique: (random) => ({
    id: `id-${random.int(1, 3)}`,
    unique: random.pick(["ignore", "replace"]),
    delayMs: random.int(0, DELAY_MS),
  }),
  deduplicated: (random) => ({ id: `id-${random.int(10, 40)}` }),
  postponed: () => ({}),
  ordered: (random) => ({ key: `key-${random.int(1, 3)}` }),
} satisfies Record<string, (random: SimRandom) => QueueSendOptions>;

/** Below feature level 7, a queue discards these jobs when they fail. */
const FINAL_KINDS: readonly string[] = ["one-attempt", "doomed", "unrecoverable"];

/** Workers with default options run several kinds of jobs, and an administrator retries and removes failed ones. `JobHistory` has the rules. */
export const jobs: Workload = async (app, random) => {
  const { cluster } = app;
  const workers = ["worker-1", "worker-2"].slice(random.pick([0, 0, 1]));
  const failure = new Error("the attempt fails");
  const fatal = new UnrecoverableError("no attempt can succeed");
  const allowed = (Object.keys(KINDS) as (keyof typeof KINDS)[]).filter(
    (kind) => cluster.maxLevel === undefined || !FINAL_KINDS.includes(kind),
  );
  const kinds = sample(random, allowed, random.int(4, 7));
  const history = new JobHistory(app, TOPIC, kinds.includes("ordered"));
  await createTopic(
    cluster,
    TOPIC,
    random.int(1, 2),
    drawReplicas(cluster, random),
    random.pick(["", "--retention 10s"]),
  );
  const open = async (options: object = app.options(random)): Promise<Queue> =>
    (await connect(cluster.endpoints, options)).topic<string>(TOPIC).queue("main");

  if (kinds.includes("ordered")) {
    const activity = app.activity("limits of the queue", TOPIC);
    await app.client("queue-admin", async () => {
      const queue = await open(cluster.login("admin"));
      const configure = (): Promise<void> =>
        queue.configure({ keyConcurrency: 1, keepFinishedMs: 10_000 });
      await configure();
      app.repeat(3000, () =>
        app.call(activity, async () => {
          // The manual says to repeat it after a recovery.
          await (app.mayMeetLoss(TOPIC) ? configure() : queue.status());
        }),
      );
    });
  }
  const running = app.activity("workers", TOPIC);
  for (const name of workers) {
    await app.client(name, async (client) => {
      const worker = (await open()).worker({
        onFailed() {},
        onError(error) {
          if (error !== failure && error !== fatal) {
            history.onWorkerError();
            app.onError(error);
          }
        },
      });
      const handle = async (message: { value: string }, job: Job): Promise<string> => {
        const { tries } = job;
        const value = message.value.trim();
        const end = history.onRun(value, client, job);
        // After a retry, such a job can succeed.
        const isDoomed = /^(doomed|unrecoverable)/u.test(value) && random.chance(0.8);
        const isFatal = isDoomed && value.startsWith("unrecoverable");
        const fails = isDoomed || (tries === 1 && /^(failing|ordered.*[12]$)/u.test(value));
        await sleep(value.startsWith("long") ? LONG_RUN_MS : random.int(0, 300));
        const isPostponed = value.startsWith("postponed") && random.chance(0.5);
        let ending: Ending = fails || isPostponed ? RETRY_MS : "completed";
        if (isFatal || (fails && tries === history.maxTriesOf(value))) {
          ending = "failed";
        }
        running.servedMs = Math.max(running.servedMs, end(ending));
        if (isPostponed) {
          void job.progress(tries);
          job.postpone(RETRY_MS);
        }
        if (fails) {
          throw isFatal ? fatal : failure;
        }
        return value;
      };
      history.onWorker(client);
      void app.follow(TOPIC, "none", () => worker.run(handle, { concurrency: 3 }));
    });
  }

  const sending = app.activity("job sends", TOPIC);
  await app.client("sender", async () => {
    const queue = await open();
    const follow = async (tracked: TrackedJob, job: SentJob): Promise<void> => {
      if (tracked.value.startsWith("removed")) {
        await app.call(
          null,
          () => queue.remove(job),
          (call) => tracked.removals.push(call),
        );
      } else if (tracked.options.keepResult === true) {
        await app.call(
          null,
          () => queue.result(job),
          (call) => (tracked.result = call),
        );
      } else if (
        job.outcome === "added" &&
        tracked.options.id === undefined &&
        !FINAL_KINDS.some((kind) => tracked.value.startsWith(kind))
      ) {
        await sleep((tracked.options.delayMs ?? 0) + random.int(300, 2000));
        await app.call(
          null,
          async () => ((await queue.get(job))?.state ?? "completed") === "completed",
          (call) => (tracked.isCompleted = call),
        );
      }
    };
    const send = async (kind: string, options: QueueSendOptions): Promise<void> => {
      const value = `${kind} job ${app.newValue(random)}`;
      let tracked: TrackedJob | undefined;
      const { result } = await app.call(
        sending,
        () => queue.send(value, options),
        (call) => (tracked = history.onSent(value.trim(), options, call)),
      );
      void (tracked && result && follow(tracked, result));
    };
    if (random.chance(0.3)) {
      await send("long", {});
    }
    app.repeat(1200, () =>
      app.burst(random, () => {
        const kind = random.pick([...kinds, "plain"] as const);
        return send(kind, KINDS[kind](random));
      }),
    );
  });

  await app.client("job-admin", async () => {
    const queue = await open();
    app.repeat(4000, () => tendFailedJobs(app, random, queue, history));
  });

  return () =>
    cluster.program(async () => {
      const queue = await open();
      const unfinished = await untilIdle(app, queue);
      const failed = await listFailed(queue);
      const { failed: count } = await queue.status();
      if (failed.length > 0) {
        cluster.world.reach("listed failed job");
      }
      return [
        ...(unfinished > 0 ? [`the queue keeps ${unfinished} unfinished jobs`] : []),
        ...(unfinished === 0 && count !== failed.length
          ? [`the queue counts ${count} failed jobs, and lists ${failed.length}`]
          : []),
        ...history.check(failed),
      ];
    });
};

/** Retries or removes some of the newest failed jobs. */
async function tendFailedJobs(
  app: Application,
  random: SimRandom,
  queue: Queue,
  history: JobHistory,
): Promise<void> {
  const { result: page } = await app.call(null, () => queue.list("failed", { limit: 3 }));
  const found = (page?.jobs ?? []).map((job) => [job, history.onSeenFailed(valueOf(job))] as const);
  for (const [job, tracked] of found) {
    const action = random.pick(["retry", "remove", null, null] as const);
    if (tracked !== undefined && action !== null) {
      const calls = action === "retry" ? tracked.retries : tracked.removals;
      const { result } = await app.call(
        null,
        () => queue[action](job),
        (call) => calls.push(call),
      );
      if (result === true) {
        app.cluster.world.reach(action === "retry" ? "retried failed job" : "removed failed job");
      }
    }
  }
}

/** Resolves with the number of jobs that stay unfinished. */
async function untilIdle(app: Application, queue: Queue): Promise<number> {
  for (const endMs = app.nowMs + FINISH_MS; ; await sleep(1000)) {
    const { waiting, delayed, running, retrying } = await queue.status();
    const unfinished = waiting + delayed + running + retrying;
    if (unfinished === 0 || app.nowMs > endMs) {
      return unfinished;
    }
  }
}

async function listFailed(queue: Queue): Promise<string[]> {
  const values: string[] = [];
  let cursor: string | null = null;
  do {
    const page = await queue.list("failed", { limit: 5, cursor });
    values.push(...page.jobs.map(valueOf));
    ({ cursor } = page);
  } while (cursor !== null);
  return values;
}

function valueOf({ value }: { readonly value: string | undefined }): string {
  return String(value).trim();
}
