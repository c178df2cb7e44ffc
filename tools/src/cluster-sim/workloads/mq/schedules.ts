import { connect } from "@dt/mq";
import { CONFIG } from "../../cluster/groups.ts";
import { wallMs } from "../../node/time.ts";
import { createTopic, drawReplicas } from "../../operator/groups.ts";
import type { Workload } from "../application.ts";

const TOPIC = "ticks";
const EVERY_MS = 2000;

/** A stored schedule that makes up for missed occurrences. Each must be stored once, in order. */
export const schedules: Workload = async (app, random) => {
  const { cluster } = app;
  const { losses, world } = cluster;
  await createTopic(cluster, TOPIC, 1, drawReplicas(cluster, random));
  const open = () => connect(cluster.endpoints, cluster.login("app"));
  await cluster.program(async () =>
    (await open()).schedules(TOPIC).set("tick", { name: "tick", everyMs: EVERY_MS, missed: "all" }),
  );
  return () =>
    cluster.program(async () => {
      const lastMs = wallMs() - EVERY_MS;
      const toRunMs = (timestampMs: number): number => app.nowMs + timestampMs - wallMs();
      const consumer = (await open()).consumer(TOPIC, { from: "earliest" });
      const timer = setTimeout(() => consumer.close(), 60_000);
      const problems: string[] = [];
      let previousMs: number | null = null;
      for await (const { timestampMs } of consumer) {
        const [startMs = 0, endMs = 0] = [previousMs ?? 0, timestampMs]
          .map(toRunMs)
          .toSorted((a, b) => a - b);
        const isNext = previousMs === null || timestampMs === previousMs + EVERY_MS;
        if (!isNext && ![TOPIC, CONFIG].some((each) => losses.affects(each, { startMs, endMs }))) {
          problems.push(
            `the occurrences at ${Math.round(startMs)} and ${Math.round(endMs)} ms follow each other`,
          );
        }
        world.reach("occurrence of a schedule");
        previousMs = timestampMs;
        if (timestampMs >= lastMs) {
          clearTimeout(timer);
          return problems;
        }
      }
      return [...problems, "the schedule has stopped"];
    });
};
