import { setTimeout as sleep } from "node:timers/promises";
import { connect, type Job, type QueueSendOptions, type SentJob, type TopicQueue } from "@dt/mq";
import type { SimRandom } from "@dt/raft/testing";
import { sample } from "../../cluster/sample.ts";
import { createTopic, drawReplicas } from "../../operator/groups.ts";
import type { Workload } from "../application.ts";
import { JobHistory, type TrackedJob } from "./job-history.ts";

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

/** Workers with default options run several kinds of jobs. `JobHistory` has the rules. */
export const jobs: Workload = async (app, random) => {
  const { cluster } = app;
  const workers = ["worker-1", "worker-2"].slice(random.pick([0, 0, 1]));
  const history = new JobHistory(app, TOPIC);
  const failure = new Error("the first attempt fails");
  const kinds = sample(random, Object.keys(KINDS) as (keyof typeof KINDS)[], random.int(3, 6));
  await createTopic(
    cluster,
    TOPIC,
    random.int(1, 2),
    drawReplicas(cluster, random),
    random.pick(["", "--retention 10s"]),
  );
  const open = async (
    options: object = app.options(random),
  ): Promise<TopicQueue<string, string, string>> =>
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
        onError(error) {
          if (error !== failure) {
            history.onWorkerError();
            app.onError(error);
          }
        },
      });
      const handle = async (message: { value: string }, job: Job): Promise<string> => {
        const { signal, tries } = job;
        const value = message.value.trim();
        const end = history.onRun(value, client, signal);
        const fails = tries === 1 && /^(failing|ordered.*[12]$)/u.test(value);
        await sleep(value.startsWith("long") ? LONG_RUN_MS : random.int(0, 300));
        const isPostponed = value.startsWith("postponed") && random.chance(0.5);
        running.servedMs = Math.max(running.servedMs, end(fails || isPostponed ? RETRY_MS : null));
        if (isPostponed) {
          void job.progress(tries);
          job.postpone(RETRY_MS);
        }
        if (fails) {
          throw failure;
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
          (call) => (tracked.removal = call),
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
        tracked.options.maxTries === undefined
      ) {
        await sleep((tracked.options.delayMs ?? 0) + random.int(300, 2000));
        await app.call(
          null,
          async () => (await queue.get(job)) === null,
          (call) => (tracked.isFinished = call),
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

  return async () => {
    const unfinished = await cluster.program(async () => {
      const queue = await open();
      for (const endMs = app.nowMs + FINISH_MS; ; await sleep(1000)) {
        const { waiting, delayed, running: leased, retrying } = await queue.status();
        if (waiting + delayed + leased + retrying === 0 || app.nowMs > endMs) {
          return waiting + delayed + leased + retrying;
        }
      }
    });
    return [
      ...(unfinished > 0 ? [`the queue keeps ${unfinished} unfinished jobs`] : []),
      ...history.check(),
    ];
  };
};
