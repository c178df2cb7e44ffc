import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@dt/mq";
import { checkJobs } from "../../queue-histories/check-jobs.ts";
import type { AddEvent, RunEvent } from "../../queue-histories/job-event.ts";
import { sample } from "../cluster/sample.ts";
import { createTopic, drawReplicas } from "../operator/groups.ts";
import type { Call, Workload } from "./application.ts";

const TOPIC = "jobs";
/** A wrong clock can move a delay by a minute. */
const FINISH_MS = 90_000;

/** Every acknowledged job must run. Some are delayed, fail once, or have one attempt. */
export const jobs: Workload = async (app, random) => {
  const { cluster } = app;
  const sends = new Map<string, Call<unknown>>();
  const runs: RunEvent[] = [];
  const failure = new Error("the first attempt fails");
  const options = {
    plain: {},
    failing: {},
    delayed: { delayMs: 2000 },
    "one-attempt": { maxTries: 1 },
  };
  const kinds = sample(random, ["plain", "failing", "delayed", "one-attempt"] as const, 2);
  await createTopic(cluster, TOPIC, random.int(1, 2), drawReplicas(cluster, random));
  const open = async () =>
    (await connect(cluster.endpoints, app.options(random))).topic<string>(TOPIC).queue("main");

  await app.spawn("worker").run(async () => {
    const activity = app.activity("worker", TOPIC);
    const worker = (await open()).worker({
      leaseMs: 5000,
      onError(error) {
        if (error !== failure) {
          app.onError(error);
        }
      },
    });
    const handle = async (job: { value: string }): Promise<void> => {
      const [value, startMs] = [job.value.trim(), app.nowMs];
      const isDone = !value.startsWith("failing") || runs.some((run) => run.value === value);
      await sleep(random.int(0, 300));
      runs.push({ event: "run", value, startMs, endMs: app.nowMs, isDone });
      activity.servedMs = startMs;
      if (!isDone) {
        throw failure;
      }
    };
    void app.follow(TOPIC, "none", () => worker.run(handle, { concurrency: 3 }));
  });
  await app.spawn("sender").run(async () => {
    const queue = await open();
    const activity = app.activity("job sends", TOPIC);
    app.repeat(600, async () => {
      const kind = random.pick(kinds);
      const value = `${kind} job ${app.newValue(random)}`;
      sends.set(value.trim(), await app.call(activity, () => queue.send(value, options[kind])));
    });
  });

  const toEvent = ([value, call]: [string, Call<unknown>]): AddEvent => {
    const accepted = cluster.losses.covers(TOPIC, call) ? "unknown" : "added";
    return {
      event: "add",
      value,
      startMs: call.startMs,
      endMs: call.endMs,
      outcome: call.outcome === "ok" ? accepted : call.outcome,
    };
  };
  return () =>
    cluster.world.waitFor(FINISH_MS, () => checkJobs([...Array.from(sends, toEvent), ...runs]));
};
