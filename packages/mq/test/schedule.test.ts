import { QUICK } from "@dt/test-kit";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { MqClient, MqCommand, type MqChannel, type ScheduleOptions } from "../src/index.ts";
import { startMqCluster, type MqCluster } from "./mq-cluster.ts";

vi.setConfig({ testTimeout: 120_000, hookTimeout: 60_000 });

const GROUP = 7;
const SLOW = { timeout: 60_000 };
let cluster: MqCluster;
let mq: MqClient;

beforeAll(async () => {
  cluster = await startMqCluster(3, [GROUP], { retentionMs: null }, QUICK);
  mq = new MqClient(cluster.client, { groupId: GROUP });
});
afterAll(() => cluster.close());
afterEach(() => void vi.useRealTimers());

/** A process that declares a schedule. It counts its acknowledged sends. */
async function declare(options: ScheduleOptions) {
  const counts = { sent: 0 };
  const channel: MqChannel = {
    call: async (command, ...rest) => {
      const response = await cluster.client.call(command, ...rest);
      counts.sent += Number(command === MqCommand.produce);
      return response;
    },
  };
  const schedule = await new MqClient(channel, { groupId: GROUP }).schedule(
    "orders",
    options.name,
    options,
  );
  onTestFinished(() => schedule.close());
  return { schedule, until: (sent: number) => expect.poll(() => counts.sent, SLOW).toBe(sent) };
}

async function stored(name: string): Promise<string[]> {
  await using producer = mq.producer();
  const { offset } = await producer.send("orders", "end");
  using consumer = mq.consumer("orders", { from: "earliest" });
  const times: string[] = [];
  for await (const message of consumer) {
    if (message.offset === offset) {
      break;
    } else if (message.text() === name) {
      times.push(new Date(message.timestampMs).toISOString().slice(5, 16));
    }
  }
  return times;
}

test("rejects a schedule that could never be sent", async () => {
  const valid = { name: "a", cron: "@daily" };
  for (const [option, value] of [
    ["cron", "61 * * * *"],
    ["cron", "0 0 30 2 *"],
    ["cron", "2999-01-01T00:00:00"],
    ["cron", ""],
    ["cron", undefined],
    ["name", undefined],
    ["timeZone", "Mars/Olympus"],
    ["timezone", "UTC"],
  ] as const) {
    await expect(mq.schedule("orders", "", { ...valid, [option]: value })).rejects.toThrow(
      `DT_MQ_OPTIONS: ${option}`,
    );
  }
  await expect(mq.schedule("none", "", valid)).rejects.toThrow("DT_MQ_TOPIC_UNKNOWN");
  await expect(mq.schedule("orders", Buffer.alloc(1 << 20), valid)).rejects.toThrow(
    "DT_MQ_BATCH_TOO_LARGE",
  );
});

test("a time that daylight saving skips or repeats occurs once", async () => {
  const { schedule } = await declare({
    name: "night",
    cron: "30 2 * * *",
    timeZone: "Europe/Berlin",
  });
  await schedule.close();
  const after = (time: string): string => {
    vi.setSystemTime(time);
    return new Date(schedule.nextMs).toISOString().slice(5, 16);
  };
  expect(after("2041-03-30T12:00Z")).toMatch(/^03-31T01:/u);
  expect(after("2041-03-31T00:59Z")).toBe(after("2041-03-30T12:00Z"));
  expect(after("2041-10-26T12:00Z")).toBe("10-27T00:30");
  expect(after("2041-10-27T00:30Z")).toBe("10-28T01:30");
  expect(after("2041-10-27T01:10Z")).toBe("10-28T01:30");
});

test("retries a rejected send, and sends only the latest overdue occurrence", async () => {
  vi.setSystemTime("2041-01-01T10:00:30Z");
  const errors: unknown[] = [];
  const onError = (error: unknown): void => void errors.push(error);
  const { until } = await declare({ name: "late", cron: "* * * * *", catchUpMs: 0, onError });
  [1, 2, 3].forEach((id) => cluster.fullNodes.add(id));
  vi.setSystemTime("2041-01-01T13:17:59Z");
  await expect.poll(() => errors[0], SLOW).toMatchObject({ code: "DT_MQ_NO_SPACE" });
  cluster.fullNodes.clear();
  await until(1);
  expect(await stored("late")).toEqual(["01-01T13:17"]);
});

test("continues after a clock correction, and repeats no occurrence", async () => {
  vi.setSystemTime("2041-02-01T10:00:30Z");
  const errors: unknown[] = [];
  const onError = (error: unknown): void => void errors.push(error);
  const options = { name: "clock", cron: "* * * * *", catchUpMs: 0, onError };
  const { until } = await declare(options);
  const setClock = (time: string) => vi.setSystemTime(`2041-02-01T${time}Z`);
  setClock("10:01:00");
  await until(1);
  setClock("10:30:00");
  await until(2);
  // The schedule reports that it waits for 10:01, which it has sent.
  setClock("10:00:40");
  await expect.poll(() => errors, SLOW).toMatchObject([{ code: "DT_MQ_CLOCK" }]);
  setClock("10:02:00");
  await until(3);
  setClock("10:29:00");
  await until(4);
  setClock("10:31:00");
  await until(5);
  const times = ["10:01", "10:30", "10:02", "10:29", "10:31"];
  expect(await stored("clock")).toEqual(times.map((time) => `02-01T${time}`));

  // A process that starts after a correction cannot know which occurrences were skipped.
  setClock("10:10:00");
  const restarted = vi.fn<(error: unknown) => void>();
  await declare({ ...options, cron: "* * * * * *", onError: restarted });
  await expect
    .poll(() => (vi.setSystemTime(Date.now() + 1000), restarted.mock.calls), SLOW)
    .toMatchObject([[{ code: "DT_MQ_CLOCK" }]]);
});

test("stores each occurrence once for all processes, across a failover and a restart", async () => {
  const options = { name: "report", cron: "0 9 * * *", timeZone: "Europe/Berlin" };
  vi.setSystemTime("2041-03-30T07:59Z");
  const processes = await Promise.all(
    [options, options, { ...options, name: "other" }].map(declare),
  );
  vi.setSystemTime("2041-03-30T08:00Z");
  await Promise.all(processes.map(({ until }) => until(1)));
  await (await cluster.leaderOf(GROUP)).close();
  vi.setSystemTime("2041-03-30T08:01Z");
  const restarted = await declare(options);
  await restarted.until(1);
  await Promise.all([...processes, restarted].map(({ schedule }) => schedule.close()));
  // No process runs at the next occurrence, which is in summer time.
  vi.setSystemTime("2041-03-31T07:02Z");
  await (await declare(options)).until(1);
  expect(await stored("report")).toEqual(["03-30T08:00", "03-31T07:00"]);
  expect(await stored("other")).toEqual(["03-30T08:00"]);
});
