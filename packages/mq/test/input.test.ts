import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  asJob,
  ConsumerGroups,
  MqClient,
  type Producer,
  type ReceivedMessage,
} from "../src/index.ts";
import { startMqCluster, type MqCluster } from "./mq-cluster.ts";

let cluster: MqCluster;
let mq: MqClient;

beforeAll(async () => {
  cluster = await startMqCluster(1, [7]);
  mq = new MqClient(cluster.client, { groupId: 7 });
});

afterAll(() => cluster.close());

/** Input that the types forbid. */
function bad(input: unknown): never {
  return input as never;
}

/** The messages that `act` stores with a new producer. */
async function storedBy(act: (producer: Producer) => Promise<unknown>): Promise<ReceivedMessage[]> {
  using consumer = mq.consumer("orders");
  await consumer.open();
  await using producer = mq.producer({ maxBufferedBytes: 1024 });
  await act(producer);
  await producer.send("orders", { value: "end" });
  const messages: ReceivedMessage[] = [];
  for await (const message of consumer) {
    if (message.text() === "end") {
      break;
    }
    messages.push(message);
  }
  return messages;
}

function naming(text: string): object {
  return { code: "DT_MQ_OPTIONS", mayHaveExecuted: false, message: expect.stringContaining(text) };
}

describe("send", () => {
  it("stores a string or bytes as the value", async () => {
    const stored = await storedBy(async (producer) => {
      await producer.send("orders", "text");
      await producer.sendBatch("orders", [Buffer.from("buffer"), Uint8Array.of(65), ""]);
      await producer.send("orders", asJob("job", { tag: "eu" }));
    });
    expect(stored.map(({ value }) => value?.toString())).toEqual([
      "text",
      "buffer",
      "A",
      "",
      "job",
    ]);
  });

  it("forwards a received message", async () => {
    const message = { key: "k", value: "v", headers: { h: "1" } };
    const [received] = await storedBy((producer) => producer.send("orders", message));
    const forwarded = [bad(received), asJob(bad(received), { tag: "eu" })];
    const stored = await storedBy((producer) => producer.sendBatch("orders", forwarded));
    expect(stored.map((each) => each.toJSON())).toMatchObject([message, message]);
  });

  it.each([
    [undefined, ": is not a string"],
    [17, ": is not a string"],
    [["a"], ": is not a string"],
    [new Uint16Array(1), ": is not a string"],
    [{ value: "x", header: { a: "b" } }, ".header: unknown option"],
    [{ value: "x", delayMs: 5 }, ".delayMs: unknown option"],
    [{ value: "x", runAt: 5 }, ".runAt: unknown option; send the job with topic.queue"],
    [{ value: "x", createdAt: null }, ".createdAt: unknown option"],
    [{ value: "x", parent: 7 }, ".parent: is not"],
    [{ key: "k" }, ".value: is missing"],
    [{ value: { id: 17 } }, ".value: is not"],
    [{ value: "x", key: 17 }, ".key: is not"],
    [{ value: "x", partition: "0" }, ".partition: is not"],
    [{ value: "x", headers: new Map([["a", "b"]]) }, ".headers: is not"],
    [{ value: "x", headers: { tries: 1 } }, ".headers.tries: is not"],
  ])("rejects %o by name and stores nothing", async (input, problem) => {
    const stored = await storedBy(async (producer) => {
      await expect(producer.send("orders", bad(input))).rejects.toMatchObject(
        naming(`message${problem}`),
      );
      const many = producer.sendBatch("orders", ["valid", bad(input)]);
      await expect(many).rejects.toMatchObject(naming(`messages[1]${problem}`));
    });
    expect(stored).toEqual([]);
    expect(() => asJob(bad(input), {})).toThrow(`message${problem}`);
  });

  it("stores what a reused message held at the call, before the topic is known and while the buffer is full", async () => {
    const [key, header, value] = [Buffer.alloc(1), Buffer.alloc(1), Buffer.alloc(600)];
    const message = { key, value, headers: { header, text: "" } };
    const stored = await storedBy(async (producer) => {
      for (const digits of ["01234", "56789"]) {
        const sends = digits.split("").map((digit) => {
          [key, header, value].forEach((buffer) => buffer.fill(digit));
          message.headers.text = digit;
          return Number(digit) % 2 === 0
            ? producer.send("orders", message)
            : producer.sendBatch("orders", [message]);
        });
        await Promise.all(sends);
      }
    });
    expect(stored.map((each) => each.toJSON())).toMatchObject(
      "0123456789".split("").map((digit) => ({
        key: digit,
        value: digit.repeat(600),
        headers: { header: digit, text: digit },
      })),
    );
  });
});

describe("options", () => {
  const handle = (): void => {};
  const misspelt = bad({ concurency: 2 });
  const calls: [string, () => unknown][] = [
    ["groupid", () => new MqClient(cluster.client, bad({ groupid: 7 }))],
    ["codecs", () => new MqClient(cluster.client, bad({ codecs: ["lz4"] }))],
    ["group:", () => new ConsumerGroups(cluster.client, bad({ group: 7 }))],
    ["options", () => mq.producer(bad(null))],
    ["topic:", () => mq.producer().send(bad({ topic: "orders" }), "x")],
    ["messages", () => mq.producer().sendBatch("orders", bad("text"))],
    ["delay:", () => asJob("x", bad({ delay: 5 }))],
    ["id:", () => asJob("x", bad({ id: 17 }))],
    ["topics", () => mq.consumer(bad(undefined))],
    ["partitions", () => mq.consumer("orders", bad({ partitions: 0 }))],
    ["concurency", () => mq.consumer("orders").run(handle, misspelt)],
    ["partiton", () => mq.consumer("orders").pause(bad({ partiton: 0 }))],
    ["to:", () => mq.consumer("orders").seek(bad("begin"))],
    ["to:", () => mq.consumer("orders").seek(bad({ offset: 0, partition: 0 }))],
    ["from", () => mq.group("billing", "orders", bad({ from: "beginning" }))],
    ["from", () => mq.group("billing", "orders", bad({ from: { offset: 0 } }))],
    ["concurency", () => mq.group("billing", "orders").run(handle, misspelt)],
    ["concurrency", () => mq.group("billing", "orders").run(handle, { concurrency: Number.NaN })],
    ["options", () => mq.group("billing", "orders").resume(bad("orders"))],
    ["to:", () => mq.group("billing", "orders").seek(bad({ time: 5 }))],
    ["to:", () => new ConsumerGroups(cluster.client).seek("billing", "orders", bad("begin"))],
    ["deadLetterTopic", () => mq.worker("mail", "orders", bad({ deadLetterTopic: true }))],
    ["concurency", () => mq.worker("mail", "orders").run(handle, misspelt)],
    ["handler", () => mq.worker("mail", "orders").run(bad(undefined))],
  ];

  it.each(calls)("names the problem %s (%#)", async (name, call) => {
    await expect(Promise.resolve().then(call)).rejects.toMatchObject(naming(name));
  });

  it("treats undefined as the default, and accepts a position as a partition choice", async () => {
    using consumer = mq.consumer("orders", bad({ from: undefined, fetchBytes: undefined }));
    const position = { topic: "orders", partition: 0, offset: 0 };
    await consumer.seek(position, position);
    expect(consumer.positions()).toEqual([position]);
  });
});
