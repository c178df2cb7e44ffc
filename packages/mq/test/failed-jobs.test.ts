import { until } from "@dt/test-kit";
import { expect, test, vi } from "vitest";
import type { MqChannel } from "../src/client/channel.ts";
import { MqClient } from "../src/client/mq-client.ts";
import { MqConnection } from "../src/client/mq-connection.ts";
import type { JobInfo } from "../src/client/queue/job-info.ts";
import { UnrecoverableError } from "../src/client/worker/job.ts";
import type { WorkerOptions } from "../src/client/worker/worker-options.ts";
import { decodePartition, encodePartition } from "../src/partition/partition-snapshot.ts";
import { PartitionState } from "../src/partition/partition-state.ts";
import { resolvePartitionOptions } from "../src/server/partition-options.ts";
import { retainedOffset } from "../src/server/retention.ts";
import { startMqCluster } from "./mq-cluster.ts";
import { GROUP, HOUR_MS, pass, startQueue, type QueueKit } from "./queue-kit.ts";

const DAY_MS = 24 * HOUR_MS;
const QUIET = { retryMs: 0, onError: (): void => {} };

/** Fails the next jobs with the request that workers have sent since 0.6.0. */
async function fail({ take, settle }: QueueKit, count?: number, error = "down"): Promise<number> {
  const jobs = await take(count);
  await settle(jobs, { error });
  return jobs.length;
}

/** Resolves with the number of attempts that a worker makes, up to `most`, when each of them throws. */
async function attemptsOf(mq: MqClient, options: WorkerOptions, most = Infinity): Promise<number> {
  let count = 0;
  const worker = mq.worker("mail", "orders", {
    ...QUIET,
    onFailed: () => void worker.close(),
    ...options,
  });
  await worker.run(() => {
    if (++count === most) {
      void worker.close();
    }
    throw new Error(`attempt ${count}`);
  });
  return count;
}

test("a failed job stays in its queue with its error, and a retry gives it all attempts again", async () => {
  const { mq, queue } = await startQueue();
  const other = mq.topic("orders").queue("other");
  await other.configure({});
  const sent = await queue.send("job", { id: "a", maxTries: 2 });
  await other.drain();
  expect(await attemptsOf(mq, {})).toBe(2);
  const failed = { offset: 0, id: "a", state: "failed", tries: 2, lastError: "attempt 2" };
  expect(await queue.list("failed")).toMatchObject({ jobs: [failed], cursor: null });
  expect(await queue.get("a")).toMatchObject({ ...failed, value: "job", dueMs: Date.now() });
  expect(await queue.get(sent)).toMatchObject(failed);
  expect(await queue.status()).toMatchObject({ failed: 1, waiting: 0, retrying: 0 });
  expect(await mq.describeQueues("orders")).toContainEqual(
    expect.objectContaining({ queue: "mail", failed: 1, open: 0, heldMessages: 1 }),
  );
  await expect(queue.result(sent)).rejects.toThrow("DT_MQ_JOB_FAILED: attempt 2");
  expect([await queue.runNow(sent), await queue.cancel(sent)]).toEqual([false, false]);

  expect(await queue.retry("a")).toBe(true);
  expect(await queue.get(sent)).toMatchObject({ state: "waiting", tries: 0, lastError: null });
  expect(await other.status()).toMatchObject({ waiting: 0, failed: 0 });
  expect(await attemptsOf(mq, {})).toBe(2);
  expect(await queue.get(sent)).toMatchObject(failed);
});

test("the result of a retried job is that of its new attempt, and an old lease cannot end it", async () => {
  const { queue, take, settle } = await startQueue();
  const sent = await queue.send("job", { keepResult: true });
  const first = await take();
  const failure = { error: "down", result: '{"error":"down"}' };
  await settle(first, failure);
  expect(await queue.retry(sent)).toBe(true);
  const result = queue.result(sent);
  const second = await take();
  expect(await settle(first, failure)).toEqual([0]);
  await settle(second, { result: '{"value":7}' });
  expect(await result).toBe(7);
  expect(await queue.retry(sent)).toBe(false);
});

test("a failed job frees its key and its unique id, and its retry obeys both", async () => {
  const kit = await startQueue();
  const { queue, take, finish } = kit;
  await queue.configure({ keyConcurrency: 1 });
  const options = { key: "anna", id: "a", unique: "ignore" } as const;
  const first = await queue.send("first", options);
  await fail(kit);
  expect(await queue.send("second", options)).toMatchObject({ outcome: "added" });
  expect(await queue.retry(first)).toBe(false);
  expect(await finish()).toEqual([1]);

  await queue.send("third", { key: "anna" });
  const running = await take();
  expect(await queue.retry(first)).toBe(true);
  expect(await queue.send("fourth", options)).toMatchObject({ outcome: "ignored" });
  expect(await take()).toEqual([]);
  await kit.settle(running);
  expect(await finish()).toEqual([0]);
});

test.each([
  [{ id: "a", unique: "ignore" }, 0],
  [{ id: "a", unique: "replace" }, 0],
  [{ id: "a" }, HOUR_MS],
] as const)(
  "the id of %o names a failed job only until a newer job has it",
  async (options, waitMs) => {
    const kit = await startQueue();
    const { queue, take, settle, finish } = kit;
    const first = await queue.send("old", options);
    const running = await take();
    expect(await queue.send("copy", options)).toMatchObject({ outcome: "ignored" });
    pass(1000);
    await settle(running, { error: "down" });
    expect(await queue.get("a")).toMatchObject({ state: "failed", value: "old" });
    pass(waitMs);
    await queue.send("new", options);
    expect(await finish()).toEqual([2]);
    expect([await queue.get("a"), await queue.retry("a"), await queue.remove("a")]).toEqual([
      null,
      false,
      false,
    ]);
    expect(await queue.list("failed")).toMatchObject({ jobs: [{ value: "old" }] });
    expect(await queue.retry(first)).toBe(true);
  },
);

test("a failed job keeps an id without unique, and a repetition returns that job", async () => {
  const kit = await startQueue();
  const first = await kit.queue.send("old", { id: "a" });
  await fail(kit);
  expect(await kit.queue.send("copy", { id: "a" })).toEqual({ ...first, outcome: "ignored" });
  expect(await kit.queue.retry("a")).toBe(true);
});

test("a failed debounced job is not retried after a later version", async () => {
  const kit = await startQueue();
  const first = await kit.queue.send("old", { id: "a", unique: "debounce" });
  await fail(kit);
  await kit.queue.send("new", { id: "a", unique: "debounce" });
  await kit.finish();
  expect(await kit.queue.retry(first)).toBe(false);
  expect(await kit.queue.get(first)).toMatchObject({ state: "failed" });
});

test("failed jobs are removed by position, by id and by drain, which frees their ids", async () => {
  const kit = await startQueue();
  const { queue } = kit;
  await queue.sendBatch(["a", "b", "c", "d"].map((id) => ({ value: id, id })));
  await fail(kit);
  await queue.send("waiting");
  const first = { partition: 0, offset: 0 };
  expect([await queue.remove(first), await queue.remove(first)]).toEqual([true, false]);
  expect([await queue.remove("b"), await queue.remove("b")]).toEqual([true, false]);
  expect(await queue.drain(["failed"])).toBe(2);
  expect(await queue.status()).toMatchObject({ failed: 0, waiting: 1 });
  await queue.sendBatch(["a", "b", "c"].map((id) => ({ value: id, id })));
  expect(await kit.finish()).toEqual([4, 5, 6, 7]);
});

test("thousands of failed jobs are listed newest first after a failover, and a snapshot has them", async () => {
  const kit = await startQueue(3);
  const { queue, take, settle } = kit;
  await queue.sendBatch(Array.from({ length: 3000 }, () => ({ value: "job" })));
  const jobs = [...(await take()), ...(await take()), ...(await take())];
  const expected: string[] = [];
  for (const rest of [2, 0, 1]) {
    const part = jobs.filter(({ offset }) => offset % 3 === rest);
    await settle(part, { error: `error ${rest}` });
    expected.push(...part.map(({ offset }) => `${offset} error ${rest}`));
    pass(1);
  }
  await kit.moveLeader();
  const listed: JobInfo[] = [];
  for (let cursor: string | null | undefined; cursor !== null;) {
    const page = await queue.list("failed", { limit: 700, cursor });
    listed.push(...page.jobs);
    ({ cursor } = page);
  }
  expect(listed.map((job) => `${job.offset} ${job.lastError}`)).toEqual(expected.toReversed());

  const snapshot = encodePartition(kit.states()[0] as PartitionState);
  const restored = new PartitionState();
  decodePartition(snapshot, restored);
  expect(encodePartition(restored)).toEqual(snapshot);
  const failedOf = (state?: PartitionState) => state?.queues.all.get("mail")?.control?.failed;
  const last = { timeMs: Infinity, offset: 0 };
  expect(failedOf(restored)?.after(last, 5000)).toEqual(
    failedOf(kit.states()[0])?.after(last, 5000),
  );
  restored.queues.trim(1500);
  expect([failedOf(restored)?.size, failedOf(restored)?.firstSince(0)]).toEqual([1500, 1500]);
});

test.each([
  [HOUR_MS, 7 * DAY_MS],
  [30 * DAY_MS, 30 * DAY_MS],
])(
  "with a retention of %d ms, a job is kept for %d ms after its failure",
  async (retentionMs, keptMs) => {
    const kit = await startQueue();
    await kit.queue.sendBatch([{ value: "done" }, { value: "failed" }]);
    await kit.finish(1);
    pass(40 * DAY_MS);
    await fail(kit);
    const options = resolvePartitionOptions({ retentionMs });
    const after = (ms: number): number =>
      retainedOffset(kit.states()[0] as PartitionState, options, Date.now() + ms);
    expect([after(keptMs), after(keptMs + 1)]).toEqual([1, 2]);
  },
);

test.each([
  [{}, 180],
  [{ maxTries: 3 }, 3],
])("a worker with %o gives up after %d attempts", async (options, tries) => {
  const { mq, queue } = await startQueue();
  const sent = await queue.send("job");
  expect(await attemptsOf(mq, options)).toBe(tries);
  expect(await queue.get(sent)).toMatchObject({ state: "failed", tries });
});

test.each([
  [4, { state: "failed", tries: 2, lastError: "attempt 2" }],
  [5, { state: "failed", tries: 1, lastError: expect.stringContaining("lease expired") as string }],
])("a job with two attempts whose workers die %d times ends as %o", async (deaths, ending) => {
  const { mq, queue } = await startQueue();
  const sent = await queue.send("job", { maxTries: 2 });
  const clock = setInterval(() => pass(500), 1);
  using _clock = { [Symbol.dispose]: () => clearInterval(clock) };
  for (let count = 0; count < deaths; count++) {
    let isDead = false;
    const channel: MqChannel = {
      call: (...call) => (isDead ? new Promise<never>(() => {}) : mq.raft.call(...call)),
    };
    const worker = new MqClient(channel, { groupId: GROUP }).worker("mail", "orders", QUIET);
    void worker.run(() => void ((isDead = true), worker.close({ timeoutMs: 0 })));
    await until("the attempt", () => isDead);
    pass(HOUR_MS);
  }
  await attemptsOf(mq, { leaseMs: DAY_MS });
  expect(await queue.get(sent)).toMatchObject(ending);
});

test("below feature level 7, a worker's own limit discards no job, and the sender's limit still applies", async () => {
  const cluster = await startMqCluster(1, [GROUP], {}, { maxLevel: 6 });
  await using _cluster = { [Symbol.asyncDispose]: () => cluster.close() };
  const mq = new MqConnection(cluster.client, { groupId: GROUP });
  const queue = mq.topic<string>("orders").queue("mail");
  await queue.send("once", { maxTries: 1 });
  expect(await attemptsOf(mq, {})).toBe(1);
  expect(await queue.status()).toMatchObject({ failed: 0, waiting: 0 });
  const sent = await queue.send("job");
  const onFailed = vi.fn<() => void>();
  expect(await attemptsOf(mq, { maxTries: 2, onFailed }, 5)).toBe(5);
  expect(onFailed).not.toHaveBeenCalled();
  expect(await queue.get(sent)).toMatchObject({ state: "waiting", tries: 5 });
});

test("a result that cannot be stored does not report its job as failed", async () => {
  const { queue } = await startQueue();
  const worker = queue.worker(QUIET);
  void worker.run(({ value }) => {
    if (value === "bad") {
      throw new UnrecoverableError("no such user");
    }
    return value === "large" ? "x".repeat(100_000) : new Set([1]);
  });
  for (const [value, code] of [
    ["large", "DT_MQ_RESULT_INVALID"],
    ["set", "DT_MQ_RESULT_INVALID"],
    ["bad", "DT_MQ_JOB_FAILED"],
  ] as const) {
    const sent = await queue.send(value, { keepResult: true });
    await expect(queue.result(sent)).rejects.toMatchObject({ code });
  }
  await worker.close();
  expect(await queue.status()).toMatchObject({ failed: 1 });
});
