import { rmSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import {
  ClusterAdmin,
  restoreBackup,
  saveBackup,
  startNode,
  type ClusterSecurity,
  mayUse,
} from "@dt/cluster";
import { RaftClient, RaftGroup } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { ServiceError, Status, type AsyncAuthorize } from "@dt/rpc";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test, vi } from "vitest";
import { addBroker, offlineQueue } from "../src/broker/index.ts";
import {
  connect,
  ConsumerGroups,
  MqCommand,
  type Consumer,
  type GroupConsumer,
  type JobRef,
} from "../src/index.ts";
import { CoordinatorState } from "../src/group/coordinator-state.ts";
import { PartitionState } from "../src/partition/partition-state.ts";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS });

const QUIET = { onError() {} };

/** A broker with the topic `t`, which is restored at its address while the client `mq` keeps running. */
async function start() {
  const directory = scratchDirectory();
  const [port = 0] = await freePorts(1);
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  let restores = 0;
  const identity = () => ({
    clusterId: "test",
    nodeId: 1,
    members,
    dataDir: join(directory, `data-${restores}`),
  });
  let node = await startNode({ ...identity(), setup: addBroker });
  const mq = await connect(members, { timeoutMs: TIMEOUT_MS });
  onTestFinished(async () => {
    await mq.close();
    await node.close();
  });
  await mq.createTopic("t");
  const [groupId = 0] = node.services.topics.find("t")?.groupIds ?? [];
  const file = join(directory, "backup");
  return {
    mq,
    members,
    directory,
    groupId,
    partition: () => node.raft.group(groupId),
    save: async (messages = ["t"]) => {
      rmSync(file, { force: true });
      await saveBackup(file, { endpoints: members, messages, queue: offlineQueue });
    },
    restore: async (security?: ClusterSecurity) => {
      await node.close();
      restores++;
      await restoreBackup(file, { ...identity(), queue: offlineQueue });
      node = await startNode({ ...identity(), setup: addBroker, security });
    },
    published: () => node.services.topics.histories().get(groupId),
    /** The messages are one batch, so a consumer sees all or none of them. */
    send: async (prefix: string, count: number) => {
      const texts = Array.from({ length: count }, (_, at) => `${prefix} ${at}`);
      await using producer = mq.producer();
      await producer.sendBatch("t", texts);
      return texts;
    },
  };
}

/** Reads until the test ends, and starts a new loop after DT_MQ_OFFSET_AHEAD. */
function follow(consumer: Consumer | GroupConsumer) {
  const seen = { texts: [] as string[], errors: [] as string[] };
  const run = (): Promise<void> =>
    consumer
      .run((message) => void seen.texts.push(message.text()))
      .catch(({ code }: { code: string }) => {
        seen.errors.push(code);
        return code === "DT_MQ_OFFSET_AHEAD" ? run() : undefined;
      });
  void run();
  onTestFinished(() => consumer.close());
  return seen;
}

test.each([
  ["fewer than", 2, ["DT_MQ_OFFSET_AHEAD"]],
  ["as many as", 3, []],
  ["more than", 5, []],
])("a consumer gets all new messages if they are %s the lost ones", async (_, count, errors) => {
  const { mq, save, restore, send } = await start();
  await send("kept", 2);
  await save();
  await send("lost", 3);
  using consumer = mq.consumer("t", { ...QUIET, from: "earliest" });
  // A consumer at the end fetches again only after its loop has taken the messages.
  const batches = consumer.batches();
  await batches.next();
  consumer.pause();
  await batches.return();
  await restore();
  const added = await send("new", count);
  consumer.resume();
  const seen = follow(consumer);
  await expect.poll(() => seen).toEqual({ texts: added, errors });
});

test("a consumer keeps the surviving messages that its loop has not reached", async () => {
  const { mq, save, restore, send } = await start();
  const kept = await send("kept", 3);
  await save();
  await send("lost", 3);
  using consumer = mq.consumer("t", { ...QUIET, from: "earliest" });
  const messages = consumer[Symbol.asyncIterator]();
  await messages.next();
  await restore();
  await expect.poll(() => consumer.positions()).toMatchObject([{ offset: 1 }]);
  await messages.return();
  const added = await send("new", 4);
  const seen = follow(consumer);
  await expect.poll(() => seen.texts).toEqual([...kept.slice(1), ...added]);
});

test("a running group skips nothing and its successor repeats nothing, with or without saved messages", async () => {
  const { mq, save, restore, send } = await start();
  const member = mq.group("g", "t", QUIET);
  const seen = follow(member);
  const sent: string[] = [];
  const deliver = async (prefix: string, count: number): Promise<void> => {
    sent.push(...(await send(prefix, count)));
    await expect.poll(() => seen.texts).toEqual(sent);
    await member.commit();
  };
  for (const messages of [["t"], []]) {
    await deliver("kept", 2);
    await save(messages);
    await deliver("lost", 3);
    await restore();
    await deliver("new", 5);
  }
  await member.close();
  const next = follow(mq.group("g", "t", QUIET));
  const last = await send("last", 1);
  await expect.poll(() => next.texts).toEqual(last);
});

test("a consumer skips nothing if the backup of a recent history is restored twice", async () => {
  const { mq, save, restore, send } = await start();
  await save();
  await restore();
  await save();
  using consumer = mq.consumer("t", { ...QUIET, from: "earliest" });
  const seen = follow(consumer);
  const sent: string[] = [];
  for (const count of [2, 5]) {
    // History terms have a resolution of one second.
    await sleep(2000);
    await restore();
    sent.push(...(await send(`of ${count}`, count)));
    await expect.poll(() => seen.texts).toEqual(sent);
  }
});

test("a node that is no administrator tells the consumer groups about a new history", async () => {
  const { save, restore, send, published } = await start();
  await send("kept", 2);
  await save();
  await restore({
    serverOptions: {
      authorize: (identity, command) => {
        const members = new Set([`${identity.kind}:${identity.name}`]);
        return mayUse(identity, command, { members, admins: new Set() });
      },
    },
    clientOptions: {},
    isMember: undefined,
    hasAllPermissions: () => true,
    isAdmin: () => false,
  });
  await expect.poll(published).toMatchObject([{ offset: 2 }]);
});

test("a commit from before a restore does not make the next member skip", async () => {
  const { mq, save, restore, send } = await start();
  const member = mq.group("g", "t", { ...QUIET, commitEveryMs: 0 });
  member.open();
  await until(() => member.positions().length > 0);
  await save();
  await send("lost", 3);
  const paused = Promise.withResolvers<void>();
  void member.run(() => paused.resolve(member.pause()));
  await paused.promise;
  await restore();
  const added = await send("new", 5);
  await member.close();
  const seen = follow(mq.group("g", "t", QUIET));
  await expect.poll(() => seen.texts).toEqual(added);
});

test("a lost group that started at the end continues with the first new message", async () => {
  const { mq, save, restore, send } = await start();
  await send("earlier", 2);
  await save();
  const revoked = Promise.withResolvers<void>();
  const member = mq.group("g", "t", {
    ...QUIET,
    from: "latest",
    onRevoked: () => revoked.resolve(),
  });
  const seen = follow(member);
  await until(() => member.positions().length > 0);
  await restore();
  const added = await send("new", 3);
  await revoked.promise;
  await expect.poll(() => [...new Set(seen.texts)]).toEqual(added);
});

test("the outcome of a lost job does not count for the job that has its offset now", async () => {
  const { mq, save, restore } = await start();
  const queue = mq.topic<string>("t").queue<string>("q");
  await queue.send("kept", { delayMs: 3_600_000 });
  await save();
  const gates = new Map<string, () => void>();
  const tries: number[] = [];
  const work = () => {
    const worker = queue.worker({ ...QUIET, leaseMs: 3_600_000 });
    void worker.run(async ({ value }, job) => {
      tries.push(job.tries);
      await new Promise<void>((resolve) => gates.set(value, resolve));
      return value;
    });
    return worker;
  };
  const old = work();
  const lost = await queue.send("lost", { keepResult: true });
  const awaited = queue.result(lost).catch((error: unknown) => error);
  await until(() => gates.has("lost"));
  await restore();
  const added = await queue.send("new", { keepResult: true });
  await using _worker = work();
  await until(() => gates.has("new"));
  gates.get("lost")?.();
  await old.close();
  gates.get("new")?.();
  expect(added.offset).toBe(lost.offset);
  expect(await queue.result(added)).toBe("new");
  expect(tries).toEqual([1, 1]);
  expect(await awaited).toMatchObject({ code: "DT_MQ_JOB_GONE" });
  await expect(queue.result(lost)).rejects.toMatchObject({ code: "DT_MQ_JOB_GONE" });
});

test("a handle reaches its own job or none", async () => {
  const { mq, save, restore } = await start();
  const queue = mq.topic<string>("t").queue("q");
  const kept = await queue.send("kept", { keepResult: true });
  await save();
  const lost = await queue.send("lost");
  const handles = [lost, JSON.parse(JSON.stringify(lost)), await queue.get(lost)] as JobRef[];
  await restore();
  const added = await queue.send("new");
  for (const job of handles) {
    expect(await queue.get(job)).toBeNull();
    for (const change of ["runNow", "retry", "cancel", "remove"] as const) {
      expect(await queue[change](job)).toBe(false);
    }
  }
  expect(await queue.get(kept)).toMatchObject({ value: "kept" });
  expect(await queue.get(added)).toMatchObject({ value: "new" });
  expect(await queue.get({ partition: 0, offset: lost.offset })).toMatchObject({ value: "new" });
});

test("a record with a history field of its own still names its job", async () => {
  const { mq } = await start();
  const queue = mq.topic<string>("t").queue("q");
  for (const history of [null, "queued", ["queued"]]) {
    const record = { ...(await queue.send("job")), history } as JobRef;
    expect(await queue.get(record)).toMatchObject({ value: "job" });
    expect(await queue.cancel(record)).toBe(true);
  }
});

test("a dead job without its deadLetter names the original job", async () => {
  const { mq } = await start();
  await mq.createTopic("dead");
  const queue = mq.topic<string>("t").queue("q", { deadLetterTopic: "dead" });
  await queue.send("job", { keepResult: true, maxTries: 1 });
  const worker = queue.worker(QUIET);
  await worker.run(() => {
    void worker.close();
    throw new Error("failed");
  });
  const { deadLetter: _, ...job } = (await queue.list("dead")).jobs[0] as JobRef;
  await expect(queue.result(job)).rejects.toMatchObject({ code: "DT_MQ_JOB_FAILED" });
});

test("the handle of a lost dead job does not reach another dead letter", async () => {
  const { mq, save, restore } = await start();
  await mq.createTopic("dead");
  const queue = mq.topic<string>("t").queue("q", { deadLetterTopic: "dead" });
  const fail = async (value: string) => {
    await using producer = mq.producer();
    await producer.send("t", JSON.stringify(value));
    const worker = queue.worker({ ...QUIET, maxTries: 1 });
    await worker.run(() => {
      void worker.close();
      throw new Error("failed");
    });
    return (await queue.list("dead")).jobs[0] as JobRef;
  };
  await save();
  const lost = await fail("lost");
  await restore();
  const added = await fail("new");
  expect(added.deadLetter).toEqual(lost.deadLetter);
  expect([await queue.retry(lost), await queue.remove(lost)]).toEqual([false, false]);
  expect(await queue.retry(added)).toBe(true);
});

function securedBy(authorize: AsyncAuthorize): ClusterSecurity {
  return {
    serverOptions: { authorize },
    clientOptions: {},
    isMember: undefined,
    hasAllPermissions: () => true,
    isAdmin: () => true,
  };
}

test("a consumer skips nothing if its permission is revoked as it meets a new history", async () => {
  const { mq, save, restore, send } = await start();
  await save();
  await send("lost", 2);
  const consumer = mq.consumer("t", { ...QUIET, from: "earliest" });
  const seen = follow(consumer);
  await until(() => seen.texts.length === 2);
  await restore(
    securedBy((_, command) => {
      if (command === MqCommand.histories && seen.errors.length === 0) {
        throw new ServiceError(Status.denied, "DT_SERVER_RIGHTS_DENIED", "revoked");
      }
      return true;
    }),
  );
  const added = await send("new", 3);
  await expect.poll(() => seen.errors).toEqual(["DT_RPC_REMOTE"]);
  const later = follow(consumer);
  await expect.poll(() => later.texts).toEqual(added);
});

test("a seek holds if the coordinator learns of the partition's history afterwards", async () => {
  const { mq, members, groupId, save, restore, send, published } = await start();
  await save();
  let mayPublish = false;
  await restore(
    securedBy((_, command, id) => command !== MqCommand.histories || id === groupId || mayPublish),
  );
  await send("new", 3);
  await using raft = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
  const groups = new ConsumerGroups(raft);
  await groups.seek("g", "t", { offset: 2 });
  expect(published()).toBeUndefined();
  mayPublish = true;
  await until(published);
  expect(await groups.describe("g")).toMatchObject({ partitions: [{ offset: 2 }] });
  const seen = follow(mq.group("g", "t", QUIET));
  await expect.poll(() => seen.texts).toEqual(["new 2"]);
});

test("a seek that a first restore overtakes skips no new message", async () => {
  const { mq, members, save, restore, send, published } = await start();
  await send("kept", 1);
  await save();
  await send("lost", 2);
  await using raft = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
  const groups = new ConsumerGroups({
    async call(command, ...rest) {
      if (command === MqCommand.commit) {
        await restore();
        await send("new", 3);
        await until(published);
      }
      return raft.call(command, ...rest);
    },
  });
  await groups.seek("g", "t", "latest");
  const seen = follow(mq.group("g", "t", QUIET));
  await expect.poll(() => seen.texts.at(-1)).toBe("new 2");
  expect(seen.texts).toEqual(["new 0", "new 1", "new 2"]);
});

/** Delays the entries of coordinators as a slow disk does. `release` proposes them in order. */
function delayCoordinators() {
  // oxlint-disable-next-line typescript/unbound-method -- it is applied to its group
  const { propose } = RaftGroup.prototype;
  const held: (() => void)[] = [];
  const spy = vi.spyOn(RaftGroup.prototype, "propose");
  spy.mockImplementation(function (this: RaftGroup<unknown>, ...args) {
    const run = () => propose.apply(this, args);
    return this.stateMachine instanceof CoordinatorState ? void held.push(run) : run();
  });
  onTestFinished(() => spy.mockRestore());
  return { held, release: () => (spy.mockRestore(), held.forEach((run) => run())) };
}

test.for([
  ["seek", "before", [{ partitions: [{ offset: 1 }] }]],
  ["seek", "after", [{ partitions: [{ offset: 1 }] }]],
  ["deletion", "before", []],
  ["deletion", "after", []],
] as const)(
  "a %s holds if it arrives just %s the coordinator stores the new history",
  async ([action, order, listed]) => {
    const { members, groupId, save, restore, send } = await start();
    await using raft = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
    const groups = new ConsumerGroups(raft);
    await send("old", 3);
    await groups.seek("g", "t", "latest");
    await save();
    let mayPublish = false;
    await restore(
      securedBy(
        (_, command, id) => command !== MqCommand.histories || id === groupId || mayPublish,
      ),
    );
    await groups.describe("g");
    const { held, release } = delayCoordinators();
    const publish = () => {
      const count = held.length;
      mayPublish = true;
      return until("the coordinator's own entry", () => held.length > count);
    };
    if (order === "after") {
      await publish();
    }
    const done = action === "seek" ? groups.seek("g", "t", { offset: 1 }) : groups.delete("g");
    if (order === "before") {
      await until("the request's entry", () => held.length > 0);
      await publish();
    } else {
      // A listing takes longer than the request does to arrive.
      await groups.list();
    }
    release();
    await done;
    expect(await groups.list()).toMatchObject(listed);
  },
);

test("a deletion that follows a seek in flight deletes the group", async () => {
  const { members } = await start();
  await using raft = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
  const groups = new ConsumerGroups(raft);
  await groups.seek("g", "t", "latest");
  // The second seek must have a later timestamp.
  await sleep(5);
  const { held, release } = delayCoordinators();
  const seek = groups.seek("g", "t", "earliest");
  await until(() => held.length === 1);
  const deletion = groups.delete("g");
  await until(() => held.length === 2);
  release();
  await Promise.all([seek, deletion]);
  expect(await groups.list()).toEqual([]);
});

test("a consumer fails instead of skipping messages if authorize denies it the histories", async () => {
  const { mq, save, restore } = await start();
  await mq.createTopic("log");
  await mq.topic("log").send(1);
  const seen = follow(mq.consumer("log", { ...QUIET, from: "earliest" }));
  await until(() => seen.texts.length > 0);
  await save(["log"]);
  await restore(securedBy((_, command) => command !== MqCommand.histories));
  await mq.topic("log").send(2);
  await expect.poll(() => seen.errors).not.toEqual([]);
  expect(seen.texts).toEqual(["1"]);
});

test("the producer and the handles of a lost topic do not reach a new one", async () => {
  const { mq, save, restore } = await start();
  await save();
  await mq.createTopic("lost");
  const queue = mq.topic<string>("lost").queue("q");
  const job = await queue.send("old");
  await using producer = mq.producer({ idempotent: false });
  await producer.send("lost", "1");
  await restore();
  await mq.createTopic("other");
  await expect(producer.send("lost", "2")).rejects.toMatchObject({
    code: "DT_RAFT_GROUP_NOT_FOUND",
  });
  await mq.createTopic("lost");
  expect(await queue.send("new")).toMatchObject({ partition: job.partition, offset: job.offset });
  expect(await queue.get(job)).toBeNull();
});

test("a replica that is added after a restore has the feature level and the history", async () => {
  const { mq, directory, groupId, partition, save, restore, send } = await start();
  await send("kept", 2);
  await save();
  await restore();
  const [port = 0] = await freePorts(1);
  const self = { nodeId: 2, host: "127.0.0.1", port };
  const dataDir = join(directory, "added");
  const added = await startNode({
    clusterId: "test",
    nodeId: 2,
    members: [],
    listen: self,
    dataDir,
    setup: addBroker,
  });
  onTestFinished(() => added.close());
  const admin = new ClusterAdmin(mq.raft, { timeoutMs: TIMEOUT_MS });
  await admin.addNode(self);
  await admin.groups.change(groupId, { members: [1, 2] });
  const replica = () => added.raft.group(groupId);
  await expect
    .poll(() => (replica()?.stateMachine as PartitionState | undefined)?.histories)
    .toMatchObject([{ offset: 2 }]);
  expect(replica()?.status().level).toBe(partition()?.status().level);
});

test("a snapshot has the histories from feature level 5, and the released format below it", async () => {
  const state = new PartitionState();
  const released = state.takeSnapshot(4).next(1000);
  state.startHistory({ index: 1, term: 2 ** 24, timestampMs: 7, level: 4, isLate: false });
  expect(state.takeSnapshot(4).next(1000)).toEqual(released);
  const bytes = state.takeSnapshot(5).next(1000) as Buffer;
  expect(bytes.toString("hex")).toBe("03000000010001808004000000000000000001808080080007");
  const restored = new PartitionState();
  await restored.restoreSnapshot(Readable.from([bytes]));
  expect(restored.histories).toEqual([{ term: 2 ** 24, offset: 0, timestampMs: 7 }]);
});
