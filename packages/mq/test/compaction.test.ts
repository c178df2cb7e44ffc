import { randomBytes } from "node:crypto";
import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it, vi } from "vitest";
import { startBroker, TopicAdmin } from "../src/broker/index.ts";
import { connect } from "../src/index.ts";

vi.setConfig({ testTimeout: 120_000 });
const SOON = { timeout: 100_000, interval: 100 };

const dataDir = mkdtempSync(join(tmpdir(), "dt-compaction-"));
let broker = await startBroker({ dataDir });
let mq = await connect(broker.endpoints, { timeoutMs: 60_000 });
afterAll(async () => {
  await mq.close();
  await broker.close();
  rmSync(dataDir, { recursive: true });
});

const compact = (topic: string): Promise<void> => new TopicAdmin(mq.raft).compact(topic);

/** Sends `key=value` pairs. A key alone is a tombstone. */
async function send(topic: string, pairs: string): Promise<void> {
  await using producer = mq.producer();
  const fields = pairs.split(" ").map((pair) => pair.split("="));
  await producer.sendBatch(
    topic,
    fields.map(([key, value = null]) => ({ key: key || null, value })),
  );
}

async function read(topic: string): Promise<string> {
  const [summary] = await mq.describe(topic);
  using consumer = mq.consumer(topic, { from: "earliest" });
  const found: string[] = [];
  for await (const { offset, key, value } of consumer) {
    found.push(`${offset}:${String(key ?? "")}${value === null ? "" : `=${String(value)}`}`);
    if (offset + 1 === summary?.nextOffset) {
      break;
    }
  }
  return found.join(" ");
}

it("keeps the latest message of each key at its offset, through a restart, and expires tombstones", async () => {
  await mq.createTopic("users", { cleanup: "compact" });
  await send("users", "a=1 b=1 c=1 a=2 b d=1 d=2");
  await compact("users");
  await compact("users");
  await send("users", "a=3");
  await mq.close();
  await broker.close();
  broker = await startBroker({ dataDir });
  mq = await connect(broker.endpoints, { timeoutMs: 60_000 });
  expect(await read("users")).toMatch(/^2:c=1 (?:3:a=2 )?4:b 6:d=2 7:a=3$/u);
  await mq.alterTopic("users", { tombstoneRetentionMs: 0 });
  await compact("users");
  expect(await read("users")).toBe("2:c=1 6:d=2 7:a=3");
  expect(await mq.describe("users")).toMatchObject([
    { startOffset: 0, nextOffset: 8, messages: 3 },
  ]);
});

it("leaves messages within the lag, and those without a key from before the policy", async () => {
  await mq.createTopic("lag");
  await send("lag", "=x a=1 =y a=2");
  await expect(compact("lag")).rejects.toMatchObject({ code: "DT_MQ_TOPIC_INVALID" });
  await mq.alterTopic("lag", { cleanup: "compact", minCompactionLagMs: 3_600_000 });
  await compact("lag");
  expect(await read("lag")).toBe("0:=x 1:a=1 2:=y 3:a=2");
  await mq.alterTopic("lag", { minCompactionLagMs: 0 });
  await compact("lag");
  expect(await read("lag")).toBe("0:=x 2:=y 3:a=2");
});

it("rejects messages without a key, compressed or not", async () => {
  await mq.createTopic("keys", { cleanup: "compact" });
  for (const options of [{}, { compression: "gzip" }]) {
    await using producer = mq.producer(options);
    await expect(producer.send("keys", { value: "x".repeat(1000) })).rejects.toMatchObject({
      code: "DT_MQ_KEY_REQUIRED",
      mayHaveExecuted: false,
    });
    await producer.send("keys", { key: "a", value: "1" });
  }
  expect(await mq.describe("keys")).toMatchObject([{ nextOffset: 2 }]);
});

it("sends null as a tombstone in a typed topic", async () => {
  await mq.createTopic("typed", { cleanup: "compact" });
  await mq.topic("typed").send(null, { key: "a" });
  await mq.topic("typed", { tombstones: true }).send(null, { key: "b" });
  expect(await read("typed")).toBe("0:a=null 1:b");
});

it("keeps work queues and compaction apart", async () => {
  await mq.createTopic("state", { cleanup: "compact" });
  await using rejected = mq.worker("mail", "state");
  await expect(rejected.run(() => {})).rejects.toMatchObject({ code: "DT_MQ_CLEANUP_POLICY" });
  await mq.createTopic("jobs");
  await send("jobs", "a=1");
  const worker = mq.worker("mail", "jobs");
  await worker.run(() => void worker.close());
  await expect(mq.alterTopic("jobs", { cleanup: "compact" })).rejects.toThrow(
    'delete the queue "mail"',
  );
});

it("frees the disk of an idle topic automatically, and applies retention only with compact,delete", async () => {
  for (const [name, cleanup] of [
    ["kept", "compact"],
    ["expired", "compact,delete"],
  ] as const) {
    await mq.createTopic(name, { cleanup, retentionMs: 1000 });
    await send(name, "a=1 a=2");
  }
  await compact("expired");
  await mq.createTopic("large");
  await using producer = mq.producer();
  const value = randomBytes(8192);
  for (let round = 0; round < 400; round++) {
    await producer.sendBatch(
      "large",
      ["a", "b", "c", "d"].map((key) => ({ key, value })),
    );
  }
  await mq.alterTopic("large", { cleanup: "compact" });
  const { entry } = await new TopicAdmin(mq.raft).get("large");
  const directory = join(dataDir, String(entry.groups[0]));
  const diskBytes = (): number =>
    readdirSync(directory, { recursive: true, encoding: "utf8" }).reduce(
      (sum, name) => sum + statSync(join(directory, name)).size,
      0,
    );
  await expect
    .poll(() => mq.describe("large"), SOON)
    .toMatchObject([{ nextOffset: 1600, messages: 4 }]);
  await expect.poll(diskBytes, SOON).toBeLessThan(2 << 20);
  await expect
    .poll(() => mq.describe("expired"), SOON)
    .toMatchObject([{ startOffset: 2, bytes: 0 }]);
  await expect.poll(() => read("kept"), SOON).toBe("1:a=2");
});
