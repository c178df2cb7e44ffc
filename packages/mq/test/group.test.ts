import { RaftClient } from "@dt/raft";
import { until } from "@dt/test-kit";
import { afterEach, describe, expect, it } from "vitest";
import { encodeJson } from "../src/group/group-request.ts";
import {
  ConsumerGroups,
  MqClient,
  MqCommand,
  type GroupConsumer,
  type GroupConsumerOptions,
  type MqChannel,
} from "../src/index.ts";
import { startMqCluster, type MqCluster } from "./mq-cluster.ts";

const GROUPS = [7, 8, 9, 10];
const QUICK: GroupConsumerOptions = { sessionTimeoutMs: 1500, commitEveryMs: 50 };

let cluster: MqCluster;
let mq: MqClient;
const consumers: GroupConsumer[] = [];

async function start(nodeCount = 1): Promise<void> {
  cluster = await startMqCluster(nodeCount, GROUPS);
  mq = new MqClient(cluster.client, { groupId: GROUPS[0] as number });
}

afterEach(async () => {
  await Promise.all(consumers.splice(0).map((each) => each.close()));
  await cluster.close();
});

async function send(from: number, count: number): Promise<void> {
  const producer = mq.producer();
  const numbers = Array.from({ length: count }, (_, at) => from + at);
  await Promise.all(
    numbers.map((each) => producer.send("orders", { key: `k${each % 50}`, value: String(each) })),
  );
  await producer.close();
}

/** Reads into `seen` until the consumer is closed. */
function follow(seen: string[], client: MqClient = mq, options = QUICK): GroupConsumer {
  const consumer = client.group("billing", "orders", options);
  consumers.push(consumer);
  void (async () => {
    for await (const message of consumer) {
      seen.push(message.text());
    }
  })();
  return consumer;
}

function allOf(count: number): string[] {
  return Array.from({ length: count }, (_, at) => String(at)).toSorted();
}

describe("a consumer group", () => {
  it("divides the partitions among its members, and reads each message once", async () => {
    await start();
    await send(0, 500);
    const seen: string[] = [];
    const one = follow(seen);
    await until(() => seen.length === 500);
    const two = follow(seen);
    await until(() => one.positions().length === 2 && two.positions().length === 2);
    await send(500, 500);
    await until(() => seen.length >= 1000);
    await two.close();
    await until(() => one.positions().length === 4);
    await send(1000, 200);
    await until(() => seen.length >= 1200);
    expect(seen.toSorted()).toEqual(allOf(1200));
  });

  it("delivers nothing after the current message once it is closed", async () => {
    await start();
    await send(0, 500);
    const first = mq.group("billing", "orders", QUICK);
    const seen: string[] = [];
    for await (const message of first) {
      seen.push(message.text());
      if (seen.length === 10) {
        void first.close();
      }
    }
    await first.close();
    expect(seen).toHaveLength(10);
    const others: string[] = [];
    follow(others);
    // The current message is redelivered.
    await until(() => new Set([...seen, ...others]).size === 500);
    expect(others.length).toBeLessThanOrEqual(491);
  });

  it("resumes at its committed offsets, and starts at the beginning if it is new", async () => {
    await start();
    await send(0, 100);
    const first: string[] = [];
    const one = follow(first);
    await until(() => first.length === 100);
    await one.close();
    await send(100, 50);
    const second: string[] = [];
    follow(second);
    await until(() => second.length === 50);
    expect([...first, ...second].toSorted()).toEqual(allOf(150));
  });

  it("reassigns the partitions of a failed member, and rejects its late commit", async () => {
    await start();
    const raft = new RaftClient({
      endpoints: cluster.servers.flatMap((server) => server.members),
      timeoutMs: 1000,
    });
    const lost: string[] = [];
    const gone = new MqClient(raft, { groupId: GROUPS[0] as number }).group(
      "billing",
      "orders",
      QUICK,
    );
    const reading = (async () => {
      for await (const message of gone) {
        lost.push(message.text());
      }
    })();
    await send(0, 100);
    await until(() => lost.length === 100);
    await gone.commit();
    const ended = reading.then(
      () => null,
      (error: unknown) => error,
    );
    // Simulate a killed process: the member sends nothing more.
    await raft.close();
    expect(await ended).toBeInstanceOf(Error);
    const seen: string[] = [];
    const other = follow(seen);
    await until(() => other.positions().length === 4);
    await send(100, 100);
    await until(() => seen.length >= 100);
    expect(seen.toSorted()).toEqual(allOf(200).filter((text) => Number(text) >= 100));
    const { memberId } = gone;
    const positions = [["orders/0", { offset: 0, metadata: "" }]];
    const late = cluster.client.call(
      MqCommand.commit,
      cluster.coordinator,
      encodeJson,
      { group: "billing", memberId, positions },
      () => null,
    );
    await expect(late).rejects.toMatchObject({ remoteCode: "DT_MQ_MEMBER_UNKNOWN" });
  });

  it("immediately returns its partitions to a static member that rejoins", async () => {
    await start();
    const endpoints = cluster.servers.flatMap((server) => server.members);
    const raft = new RaftClient({ endpoints, timeoutMs: 1000 });
    // Any other member would have to wait for this session timeout.
    const patient = { ...QUICK, sessionTimeoutMs: 3_600_000 };
    const lost: string[] = [];
    const gone = new MqClient(raft, { groupId: GROUPS[0] as number });
    const first = gone.group("billing", "orders", { ...patient, instanceId: "till" });
    const reading = first.run((message) => void lost.push(message.text()));
    await send(0, 10);
    await until(() => lost.length === 10);
    await first.commit();
    await Promise.all([raft.close(), expect(reading).rejects.toBeInstanceOf(Error)]);
    const seen: string[] = [];
    follow(seen, mq, { ...patient, instanceId: "till" });
    await send(10, 10);
    await until(() => seen.length >= 10);
    expect([...lost, ...seen].toSorted()).toEqual(allOf(20));
  });

  it("fences the older of two members with the same instance id, and keeps the newer one", async () => {
    await start();
    await send(0, 10);
    const till = { ...QUICK, instanceId: "till" };
    const older = mq.group("billing", "orders", till);
    const seen: string[] = [];
    const ended = older.run((message) => void seen.push(message.text()));
    await until(() => seen.length === 10);
    await older.commit();
    const { memberId } = older;
    const newer = follow([], mq, till);
    await expect(ended).rejects.toMatchObject({ code: "DT_MQ_MEMBER_FENCED" });
    expect([older.memberId, older.positions()]).toEqual([memberId, []]);
    await until(() => newer.positions().length === 4);
    const positions = [["orders/0", { offset: 0, metadata: "" }]];
    const late = cluster.client.call(
      MqCommand.commit,
      cluster.coordinator,
      encodeJson,
      { group: "billing", memberId, positions },
      () => null,
    );
    await expect(late).rejects.toMatchObject({ remoteCode: "DT_MQ_MEMBER_FENCED" });
    await older.close();
  });

  it("keeps a replaced member fenced, even after its successor is replaced", async () => {
    await start();
    const isFenced = { code: "DT_MQ_MEMBER_FENCED" };
    const replaced: GroupConsumer[] = [];
    const join = async (): Promise<{ member: GroupConsumer; ended: Promise<unknown> }> => {
      const member = mq.group("billing", "orders", { ...QUICK, instanceId: "till" });
      consumers.push(member);
      const ended = member.run(() => {}).catch((error: unknown) => error);
      await until(() => member.positions().length === 4);
      return { member, ended };
    };
    let last = await join();
    for (let i = 0; i < 2; i++) {
      const next = await join();
      expect(await last.ended).toMatchObject(isFenced);
      replaced.push(last.member);
      last = next;
    }
    for (const member of [...replaced, ...replaced]) {
      await expect(member.run(() => {})).rejects.toMatchObject(isFenced);
    }
    expect(last.member.positions()).toHaveLength(4);
  });

  it.each([
    ["has missed two successors", MqCommand.heartbeat, 2],
    ["was evicted and rejoins after a successor", MqCommand.join, 1],
  ])("fences a member that %s", async (_, heldCommand, successors) => {
    await start();
    const till = { ...QUICK, instanceId: "till" };
    const gate = Promise.withResolvers<void>();
    let isPaused = false;
    let isHeld = false;
    const channel: MqChannel = {
      async call(command, ...rest) {
        if (isPaused && command === heldCommand) {
          isHeld = true;
          await gate.promise;
        }
        return cluster.client.call(command, ...rest);
      },
    };
    const old = new MqClient(channel, { groupId: 7 }).group("billing", "orders", till);
    consumers.push(old);
    const ended = old.run(() => {}).catch((error: unknown) => error);
    await until(() => old.positions().length === 4);
    isPaused = true;
    if (heldCommand === MqCommand.join) {
      const request = { group: "billing", memberId: old.memberId };
      await cluster.client.call(MqCommand.leave, cluster.coordinator, encodeJson, request, () => 0);
    }
    await until(() => isHeld);
    let newest: GroupConsumer | undefined;
    for (let count = 0; count < successors; count++) {
      await newest?.close();
      const next = follow([], mq, till);
      await until(() => next.positions().length === 4);
      newest = next;
    }
    gate.resolve();
    expect(await ended).toMatchObject({ code: "DT_MQ_MEMBER_FENCED" });
    expect(newest?.positions()).toHaveLength(4);
  });

  it.each([0, 1, 2, 3])(
    "keeps reading revoked partition %i if the new owner leaves before the handover",
    async (partition) => {
      await start();
      const producer = mq.producer();
      const sent = async (value: string): Promise<unknown> =>
        producer.send("orders", { value, partition });
      await sent("held");
      const seen: string[] = [];
      const gate = Promise.withResolvers<void>();
      const member = mq.group("billing", "orders", QUICK);
      consumers.push(member);
      void member.run((message) => {
        seen.push(message.text());
        return gate.promise;
      });
      await until(() => seen.length === 1);
      const other = mq.group("billing", "orders", QUICK);
      other.open();
      await until(() => other.positions().length > 0);
      await other.close();
      await until(() => member.positions().length === GROUPS.length);
      gate.resolve();
      await sent("next");
      await until(() => seen.includes("next"));
      expect(seen).toEqual(["held", "next"]);
      await producer.close();
    },
  );

  it("keeps the partitions and offsets of a static member that is closed", async () => {
    await start();
    const patient = { ...QUICK, sessionTimeoutMs: 3_600_000 };
    const other = follow([], mq, patient);
    const first: string[] = [];
    const till = follow(first, mq, { ...patient, commitEveryMs: 3_600_000, instanceId: "till" });
    await until(() => other.positions().length === 2 && till.positions().length === 2);
    const positionsOf = (member: GroupConsumer): string[] =>
      member.positions().map(({ partition, offset }) => `${partition} at ${offset}`);
    const sendTo = async (value: string): Promise<void> => {
      await using producer = mq.producer();
      const partitions = till.positions().map(({ partition }) => partition);
      await producer.sendBatch(
        "orders",
        partitions.map((partition) => ({ partition, value })),
      );
    };
    await sendTo("before");
    await until(() => first.length === 2);
    await till.close();
    const before = positionsOf(till);
    const groups = new ConsumerGroups(cluster.client, { groupId: GROUPS[0] as number });
    const { members, partitions } = await groups.describe("billing");
    const kept = partitions.filter(({ memberId }) => memberId === till.memberId);
    expect(members).toBe(2);
    expect(kept.map(({ partition, offset }) => `${partition} at ${offset}`)).toEqual(
      before.toSorted(),
    );

    const second: string[] = [];
    const back = follow(second, mq, { ...patient, instanceId: "till" });
    await until(() => back.positions().length === 2);
    expect(positionsOf(back).toSorted()).toEqual(before.toSorted());
    await sendTo("after");
    await until(() => second.length === 2);
    expect(second).toEqual(["after", "after"]);
  });

  it("rejects late requests of a member that was removed and has rejoined", async () => {
    await start();
    const member = follow([]);
    await until(() => member.positions().length === 4);
    const { memberId } = member;
    const say = (command: number, request: object): Promise<null> =>
      cluster.client.call(
        command,
        cluster.coordinator,
        encodeJson,
        { group: "billing", memberId, ...request },
        () => null,
      );
    // Simulate an expired session.
    await say(MqCommand.leave, {});
    await until(() => member.memberId !== memberId && member.positions().length === 4);
    const positions = [["orders/0", { offset: 0, metadata: "" }]];
    const unknown = { remoteCode: "DT_MQ_MEMBER_UNKNOWN" };
    await expect(say(MqCommand.commit, { positions })).rejects.toMatchObject(unknown);
  });

  it("reports the partitions for which a commit was rejected", async () => {
    await start();
    const other = follow([]);
    await until(() => other.positions().length === 4);
    // Send its commits as a member that owns none of its partitions.
    const channel: MqChannel = {
      call: (command, groupId, encode, asked, decode, options) => {
        const { memberId } = other;
        const sent = command === MqCommand.commit ? { ...asked, memberId } : asked;
        return cluster.client.call(command, groupId, encode, sent, decode, options);
      },
    };
    const seen: string[] = [];
    const client = new MqClient(channel, { groupId: GROUPS[0] as number });
    const member = follow(seen, client, { ...QUICK, commitEveryMs: 0 });
    await until(() => member.positions().length === 2);
    expect(await member.commit()).toEqual([]);
    const [{ partition } = { partition: -1 }] = member.positions();
    await using producer = mq.producer();
    await producer.send("orders", { value: "x", partition });
    await until(() => seen.length === 1);
    const rejected = { topic: "orders", partition, code: "DT_MQ_NOT_OWNER" };
    expect(await member.commit()).toEqual([rejected]);
    const groups = new ConsumerGroups(cluster.client, { groupId: GROUPS[0] as number });
    const { partitions } = await groups.describe("billing");
    expect(partitions.find((each) => each.partition === partition)?.offset).toBe(0);
  });

  it("is deleted after it has been unused for forgetAfterMs", async () => {
    await start();
    await send(0, 10);
    for (const forgetAfterMs of [60_000, 1]) {
      const seen: string[] = [];
      const member = follow(seen, mq, { ...QUICK, forgetAfterMs });
      await until(() => seen.length === 10);
      await member.close();
      const groups = new ConsumerGroups(cluster.client, { groupId: GROUPS[0] as number });
      if (forgetAfterMs === 1) {
        await expect.poll(() => groups.list()).toEqual([]);
      } else {
        expect(await groups.list()).toHaveLength(1);
        await groups.seek("billing", "orders", "earliest");
      }
    }
  });

  it("survives a coordinator change", async () => {
    await start(3);
    const seen: string[] = [];
    const one = follow(seen);
    await send(0, 100);
    await until(() => seen.length === 100);
    const leader = await cluster.leaderOf(cluster.coordinator);
    await leader
      .groups()
      .find(({ groupId }) => groupId === cluster.coordinator)
      ?.transferLeadership();
    await send(100, 100);
    await until(() => seen.length >= 200);
    await one.commit();
    const two = follow(seen);
    await until(() => two.positions().length === 2);
    await send(200, 100);
    await until(() => seen.length >= 300);
    expect(seen.toSorted()).toEqual(allOf(300));
  });

  it("handles messages concurrently, in order per key", async () => {
    await start();
    await send(0, 400);
    const consumer = mq.group("handlers", "orders", QUICK);
    consumers.push(consumer);
    const byKey = new Map<string, number[]>();
    let atOnce = 0;
    let most = 0;
    const running = consumer.run(
      async (message) => {
        most = Math.max(most, ++atOnce);
        await new Promise(setImmediate);
        const key = String(message.key);
        byKey.set(key, [...(byKey.get(key) ?? []), Number(message.text())]);
        atOnce--;
      },
      { concurrency: 8 },
    );
    await until(() => [...byKey.values()].flat().length === 400);
    await consumer.close();
    await running;
    expect(most).toBeGreaterThan(1);
    for (const numbers of byKey.values()) {
      expect(numbers).toEqual(numbers.toSorted((a, b) => a - b));
    }
  });

  it("reads all topics that match a pattern, including new ones, and pauses some of them", async () => {
    await start();
    const topicOf = (name: string, groupId: number) => {
      return { name, groupIds: [groupId], maxBatchBytes: 1 << 20 };
    };
    cluster.topics = [topicOf("orders.eu", 7), topicOf("bills", 8)];
    await using producer = mq.producer();
    const value = "x";
    await producer.send("orders.eu", { value });
    await producer.send("bills", { value });
    const seen: string[] = [];
    const consumer = mq.group("all orders", "orders.*", QUICK);
    consumers.push(consumer);
    const reading = (async () => {
      for await (const { topic, offset } of consumer) {
        seen.push(`${topic}/${offset}`);
      }
    })();
    await until(() => seen.length === 1);
    cluster.topics.push(topicOf("orders.us", 9));
    await producer.send("orders.us", { value });
    await until(() => seen.length === 2);

    consumer.pause({ topic: "orders.eu" });
    await producer.send("orders.eu", { value });
    await producer.send("orders.us", { value });
    await until(() => seen.length === 3);
    consumer.resume();
    await until(() => seen.length === 4);
    expect(seen).toEqual(["orders.eu/0", "orders.us/0", "orders.us/1", "orders.eu/1"]);
    await consumer.close();
    await reading;
  });

  it("resumes where a loop ended, and seeks inside a loop", async () => {
    await start();
    const one = mq.group("loops", "orders", QUICK);
    consumers.push(one);
    const producer = mq.producer();
    const values = Array.from({ length: 10 }, (_, at) => ({ value: String(at), partition: 0 }));
    await producer.sendBatch("orders", values);
    await producer.close();
    const seen: string[] = [];
    const readTo = async (last: number): Promise<void> => {
      for await (const message of one) {
        seen.push(message.text());
        if (message.offset === last) {
          break;
        }
      }
    };
    await readTo(2);
    await readTo(3);
    const fails = (): void => {
      throw new Error("not today");
    };
    await expect(one.run(fails, { concurrency: 4 })).rejects.toThrow("not today");
    for await (const messages of one.batches()) {
      seen.push(`${messages.length} from ${messages[0]?.text()}`);
      break;
    }
    for await (const message of one) {
      seen.push(message.text());
      if (message.offset === 9) {
        break;
      }
      await one.seek({ offset: 9 }, { partition: 0 });
    }
    // The message at which a loop exits counts as unprocessed.
    expect(seen).toEqual(["0", "1", "2", "2", "3", "7 from 3", "3", "9"]);
    await one.close();
    const two = mq.group("loops", "orders", QUICK);
    consumers.push(two);
    for await (const message of two) {
      expect(message.text()).toBe("9");
      break;
    }
  });

  it("redelivers a message whose handler fails", async () => {
    await start();
    await send(0, 1);
    const one = mq.group("failing", "orders", QUICK);
    const fails = (): void => {
      throw new Error("not today");
    };
    await expect(one.run(fails)).rejects.toThrow("not today");
    await one.close();
    const two = mq.group("failing", "orders", QUICK);
    consumers.push(two);
    for await (const message of two) {
      expect(message.text()).toBe("0");
      break;
    }
  });
});
