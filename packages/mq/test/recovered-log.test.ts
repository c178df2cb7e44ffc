import { join } from "node:path";
import { applyRecovery, planRecovery, startNode } from "@dt/cluster";
import { freePorts } from "@dt/raft/testing/internal";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test, vi } from "vitest";
import { addBroker, offlineQueue } from "../src/broker/index.ts";
import { connect } from "../src/index.ts";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS });

/** Three brokers with the topic `t` and a running consumer. Node 1 has applied the job 1. */
async function start() {
  const directory = scratchDirectory();
  const members = (await freePorts(3)).map((port, at) => ({
    nodeId: at + 1,
    host: "127.0.0.1",
    port,
  }));
  const open = async (nodeId: number) => {
    const dataDir = join(directory, String(nodeId));
    const node = await startNode({ clusterId: "test", nodeId, members, dataDir, setup: addBroker });
    onTestFinished(() => node.close());
    return node;
  };
  const [survivor, ...others] = await Promise.all([open(1), open(2), open(3)]);
  const mq = await connect(members, { timeoutMs: TIMEOUT_MS });
  onTestFinished(() => mq.close());
  await mq.createTopic("dead", { replicas: 3 });
  await mq.createTopic("t", { replicas: 3 });
  const queue = mq.topic<number>("t").queue("q");
  const seen: string[] = [];
  const consumer = mq.consumer("t", { onError() {}, from: "earliest" });
  const follow = (): Promise<void> =>
    consumer
      .run((message) => void seen.push(message.text()))
      .catch((error) => (error.code === "DT_MQ_OFFSET_AHEAD" ? follow() : undefined));
  void follow();
  onTestFinished(() => consumer.close());
  const kept = await queue.send(1);
  const { partitions, topics } = survivor.services;
  const groupId = await until(() => topics.find("t")?.groupIds[0]);
  await until(() => Boolean(partitions.retainedBytes(groupId)));
  const recover = async () => {
    const options = { keep: members.slice(0, 1), start: members, queue: offlineQueue };
    await applyRecovery(await planRecovery(join(directory, "1"), options));
    return open(1);
  };
  return { members, survivor, others, open, recover, queue, groupId, seen, kept };
}

test("a recovery moves a running consumer back and ends the handles of lost jobs", async () => {
  const { survivor, others, recover, queue, seen, kept } = await start();
  await survivor.close();
  const lost = await queue.send(2);
  await until(() => seen.length === 2);
  await Promise.all(others.map((node) => node.close()));
  await recover();
  expect(await queue.send(3)).toMatchObject({ offset: lost.offset });
  expect(await queue.get(lost)).toBeNull();
  expect(await queue.get(kept)).toMatchObject({ value: 1 });
  await expect.poll(() => seen).toEqual(["1", "2", "3"]);
});

test.for([
  ["directly", false],
  ["after a restart without a majority", true],
] as const)(
  "a former leader that is recovered %s delivers its uncommitted job, which no handle names",
  async ([, restarts]) => {
    const { members, survivor, others, open, recover, queue, groupId, seen, kept } = await start();
    const partition = survivor.raft.group(groupId)!;
    const leader = others.map(({ raft }) => raft.group(groupId)).find((each) => each?.isLeader);
    await leader?.transferLeadership(1);
    const mq = await connect(members, { timeoutMs: TIMEOUT_MS });
    onTestFinished(() => mq.close());
    const producer = mq.producer();
    await producer.send("t", "2");
    await until(() => seen.length === 2 && partition.status().level >= 6);
    const { lastIndex } = partition.status();
    await Promise.all(others.map((node) => node.close()));
    const uncommitted = producer.send("t", "3").catch(() => {});
    await until(() => partition.status().durableIndex > lastIndex);
    await Promise.all([mq.raft.close(), uncommitted, survivor.close()]);

    const majority = await Promise.all([open(2), open(3)]);
    const lost = await queue.send(4);
    await until(() => seen.length === 3);
    await Promise.all(majority.map((node) => node.close()));
    if (restarts) {
      const node = await open(1);
      await until(() => node.raft.group(groupId));
      await node.close();
    }
    await recover();
    expect(await queue.get(lost)).toBeNull();
    await expect(queue.result(lost)).rejects.toMatchObject({ code: "DT_MQ_JOB_GONE" });
    expect(await queue.get({ partition: 0, offset: lost.offset })).toMatchObject({ value: 3 });
    expect(await queue.get(kept)).toMatchObject({ value: 1 });
    await queue.send(5);
    await expect.poll(() => seen).toEqual(["1", "2", "4", "3", "5"]);
  },
);

test("a queue does not apply the handle of a lost dead job to the job at its offset", async () => {
  const { survivor, others, recover, queue } = await start();
  await survivor.close();
  const { offset } = await queue.send(2);
  const worker = queue.worker({ maxTries: 1, deadLetterTopic: "dead", onError() {} });
  const running = worker.run(({ value }) => {
    if (value === 2) {
      throw new Error("rejected");
    }
  });
  const dead = await until(async () => (await queue.list("dead")).jobs[0]);
  await Promise.all([worker.close(), running]);
  await expect(queue.result(dead)).rejects.toMatchObject({ code: "DT_MQ_JOB_FAILED" });
  await Promise.all(others.map((node) => node.close()));
  await recover();
  const other = await queue.send(3);
  expect(other.offset).toBe(offset);
  expect(await queue.cancel(dead)).toBe(false);
  await expect(queue.result(dead)).rejects.toMatchObject({ code: "DT_MQ_JOB_GONE" });
  expect(await queue.get(other)).toMatchObject({ value: 3 });
});
