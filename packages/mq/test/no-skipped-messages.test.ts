import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, expectTypeOf, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { startBroker } from "../src/broker/index.ts";
import { connect, ConsumerGroups, type Topic, type TopicSettings } from "../src/index.ts";

vi.setConfig({ testTimeout: 2 * TIMEOUT_MS });

const DAY_MS = 86_400_000;
const INVALID = { code: "DT_MQ_VALUE_INVALID", fault: { offset: 1, nextOffset: 2 } };

async function start(dataDir = scratchDirectory()) {
  const broker = await startBroker({ dataDir });
  const mq = await connect(broker.endpoints, { timeoutMs: TIMEOUT_MS });
  const close = () => mq.close().then(() => broker.close());
  onTestFinished(close);
  const groups = new ConsumerGroups(mq.raft);
  const progress = async () => (await groups.describe("g")).partitions[0];
  return { mq, groups, progress, dataDir, close };
}

async function withValues(...values: unknown[]) {
  const started = await start();
  await started.mq.createTopic("t");
  await started.mq.topic("t").sendBatch(values.map((value) => ({ value })));
  return { ...started, numbers: started.mq.topic("t", { schema: z.number() }) };
}

async function readAll(reader: AsyncIterable<{ value: unknown }>, seen: unknown[] = []) {
  for await (const { value } of reader) {
    seen.push(value);
  }
}

describe("an invalid value", () => {
  test.for(["a loop", 1, 4] as const)("stops a group, uncommitted (%s)", async (concurrency) => {
    const { numbers, progress } = await withValues(1, "two", 3);
    const member = numbers.group("g", { onError() {} });
    await expect(
      concurrency === "a loop" ? readAll(member) : member.run(() => {}, { concurrency }),
    ).rejects.toMatchObject(INVALID);
    await member.close();
    expect(await progress()).toMatchObject({ offset: 1, lag: 2 });
  });

  test("stops every loop of a consumer", async () => {
    const { numbers } = await withValues(1, "two", 3);
    await using consumer = numbers.consumer({ from: "earliest" });
    const seen: unknown[] = [];
    await expect(readAll(consumer, seen)).rejects.toMatchObject(INVALID);
    await expect(consumer.run(() => {})).rejects.toMatchObject(INVALID);
    await expect(readAll(consumer, seen)).rejects.toMatchObject(INVALID);
    expect(seen).toEqual([1]);
  });

  test("is not skipped if onUnreadable rejects, and counts as lag even as the first message", async () => {
    const { numbers, progress } = await withValues("one", 2);
    const onUnreadable = vi.fn<() => void>().mockRejectedValue(new Error("not saved"));
    const member = numbers.group("g", { onUnreadable });
    await expect(readAll(member)).rejects.toThrow("not saved");
    await member.close();
    expect(await progress()).toMatchObject({ offset: 0, lag: 2 });
  });
});

describe("with commitEveryMs: 0", () => {
  test.for(["outside", "inside"])("close from %s a loop commits nothing", async (where) => {
    const { numbers, progress } = await withValues(1, 2, 3);
    const member = numbers.group("g", { commitEveryMs: 0 });
    for await (const { value } of member) {
      if (value === 2) {
        await member.commit();
      } else if (value === 3) {
        await (where === "inside" ? member.close() : null);
        break;
      }
    }
    await member.close();
    expect(await progress()).toMatchObject({ offset: 1 });
  });

  test("a rebalance commits nothing", async () => {
    const { mq } = await start();
    await mq.createTopic("t", { partitions: 2 });
    const topic = mq.topic("t");
    await topic.sendBatch([0, 1].map((partition) => ({ value: partition, partition })));
    const seen: unknown[] = [];
    await using first = topic.group("g", { commitEveryMs: 0 });
    void readAll(first, seen);
    await until(() => seen.length === 2);
    await using second = topic.group("g", { commitEveryMs: 0 });
    void readAll(second, seen);
    await expect.poll(() => seen).toHaveLength(3);
  });
});

test("a group's offsets last as long as the messages of its topics", async () => {
  const topics: Record<string, TopicSettings> = {
    hour: { retentionMs: 3_600_000 },
    compacted: { cleanup: "compact" },
    month: { retentionMs: 30 * DAY_MS },
    unlimited: { retentionMs: null },
  };
  let running = await start();
  for (const [name, settings] of Object.entries(topics)) {
    await running.mq.createTopic(name, settings);
    await running.groups.seek(name, name, "latest");
    await running.groups.seek(name, "hour", "latest");
  }
  onTestFinished(() => void vi.useRealTimers());
  const startMs = Date.now();
  for (const [days, kept] of [
    [8, ["compacted", "month", "unlimited"]],
    [31, ["compacted", "unlimited"]],
    [367, []],
  ] as const) {
    await running.close();
    vi.setSystemTime(startMs + days * DAY_MS);
    running = await start(running.dataDir);
    const { groups } = running;
    await expect.poll(async () => (await groups.list()).map(({ group }) => group)).toEqual(kept);
  }
});

describe("JSON", () => {
  test("a send rejects a value that would lose a part", async () => {
    const { mq } = await withValues();
    const values = [new Set([1]), new Map(), NaN, new Error("a"), new Date(NaN), [undefined]];
    for (const value of values) {
      await expect(mq.topic("t").send({ value })).rejects.toThrow(/VALUE_INVALID.*value\.value/u);
    }
    expect(await mq.describe("t")).toMatchObject([{ nextOffset: 0 }]);
  });

  test("a date arrives as a string, and has that type", async () => {
    const { mq } = await withValues();
    const topic = mq.topic<{ at: Date; tags?: string[] }>("t");
    expectTypeOf(topic).toEqualTypeOf<
      Topic<{ at: Date; tags?: string[] }, { at: string; tags?: string[] }>
    >();
    expectTypeOf(topic.queue<Date>("q")).toHaveProperty("result").returns.resolves.toBeString();
    await topic.send({ at: new Date(0) });
    await using consumer = topic.consumer({ from: "earliest" });
    const { value } = await consumer[Symbol.asyncIterator]().next();
    expect(value?.value).toEqual({ at: "1970-01-01T00:00:00.000Z" });
  });

  test("a result or a progress that would lose a part is reported", async () => {
    const queue = (await withValues()).numbers.queue<unknown>("q");
    const sent = await queue.send(1, { keepResult: true });
    await using worker = queue.worker();
    void worker.run((_, job) => {
      expect(() => job.progress({ done: NaN })).toThrow("progress: value.done is NaN");
      return new Set([1]);
    });
    await expect(queue.result(sent)).rejects.toThrow("result: value has the type Set");
  });
});
