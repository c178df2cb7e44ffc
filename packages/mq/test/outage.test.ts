import { RaftError } from "@dt/raft";
import { until } from "@dt/test-kit";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { MqClient, MqCommand, type MqChannel, type ReceivedMessage } from "../src/index.ts";
import { startMqCluster, type MqCluster } from "./mq-cluster.ts";

interface Reader {
  run(handle: (message: ReceivedMessage) => void): Promise<void>;
  close(): unknown;
}

type Options = { readonly onError?: (error: unknown) => void };

const READERS: Record<string, (options: Options) => Reader> = {
  consumer: (options) => cutOff.consumer("orders", { from: "earliest", ...options }),
  group: (options) => cutOff.group("billing", "orders", options),
  worker: (options) => cutOff.worker("mail", "orders", options),
};

let cluster: MqCluster;
let mq: MqClient;
/** A client whose requests fail immediately with the error of a channel timeout. */
let cutOff: MqClient;
let isDown: (command: number, groupId: number) => boolean;
/** The most partitions in one fetch. */
let widestFetch = 0;
const errors: unknown[] = [];
const onError = (error: unknown): void => void errors.push(error);

beforeEach(async () => {
  cluster = await startMqCluster(1, [7, 8]);
  mq = new MqClient(cluster.client, { groupId: 7 });
  isDown = () => false;
  errors.length = 0;
  const channel: MqChannel = {
    call(command, groupId, encode, request, ...rest) {
      // A fetch is addressed to one partition and can read others of the same node.
      const { parts = [{ groupId }] } = (command === MqCommand.fetch ? request : {}) as {
        parts?: { groupId: number }[];
      };
      widestFetch = Math.max(widestFetch, parts.length);
      return parts.some((part) => isDown(command, part.groupId))
        ? Promise.reject(new RaftError({ code: "DT_RAFT_NO_LEADER", timeoutMs: 1, tried: 1 }))
        : cluster.client.call(command, groupId, encode, request, ...rest);
    },
  };
  cutOff = new MqClient(channel, { groupId: 7 });
});

afterEach(() => cluster.close());

async function send(value: string, partition = 0): Promise<void> {
  await using producer = mq.producer();
  await producer.send("orders", { value, partition });
}

for (const [name, open] of Object.entries(READERS)) {
  it(`a ${name} reports an outage at its start and a later one, and continues after each`, async () => {
    const seen: string[] = [];
    isDown = () => true;
    const reader = open({ onError });
    const running = reader.run((message) => {
      seen.push(message.text());
      errors.length = 0;
      isDown = () => message.text() === "first";
    });
    for (const value of ["first", "second"]) {
      await until(() => errors.length > 1);
      expect(errors[0]).toMatchObject({ code: "DT_RAFT_NO_LEADER" });
      isDown = () => false;
      await send(value);
      await until(() => seen.includes(value));
    }
    await reader.close();
    await running;
    expect(seen).toEqual(["first", "second"]);
  });

  it(`a ${name} stops during an outage when it is closed, or when onError throws`, async () => {
    isDown = () => true;
    const reader = open({ onError });
    const running = reader.run(() => {});
    await until(() => errors.length > 0);
    await reader.close();
    await expect(running).resolves.toBeUndefined();

    const fault = new Error("give up");
    const impatient = open({
      onError: () => {
        throw fault;
      },
    });
    await expect(impatient.run(() => {})).rejects.toBe(fault);
    await impatient.close();
  });

  it(`a ${name} keeps reading one partition while another is unavailable`, async () => {
    const seen: string[] = [];
    const reader = open({ onError });
    const running = reader.run((message) => void seen.push(message.text()));
    await send("before", 1);
    await until(() => seen.length === 1);
    isDown = (command, groupId) => groupId === 7 && command !== MqCommand.topics;
    await send("unavailable", 0);
    await until(() => errors.length > 0);
    await send("available", 1);
    await until(() => seen.includes("available"));
    isDown = () => false;
    await until(() => seen.includes("unavailable"));
    await reader.close();
    await running;
  });
}

it("a consumer splits a fetch of several partitions when one of them becomes unavailable", async () => {
  const seen: string[] = [];
  widestFetch = 0;
  using consumer = cutOff.consumer("orders", { from: "earliest", onError });
  void consumer.run((message) => void seen.push(message.text()));
  await until("a combined fetch", () => widestFetch === 2);
  isDown = (command, groupId) => groupId === 7 && command === MqCommand.fetch;
  await until(() => errors.length > 0);
  await send("available", 1);
  await until(() => seen.includes("available"));
  expect(seen).toEqual(["available"]);
});

it("warns when there is no onError", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  isDown = () => true;
  await using worker = cutOff.worker("mail", "orders");
  void worker.run(() => {});
  await until(() => warn.mock.calls.length > 0);
  expect(warn.mock.calls[0]?.[0]).toContain("DT_RAFT_NO_LEADER");
  warn.mockRestore();
});

it("stores a dead letter with its real reason after an outage of the dead-letter topic", async () => {
  cluster.topics = ["orders", "dead"].map((name, at) => ({
    name,
    groupIds: [7 + at],
    maxBatchBytes: 1 << 20,
  }));
  await send("job");
  isDown = (_, groupId) => groupId === 8;
  await using worker = cutOff.worker("mail", "orders", {
    onError,
    deadLetterTopic: "dead",
    maxTries: 1,
  });
  void worker.run(() => Promise.reject(new Error("no such address")));
  await until(() => errors.length > 1);
  isDown = () => false;
  using dead = mq.consumer("dead", { from: "earliest" });
  const { value: letter } = await dead[Symbol.asyncIterator]().next();
  expect(letter?.toJSON()).toMatchObject({ headers: { "dead-letter-reason": "no such address" } });
});
