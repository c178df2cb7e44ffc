import { tmpdir } from "node:os";
import { needs } from "@dt/test-kit";
import { expect, test } from "vitest";
import { runBacklogBench } from "../src/mq/backlog-bench.ts";
import { runDelayedBench } from "../src/mq/delayed-bench.ts";
import { compareWithBullMq } from "../src/peers/compare-bullmq.ts";
import { REDIS_PROGRAM, redisVersion } from "../src/peers/redis-target.ts";

const SMALL = { messageSize: 16, inFlight: 10, seconds: 0.3, directory: tmpdir(), nodeFlags: [] };

test("the delayed load runs its due jobs while all delayed jobs wait", async () => {
  const report = await runDelayedBench({ ...SMALL, jobs: 2500, rate: 50, nodes: 1 });
  expect(report).toMatchObject({ errors: 0, extra: { delayedJobs: 2500 } });
  expect(report.p99Us).toBeGreaterThan(0);
});

test.each(["priority", "key"] as const)("jobs overtake a backlog by their %s", async (by) => {
  const report = await runBacklogBench({ ...SMALL, by, jobs: 5000, jobMs: 20, rate: 50, nodes: 1 });
  expect(report.errors).toBe(0);
  expect(report.extra?.["waitingJobs"]).toBeGreaterThan(3000);
  expect(report.p99Us).toBeGreaterThan(0);
});

test.for([false, true])(
  "dt and BullMQ run every job of the comparison, with priorities: %s",
  needs("redis-server", redisVersion(REDIS_PROGRAM) !== null),
  async (priorities) => {
    const options = { ...SMALL, batch: 5, concurrency: 5, rounds: 1, redisServer: REDIS_PROGRAM };
    expect(await compareWithBullMq({ ...options, priorities })).toMatchObject({
      ours: { errors: 0 },
      peer: { errors: 0 },
    });
  },
);
