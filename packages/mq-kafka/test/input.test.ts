import { crc32c } from "@dt/codec";
import { decodeFetchReply, encodeFetch, MqClient, MqCommand } from "@dt/mq";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { blob, int16, int32, openFrames, request, text, type Frames } from "./frames.ts";
import { startBrokers, type AtEnd } from "./start-brokers.ts";
import { TIMEOUT_MS } from "./wait-for.ts";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS, hookTimeout: 3 * TIMEOUT_MS });

const ends: (() => void | Promise<void>)[] = [];
const atEnd: AtEnd = (end) => void ends.unshift(end);

let port = 0;
/** Of a topic, as it is stored. */
let batch: Buffer;
/** Somebody who does nothing wrong. */
let other: Frames;

const VERSIONS = request(18, 0);
/** Who commits: no generation, no id, and the time that this is kept. */
const NO_MEMBER = Buffer.concat([int32(-1), text(""), Buffer.alloc(8, 255)]);

function open(): Frames {
  const frames = openFrames("127.0.0.1", port);
  atEnd(() => void frames.socket.destroy());
  return frames;
}

function produce(records: Buffer): Buffer {
  const acks = Buffer.concat([int16(-1), int16(-1), int32(10_000)]);
  return request(0, 3, acks, int32(1), text("orders"), int32(1), int32(0), blob(records));
}

/** The batch, as the first or a later one of an idempotent producer. */
function batchOf(producerId: number, epoch: number, sequence: number): Buffer {
  const bytes = Buffer.from(batch);
  bytes.writeBigInt64BE(BigInt(producerId), 43);
  bytes.writeInt16BE(epoch, 51);
  bytes.writeInt32BE(sequence, 53);
  bytes.writeUInt32BE(crc32c(bytes, 21, bytes.length), 17);
  return bytes;
}

/** Behind the correlation: the topic, two counts, the number of the partition. */
const CODE_AT = 4 + 4 + 2 + "orders".length + 4 + 4;

/** The code that a batch is answered with. */
async function codeFor(client: Frames, records: Buffer): Promise<number | undefined> {
  client.send(produce(records));
  return (await client.next())?.readInt16BE(CODE_AT);
}

function fetchFrom(offset: bigint, maxWaitMs: number, minBytes: number): Buffer {
  const limits = [int32(-1), int32(maxWaitMs), int32(minBytes), int32(1 << 20), Buffer.alloc(1)];
  const place = Buffer.alloc(8);
  place.writeBigInt64BE(offset);
  const partition = [int32(1), int32(0), place, int32(1 << 20)];
  return request(1, 4, ...limits, int32(1), text("orders"), ...partition);
}

beforeAll(async () => {
  const { ports, raft, topics } = await startBrokers(1, atEnd);
  [port = 0] = ports;
  const { groups } = await topics.create({ name: "orders", replicas: 1 });
  const producer = new MqClient(raft).producer({ idempotent: false });
  await producer.send("orders", { value: "a value" });
  await producer.send("orders", { value: Buffer.alloc(500_000) });
  await producer.close();
  const [groupId = 0] = groups;
  const wanted = { maxBytes: 1, waitMs: 0, parts: [{ groupId, offset: 0 }] };
  const fetched = await raft.call(MqCommand.fetch, groupId, encodeFetch, wanted, decodeFetchReply);
  batch = fetched.parts[0]?.bytes ?? Buffer.alloc(0);
  other = open();
});

afterAll(async () => {
  for (const end of ends) {
    await end();
  }
});

test("a version that is too new is answered with those that there are", async () => {
  const client = open();
  client.send(request(18, 99));
  const answer = await client.next();
  expect(answer?.readInt16BE(4)).toBe(35);
  // The list begins with Produce, from 0 to 7.
  expect(answer?.subarray(10, 16).toString("hex")).toBe("000000000007");
  client.send(VERSIONS);
  expect((await client.next())?.readInt16BE(4)).toBe(0);
});

test.each([
  ["an unknown request", request(99, 0)],
  ["an unknown version", request(3, 99)],
  ["a request that ends too early", request(3, 1, int16(1))],
  ["an array that lies about its length", request(3, 1, int32(0x7fff_ffff))],
  ["a request without a head", Buffer.from("x")],
])("%s ends its connection", async (_name, message) => {
  const client = open();
  client.send(message);
  expect(await client.next()).toBeNull();
});

test("a frame that lies about its length ends its connection", async () => {
  for (const length of [-1, 0x7fff_ffff]) {
    const client = open();
    client.socket.write(int32(length));
    expect(await client.next()).toBeNull();
  }
});

test("a damaged batch is refused, and the next one is taken", async () => {
  const client = open();
  const damaged = Buffer.from(batch);
  damaged[damaged.length - 3] = 1 ^ (damaged.at(-3) ?? 0);
  expect(await codeFor(client, damaged)).toBe(2);
  expect(await codeFor(client, batch.subarray(0, 30))).toBe(2);
  expect(await codeFor(client, Buffer.alloc(0))).toBe(2);
  expect(await codeFor(client, batch)).toBe(0);
});

test("a gap in a producer's sequence is refused, and so is an old epoch", async () => {
  const client = open();
  expect(await codeFor(client, batchOf(1, 1, 0))).toBe(0);
  expect(await codeFor(client, batchOf(1, 1, 2))).toBe(45);
  expect(await codeFor(client, batchOf(1, 0, 1))).toBe(47);
  expect(await codeFor(client, batchOf(1, 1, 1))).toBe(0);
});

test.each(["", "a topic", "x".repeat(250)])("no topic can be named %j", async (name) => {
  const client = open();
  client.send(request(3, 0, int32(1), text(name)));
  const answer = (await client.next()) ?? Buffer.alloc(0);
  // The last things are the topic's code, its name, and how many partitions it has.
  expect(answer.readInt16BE(answer.length - 4 - name.length - 2 - 2)).toBe(17);
});

test("a commit to an unknown topic is refused, and not the one beside it", async () => {
  const client = open();
  const place = Buffer.concat([int32(1), int32(0), Buffer.alloc(8), text("")]);
  const topics = Buffer.concat([int32(2), text("nothing"), place, text("orders"), place]);
  client.send(request(8, 2, text("reports"), NO_MEMBER, topics));
  const answer = await client.next();
  const codeAt = 4 + 4 + 2 + "nothing".length + 4 + 4;
  expect(answer?.readInt16BE(codeAt)).toBe(3);
  expect(answer?.readInt16BE(codeAt + 2 + 2 + "orders".length + 4 + 4)).toBe(0);
});

test("a commit without metadata comes back with an empty one", async () => {
  const client = open();
  const partition = Buffer.concat([int32(1), text("orders"), int32(1), int32(0)]);
  client.send(request(8, 2, text("notes"), NO_MEMBER, partition, Buffer.alloc(8), int16(-1)));
  expect((await client.next())?.readInt16BE(CODE_AT)).toBe(0);
  client.send(request(9, 1, text("notes"), partition));
  // The last things are the offset, the length of the metadata, and the code.
  expect((await client.next())?.subarray(-12)).toEqual(Buffer.alloc(12));
});

interface Joined {
  readonly generation: number;
  readonly leaderId: string;
  readonly memberId: string;
  readonly members: number;
}

function joinRequest(group: string, memberId: string, sessionTimeoutMs: number): Buffer {
  const protocol = Buffer.concat([text("range"), blob(Buffer.alloc(0))]);
  const member = Buffer.concat([text(memberId), text("consumer"), int32(1), protocol]);
  return request(11, 0, text(group), int32(sessionTimeoutMs), member);
}

async function join(client: Frames, group: string, id: string): Promise<Joined> {
  client.send(joinRequest(group, id, 30_000));
  const answer = (await client.next()) ?? Buffer.alloc(0);
  expect(answer.readInt16BE(4)).toBe(0);
  // Behind the generation: the protocol, the leader, who this is, and everybody.
  let at = 10;
  const [protocol, leaderId = "", memberId = ""] = Array.from({ length: 3 }, () => {
    const begin = at + 2;
    at = begin + answer.readInt16BE(at);
    return answer.toString("utf8", begin, at);
  });
  expect(protocol).toBe("range");
  return { generation: answer.readInt32BE(6), leaderId, memberId, members: answer.readInt32BE(at) };
}

test.each(["before", "after"])(
  "a member that vanishes %s it has joined holds up nobody",
  async (when) => {
    const [first, second] = [open(), open()];
    first.send(joinRequest(when, "", 1000));
    if (when === "after") {
      expect((await first.next())?.readInt16BE(4)).toBe(0);
    }
    first.socket.end();
    let joined = await join(second, when, "");
    while (joined.leaderId !== joined.memberId) {
      // It waits for what the leader shares out, and hears that everybody has to join again.
      const { generation, memberId } = joined;
      second.send(request(14, 0, text(when), int32(generation), text(memberId), int32(0)));
      expect((await second.next())?.readInt16BE(4)).toBe(27);
      joined = await join(second, when, memberId);
    }
    expect(joined.members).toBe(1);
  },
);

test("a fetch waits for as many bytes as it wants, until its time is over", async () => {
  const [producer, reader] = [open(), open()];
  producer.send(produce(batch));
  const offset = (await producer.next())?.readBigInt64BE(CODE_AT + 2) ?? 0n;
  reader.send(fetchFrom(offset, 60_000, 3 * batch.length));
  expect(await codeFor(producer, batch)).toBe(0);
  expect(await codeFor(producer, batch)).toBe(0);
  const answer = (await reader.next()) ?? Buffer.alloc(0);
  // The batches are the last thing in it.
  const places = [3, 2, 1].map((back) =>
    answer.readBigInt64BE(answer.length - back * batch.length),
  );
  expect(places).toEqual([offset, offset + 1n, offset + 2n]);
  reader.send(fetchFrom(offset, 50, 4 * batch.length));
  expect((await reader.next())?.length).toBe(answer.length);
});

test("a client that reads late holds up nobody, and gets every answer", async () => {
  const fetch = fetchFrom(1n, 0, 1);
  const count = 100;
  const late = open();
  late.socket.pause();
  late.socket.write(Buffer.concat(Array.from({ length: count }, () => blob(fetch))));
  for (let round = 0; round < 10; round++) {
    other.send(VERSIONS);
    expect((await other.next())?.readInt16BE(4)).toBe(0);
  }
  late.socket.resume();
  for (let answers = 0; answers < count; answers++) {
    expect((await late.next())?.length).toBeGreaterThan(500_000);
  }
});

test("nobody else is hurt", async () => {
  other.send(VERSIONS);
  expect((await other.next())?.readInt16BE(4)).toBe(0);
});
