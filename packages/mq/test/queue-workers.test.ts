import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { startBroker, type EmbeddedBroker } from "../src/broker/index.ts";
import { handling } from "../src/client/worker/job-handler.ts";
import {
  connect,
  UnrecoverableError,
  type Job,
  type MqConnection,
  type TopicQueue,
  type WorkerOptions,
} from "../src/index.ts";

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

let broker: EmbeddedBroker;
let mq: MqConnection;
let topicCount = 0;

beforeAll(async () => {
  broker = await startBroker({ temporary: true });
  mq = await connect(broker.endpoints, { timeoutMs: 60_000 });
});

afterAll(async () => {
  await mq.close();
  await broker.close();
});

async function newQueue(partitions = 1): Promise<TopicQueue<string, string, unknown>> {
  const name = `topic-${topicCount++}`;
  await mq.createTopic(name, { partitions });
  const queue = mq.topic<string>(name).queue<unknown>("q");
  await queue.configure({});
  return queue;
}

function work(
  queue: TopicQueue<string, string, unknown>,
  handle: (value: string, job: Job) => unknown,
  options: WorkerOptions = {},
): void {
  const worker = queue.worker({ retryMs: 0, onError: () => {}, ...options });
  const running = worker.run(({ value }, job) => handle(value, job), { concurrency: 50 });
  onTestFinished(() => worker.close().then(() => running));
}

test("another client receives a job's progress and result", async () => {
  const queue = await newQueue(2);
  const seen = Promise.withResolvers<unknown>();
  work(queue, async (value, job) => {
    expect(() => job.progress("x".repeat(2000))).toThrow("exceeds 1024 bytes");
    await job.progress({ percent: 50 });
    await seen.promise;
    return { length: value.length };
  });
  const job = await queue.send("four", { keepResult: true });
  await using other = await connect(broker.endpoints, { timeoutMs: 60_000 });
  const handle = other.topic(queue.topic).queue("q");
  expect(await handle.result(job, { onProgress: seen.resolve })).toEqual({ length: 4 });
  expect(await seen.promise).toEqual({ percent: 50 });
  expect(await handle.result(job)).toEqual({ length: 4 });
});

test("a result is a failure, or gone, if the job gives none", async () => {
  const queue = await newQueue();
  const send = (value: string, delayMs = 0) => queue.send(value, { keepResult: true, delayMs });
  work(queue, (value) => {
    if (value === "fail") {
      throw new UnrecoverableError("no paper");
    }
    return value === "nothing" ? undefined : "x".repeat(Number(value));
  });
  const failed = (text: string) => ({
    code: "DT_MQ_JOB_FAILED",
    fault: { reason: expect.stringContaining(text) as string },
  });
  const gone = { code: "DT_MQ_JOB_GONE" };
  expect(await queue.result(await send("nothing"))).toBeUndefined();
  await expect(queue.result(await send("fail"))).rejects.toMatchObject(failed("no paper"));
  await expect(queue.result(await send("70000"))).rejects.toThrow(/DT_MQ_RESULT_INVALID.*exceeds/u);
  await expect(queue.result(await queue.send("1"))).rejects.toMatchObject(gone);
  const large = await Promise.all(Array.from({ length: 20 }, () => send("65534")));
  expect(new Set(await Promise.all(large.map((job) => queue.result(job)))).size).toBe(1);

  const delayed = await send("1", 3_600_000);
  const signal = AbortSignal.timeout(1);
  await expect(queue.result(delayed, { signal })).rejects.toMatchObject({ name: "TimeoutError" });
  await Promise.all([
    expect(queue.result(delayed)).rejects.toMatchObject(gone),
    queue.remove(delayed),
  ]);
});

test("postponements and orderly shutdowns use no attempts", async () => {
  const [queue, dead] = [await newQueue(), await newQueue()];
  const options = { maxTries: 1, deadLetterTopic: dead.topic };
  const job = await queue.send("", { keepResult: true });
  const tries: number[] = [];
  while (tries.length < 6) {
    const worker = queue.worker(options);
    await worker.run((_, attempt) => {
      tries.push(attempt.tries);
      void handling.exit(() => worker.close({ timeoutMs: 0 }));
      return new Promise(() => {});
    });
  }
  work(
    queue,
    (_, attempt) => (tries.push(attempt.tries) < 12 ? attempt.postpone(1) : "done"),
    options,
  );
  expect(await queue.result(job)).toBe("done");
  expect(tries).toEqual(Array.from({ length: 12 }, () => 1));
});

test("dead jobs are listed, retried and removed without naming their topic", async () => {
  const [queue, dead] = [await newQueue(), await newQueue(2)];
  const done = Promise.withResolvers<string>();
  let isBroken = true;
  const handle = (value: string): unknown =>
    isBroken ? Promise.reject(new Error("no paper")) : done.resolve(value);
  work(queue, handle, { maxTries: 2, deadLetterTopic: dead.topic });
  const sent = await queue.sendBatch(
    ["a", "b", "c"].map((id) => ({ value: id, id, unique: "ignore", keepResult: true })),
  );
  await Promise.allSettled(sent.map((job) => queue.result(job)));
  const first = await queue.list("dead", { limit: 2 });
  const rest = await queue.list("dead", { cursor: first.cursor });
  const [a, b, c] = [...first.jobs, ...rest.jobs].toSorted((x, y) => x.offset - y.offset);
  expect(a).toMatchObject({ state: "dead", id: "a", value: "a", tries: 2, lastError: "no paper" });
  isBroken = false;
  expect([await queue.retry(a!), await queue.retry(a!)]).toEqual([true, false]);
  expect(await done.promise).toBe("a");
  expect([await queue.remove(b!), await queue.remove(b!)]).toEqual([true, false]);
  expect([await queue.get(b!), (await queue.get(c!))?.id]).toEqual([null, "c"]);
  expect(await queue.retry("c")).toBe(true);
  expect(await queue.list("dead")).toEqual({ jobs: [], cursor: null });
});

test("idle workers continue after a resume, a period of the rate limit and the end of a key's job", async () => {
  const queue = await newQueue(2);
  await queue.configure({ concurrency: 4, keyConcurrency: 1, rate: { max: 20, perMs: 20 } });
  await queue.pause();
  const values = Array.from({ length: 200 }, (_, at) => String(at));
  const order: string[][] = [[], [], [], [], []];
  let running = 0;
  let most = 0;
  for (let left = 3; left > 0; left--) {
    work(queue, async (value) => {
      most = Math.max(most, ++running);
      order[Number(value) % 5]?.push(value);
      await new Promise(setImmediate);
      running--;
    });
  }
  const sent = await queue.sendBatch(
    values.map((value, at) => ({ value, key: `key ${at % 5}`, keepResult: true })),
  );
  expect(most).toBe(0);
  await queue.resume();
  await Promise.all(sent.map((job) => queue.result(job)));
  expect(order).toEqual(order.map((_, key) => values.filter((value) => Number(value) % 5 === key)));
  expect(most).toBeLessThanOrEqual(4);
});

test.each([
  ["none", 1],
  ["none", 100],
  ["gzip", 100],
])(
  "keys that take turns get their own messages, with compression %s and batches of %i",
  async (compression, count) => {
    const queue = await newQueue();
    await queue.configure({ keyConcurrency: 2 });
    const valueOf = (offset: number): string =>
      String(offset).padEnd(offset % 97 === 0 ? 40_000 : 700);
    await using producer = mq.producer({ compression });
    for (let first = 0; first < 300; first += count) {
      const offsets = Array.from({ length: count }, (_, at) => first + at);
      const messages = offsets.map((at) => ({ key: `${Math.floor(at / 30)}`, value: valueOf(at) }));
      await producer.sendBatch(queue.topic, messages);
    }
    const correct: number[] = [];
    const worker = mq.worker("q", queue.topic);
    await worker.run(
      (message) => {
        if (
          correct.push(message.text() === valueOf(message.offset) ? message.offset : -1) === 300
        ) {
          void worker.close();
        }
      },
      { concurrency: 20 },
    );
    expect(correct.slice(0, 3)).toEqual([0, 30, 60]);
    expect(correct.toSorted((a, b) => a - b)).toEqual([...correct.keys()]);
  },
);
