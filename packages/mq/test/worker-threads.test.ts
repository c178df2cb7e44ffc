import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { TIMEOUT_MS } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../src/index.ts";

async function startThread(dataDir = scratchDirectory()) {
  const file = new URL("broker-thread.kit.js", import.meta.url);
  const thread = new Worker(file, { workerData: dataDir });
  onTestFinished(async () => void (await thread.terminate()));
  const [endpoints] = (await once(thread, "message")) as [string];
  const mq = await connect(endpoints, { timeoutMs: TIMEOUT_MS });
  onTestFinished(() => mq.close());
  return { thread, mq, dataDir };
}

test("a terminated thread releases its broker's directory, and loses no message", async () => {
  const first = await startThread();
  await first.mq.createTopic("orders", { partitions: 1 });
  await first.mq.topic("orders").send("apple");
  await first.thread.terminate();

  const { mq } = await startThread(first.dataDir);
  await mq.topic("orders").send("pear");
  await using reader = mq.topic("orders").group("billing");
  const values: unknown[] = [];
  for await (const { value } of reader) {
    values.push(value);
    if (value === "pear") {
      break;
    }
  }
  expect(values).toEqual(["apple", "pear"]);
});

test("a blocked thread delays no node in another thread", async () => {
  const [blocked, other] = await Promise.all([startThread(), startThread()]);
  await blocked.mq.createTopic("orders", { partitions: 1 });
  const flag = new Int32Array(new SharedArrayBuffer(4));
  blocked.thread.postMessage(flag);
  await once(blocked.thread, "message");

  const stored: string[] = [];
  const waiting = blocked.mq
    .topic("orders")
    .send("apple")
    .then(() => stored.push("blocked"));
  await other.mq.createTopic("orders", { partitions: 1 });
  await other.mq.topic("orders").send("pear");
  stored.push("other");
  Atomics.store(flag, 0, 1);
  Atomics.notify(flag, 0);
  await waiting;
  expect(stored).toEqual(["other", "blocked"]);
});
