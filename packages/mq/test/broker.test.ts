import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { GroupAdmin, restoreBackup, saveBackup, startNode } from "@dt/cluster";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import * as broker from "../src/broker/index.ts";
import { connect, MqClient } from "../src/index.ts";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;
const TIMEOUT_MS = 60_000;

/** With `backup`, the node restores that file first. */
async function start(backup?: string) {
  const dataDir = mkdtempSync(join(tmpdir(), "dt-broker-"));
  const [port = 0] = await freePorts(1);
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  const identity = { clusterId: "test", nodeId: 1, members, dataDir };
  if (backup !== undefined) {
    await restoreBackup(backup, { ...identity, queue: broker.offlineQueue });
  }
  const node = await startNode({ ...identity, setup: broker.addBroker });
  const raft = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
  onTestFinished(async () => {
    await raft.close();
    await node.close();
    rmSync(dataDir, { recursive: true });
  });
  return {
    node,
    raft,
    dataDir,
    endpoints: members,
    topics: new broker.TopicAdmin(raft, { timeoutMs: TIMEOUT_MS }),
  };
}

test("exports these names and no others", () => {
  expect(Object.keys(broker).toSorted()).toEqual([
    "LocalTopics",
    "TopicAdmin",
    "addBroker",
    "offlineQueue",
    "startBroker",
  ]);
});

test("a cluster node with a broker creates a topic and stores its messages", async () => {
  const { node, raft, topics } = await start();
  const { groups } = await topics.create({ name: "orders", partitions: 2 });
  expect(node.services.topics.find("orders")?.groupIds).toEqual(groups);
  await using producer = new MqClient(raft).producer();
  const first = await producer.send("orders", { key: "anna", value: "two apples" });
  const second = await producer.send("orders", { key: "anna", value: "a pear" });
  expect([first.offset, second.offset, second.partition]).toEqual([0, 1, first.partition]);
});

test("a backup keeps a queue's pause, limits, priorities, unique ids and results", async () => {
  const { dataDir, endpoints } = await start();
  await using before = await connect(endpoints, { timeoutMs: TIMEOUT_MS });
  await before.createTopic("jobs");
  const saved = before.topic<string>("jobs").queue<string>("q");
  const done = await saved.send("done", { keepResult: true });
  const first = saved.worker();
  await first.run(({ value }) => (void first.close(), value));
  await saved.configure({ keyConcurrency: 1 });
  await saved.pause();
  await saved.send("normal", { id: "a", unique: "ignore" });
  await saved.send("urgent", { priority: "urgent" });
  const file = join(dataDir, "backup");
  await saveBackup(file, { endpoints, messages: ["jobs"], queue: broker.offlineQueue });

  await using after = await connect((await start(file)).endpoints, { timeoutMs: TIMEOUT_MS });
  const queue = after.topic<string>("jobs").queue<string>("q");
  expect(await queue.status()).toMatchObject({ isPaused: true, keyConcurrency: 1, waiting: 2 });
  expect(await queue.result(done)).toBe("done");
  expect(await queue.send("", { id: "a", unique: "ignore" })).toMatchObject({ outcome: "ignored" });
  await queue.resume();
  const values: string[] = [];
  const second = queue.worker();
  await second.run(({ value }) => (values.push(value) === 2 && void second.close(), value));
  expect(values).toEqual(["urgent", "normal"]);
});

test("an undefined option is the default in create, and keeps its value in alter", async () => {
  const { topics } = await start();
  // Programs without exactOptionalPropertyTypes may pass these.
  const options = { retentionMs: null, maxBatchBytes: undefined } as object;
  await topics.create({ name: "orders", partitions: 1, options });
  await topics.alter("orders", {
    options: { retentionMs: undefined, retentionBytes: 1 << 20 } as object,
  });
  const { entry } = await topics.get("orders");
  expect(entry.options).toEqual({ retentionMs: null, retentionBytes: 1 << 20 });
});

test("releases the memory of a removed partition", async () => {
  const { node, raft } = await start();
  const groups = new GroupAdmin(raft, { timeoutMs: TIMEOUT_MS });
  const { directory } = node;
  const stores: [number, WeakRef<object>][] = [];
  const open = directory.snapshots.bind(directory);
  directory.snapshots = (...options) => {
    const store = open(...options);
    stores.push([options[0], new WeakRef(store)]);
    return store;
  };
  const { groupId } = await groups.add({ kind: "partition", members: [1] });
  await until(() => Boolean(node.raft.group(groupId)));
  const group = new WeakRef(node.raft.group(groupId) as object);
  await groups.remove(groupId);
  await expect
    .poll(() => {
      collectGarbage();
      const kept = [group, ...stores.filter(([id]) => id === groupId).map(([, store]) => store)];
      return kept.map((each) => each.deref() === undefined);
    })
    .toEqual([true, true, true]);
});

test("the client entry point loads neither the broker nor its dependencies", () => {
  const loaded = new Set([new URL("../src/index.js", import.meta.url).href]);
  for (const url of loaded) {
    const code = url.startsWith("file:") ? readFileSync(new URL(url), "utf8") : "";
    for (const [, name = ""] of code.matchAll(/(?:from|^import) "([^"]+)";/gmu)) {
      loaded.add(name.startsWith(".") ? new URL(name, url).href : name);
    }
  }
  expect(loaded).toContain("@dt/raft");
  const forbidden = /\/src\/(?:broker|topic)\/|^(?:@dt\/(?:cluster|kv)|zod)/u;
  expect([...loaded].filter((name) => forbidden.test(name))).toEqual([]);
});
