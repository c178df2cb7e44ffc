import { RaftError } from "@dt/raft";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  MqClient,
  MqCommand,
  type GroupConsumer,
  type GroupConsumerOptions,
  type MqChannel,
  type ReceivedMessage,
  type Shares,
} from "../src/index.ts";
import { startMqCluster, type MqCluster } from "./mq-cluster.ts";

type Handler = (message: ReceivedMessage) => Promise<void>;

let cluster: MqCluster;
let mq: MqClient;
const members: GroupConsumer[] = [];

beforeEach(async () => {
  cluster = await startMqCluster(1, [7, 8, 9]);
  setTopics({ orders: [7] });
  mq = new MqClient(cluster.client, { groupId: 7 });
});

afterEach(async () => {
  vi.useRealTimers();
  await Promise.all(members.splice(0).map((member) => member.close()));
  await cluster.close();
});

function setTopics(topics: Record<string, number[]>): void {
  cluster.topics = Object.entries(topics).map(([name, groupIds]) => ({
    name,
    groupIds,
    maxBatchBytes: 1 << 20,
  }));
}

async function send(value: string, partition = 0, topic = "orders"): Promise<void> {
  await using producer = new MqClient(cluster.client, { groupId: 7 }).producer();
  await producer.send(topic, { key: "anna", value, partition });
}

function join(
  options: GroupConsumerOptions = {},
  topics: string | string[] = "orders",
  client = mq,
): GroupConsumer {
  const member = client.group("billing", topics, options);
  members.push(member);
  return member;
}

function until(isTrue: () => boolean): Promise<unknown> {
  return vi.waitUntil(isTrue, { timeout: 30_000, interval: 10 });
}

describe("a group that starts at the latest message", () => {
  const LATEST = { from: "latest", commitEveryMs: 0 } as const;
  const seen: string[] = [];

  beforeEach(() => void (seen.length = 0));

  async function start(
    partitions: number,
    topics?: string | string[],
    options: GroupConsumerOptions = LATEST,
  ): Promise<GroupConsumer> {
    const member = join(options, topics);
    void member.run((message) => void seen.push(message.text()));
    await until(() => member.positions().length === partitions);
    return member;
  }

  async function expectSeen(member: GroupConsumer, values: string[]): Promise<void> {
    await until(() => values.every((value) => seen.includes(value)));
    await member.close();
    expect(seen.toSorted()).toEqual(values.toSorted());
  }

  it.each([LATEST, { from: { timestampMs: Date.now() + 3_600_000 } }])(
    "receives what is sent during a restart (%o)",
    async (options) => {
      await send("before the group");
      await (await start(1, "orders", options)).close();
      await send("during the restart");
      await expectSeen(await start(1, "orders", options), ["during the restart"]);
    },
  );

  it("commits the start of a partition that is revoked before the first member opens it", async () => {
    setTopics({ orders: [7, 8] });
    const second = join(LATEST);
    const channel: MqChannel = {
      async call(command, groupId, encode, asked, decode, options) {
        const call = () => cluster.client.call(command, groupId, encode, asked, decode, options);
        let reply = await call();
        while (command === MqCommand.join && (reply as Shares).revoked.length === 0) {
          second.open();
          reply = await call();
        }
        return reply;
      },
    };
    const calls = vi.spyOn(channel, "call");
    const first = join(LATEST, "orders", new MqClient(channel, { groupId: 7 }));
    first.open();
    await until(() => second.positions().length === 1);
    const commits = calls.mock.calls.filter(([command]) => command === MqCommand.commit);
    expect(commits[0]?.[3]).toMatchObject({ positions: [expect.anything(), expect.anything()] });
  });

  it("reads a partition from its first message if it is added while the group runs or is stopped", async () => {
    await send("before the group");
    const first = await start(1);
    setTopics({ orders: [7, 8] });
    await send("while running", 1);
    await expectSeen(first, ["while running"]);
    setTopics({ orders: [7, 8, 9] });
    await send("while stopped", 2);
    await expectSeen(await start(3), ["while running", "while stopped"]);
  });

  it.each([
    ["orders*", ["early", "late"]],
    [["orders", "orders.eu"], ["late"]],
  ])(
    "reads a newer topic from its first message only if a pattern covers it (%s)",
    async (topics, values) => {
      await (await start(1, "orders*")).close();
      setTopics({ orders: [7], "orders.eu": [8] });
      await send("early", 0, "orders.eu");
      const member = await start(2, topics);
      await send("late", 0, "orders.eu");
      await expectSeen(member, values);
    },
  );
});

describe("a member that gives up a partition", () => {
  const STYLES: Record<string, (member: GroupConsumer, handle: Handler) => Promise<void>> = {
    run: (member, handle) => member.run(handle),
    "concurrent run": (member, handle) => member.run(handle, { concurrency: 4 }),
    async loop(member, handle) {
      for await (const message of member) {
        await handle(message);
      }
    },
    async batches(member, handle) {
      for await (const messages of member.batches()) {
        await Promise.all(messages.map(handle));
      }
    },
  };

  for (const [style, read] of Object.entries(STYLES)) {
    it.each(["close", "rebalance"])(
      `waits for its handler and commits first (${style}, %s)`,
      async (cause) => {
        const events: string[] = [];
        const gate = Promise.withResolvers<void>();
        const sessionTimeoutMs = 1500;
        const calls = vi.spyOn(cluster.client, "call");
        // The new member reads only `orders`, so the assignment moves it there and leaves `other` with the old one.
        setTopics({ orders: [7], other: [8] });
        await send("charge");
        const old = join({ sessionTimeoutMs }, ["orders", "other"]);
        const reading = read(old, async (message) => {
          events.push(`old begins ${message.text()}`);
          await gate.promise;
          events.push(`old ends ${message.text()}`);
        });
        await until(() => events.length === 1);
        await send("refund");
        const closing =
          cause === "close" ? old.close().then(() => events.includes("old ends charge")) : true;
        void join().run((message) => void events.push(`new handles ${message.text()}`));
        calls.mockClear();
        const heartbeats = (): number =>
          calls.mock.calls.filter(
            ([command, , , asked]) =>
              command === MqCommand.heartbeat &&
              (asked as { memberId: string }).memberId === old.memberId,
          ).length;
        await until(() => heartbeats() >= 3 || events.length > 1);
        gate.resolve();
        await until(() => events.includes("new handles refund"));
        expect(events).toEqual(["old begins charge", "old ends charge", "new handles refund"]);
        expect(await closing).toBe(true);
        await old.close();
        await reading;
      },
    );
  }

  it("waits for a handler that began before an outage", async () => {
    setTopics({ orders: [7], other: [8] });
    await send("charge");
    let isCutOff = false;
    let revocations = 0;
    const channel: MqChannel = {
      async call(command, groupId, encode, asked, decode, options) {
        // Only the replies are lost, so the member stays in its group.
        const reply = await cluster.client.call(command, groupId, encode, asked, decode, options);
        if (command === MqCommand.heartbeat && isCutOff) {
          throw new RaftError({ code: "DT_RAFT_OUTCOME_UNKNOWN", command });
        }
        if (command === MqCommand.heartbeat && (reply as Shares).revoked.length > 0) {
          revocations++;
        }
        return reply;
      },
    };
    const client = new MqClient(channel, { groupId: 7 });
    const old = join({ sessionTimeoutMs: 1500, onError: () => {} }, ["orders", "other"], client);
    const gate = Promise.withResolvers<void>();
    void old.run(() => {
      isCutOff = true;
      return gate.promise;
    });
    await until(() => isCutOff && old.positions().length === 0);
    isCutOff = false;
    await until(() => old.positions().length === 2);
    const next = join();
    next.open();
    await until(() => revocations >= 3 || next.positions().length > 0);
    const taken = next.positions();
    gate.resolve();
    expect(taken).toEqual([]);
    await until(() => next.positions().length > 0);
  });

  it.each(["run", "concurrent run", "loop"])(
    "can await close() inside its handler (%s)",
    async (style) => {
      await send("charge");
      await send("refund");
      const old = join();
      await STYLES[style]?.(old, async () => {
        vi.useFakeTimers({ toFake: ["setTimeout"] });
        const closing = old.close();
        vi.advanceTimersByTime(style === "loop" ? 10_000 : 0);
        vi.useRealTimers();
        await closing;
      });
      const seen: string[] = [];
      void join().run((message) => void seen.push(message.text()));
      await until(() => seen.length > 0);
      expect(seen).toEqual(["refund"]);
    },
  );
});
