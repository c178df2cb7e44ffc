import { once } from "node:events";
import { connect as connectHttp2, type ClientHttp2Stream } from "node:http2";
import { connect, type Socket } from "node:net";
import { memoryBudget, Reservation } from "@dt/rpc/internal";
import { until } from "@dt/test-kit";
import { budgetKit } from "@dt/test-kit/budget";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { toFrame } from "../src/port/grpc-frames.ts";
import { writeJson } from "../src/protocol/json.ts";
import { encodeMessage, MAX_VALUES, messageType, type Plain } from "../src/protocol/messages.ts";
import { sortPaced } from "../src/services/sort-paced.ts";
import { startStore } from "./start-store.ts";

const { fillBudget, heldBytes, limitBudget, untilReleased, watchHolders } = budgetKit(
  memoryBudget,
  Reservation,
);

interface Reply {
  readonly kvs?: readonly { readonly key: string }[];
  readonly events?: readonly { readonly kv: { readonly version?: string } }[];
  readonly more?: boolean;
  readonly count?: string;
  readonly error?: string;
}

const MIB = 1 << 20;
const ALL = { key: Buffer.from("k"), range_end: Buffer.from("l") };
let address = "";

beforeEach(async () => {
  [address = ""] = await startStore();
  onTestFinished(async () => void (await untilReleased()));
});

function keyOf(index: number): Buffer {
  return Buffer.from(`k${String(index).padStart(5, "0")}`);
}

async function post(path: string, body: string): Promise<Reply> {
  const response = await fetch(`http://${address}/v3/${path}`, { method: "POST", body });
  return (await response.json()) as Reply;
}

function overJson(method: "Range" | "Put" | "Txn" | "DeleteRange", request: Plain): Promise<Reply> {
  return post(
    `kv/${method.toLowerCase()}`,
    JSON.stringify(writeJson(messageType(`${method}Request`), request)),
  );
}

function openStream(path: string): ClientHttp2Stream {
  const session = connectHttp2(`http://${address}`).on("error", () => {});
  onTestFinished(() => session.destroy());
  const headers = {
    ":method": "POST",
    ":path": `/etcdserverpb.${path}`,
    "content-type": "application/grpc",
  };
  return session.request(headers).on("error", () => {});
}

function begin(service: string, method: string, request: Plain): ClientHttp2Stream {
  return openStream(`${service}/${method}`).end(
    toFrame(encodeMessage(messageType(`${method}Request`), request)),
  );
}

/** Yields the responses in their JSON form. Accepts messages of any size. */
async function* repliesOf(
  stream: ClientHttp2Stream,
  method: string,
): AsyncGenerator<Reply, undefined> {
  const type = messageType(`${method}Response`);
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
    chunks.push(chunk as Buffer);
    length += (chunk as Buffer).length;
    while (length >= 5 && length >= 5 + Buffer.concat(chunks.slice(0, 5), 5).readUInt32BE(1)) {
      const bytes = Buffer.concat(chunks.splice(0));
      const end = 5 + bytes.readUInt32BE(1);
      chunks.push(bytes.subarray(end));
      length -= end;
      yield writeJson(
        type,
        type.toObject(type.decode(bytes.subarray(5, end)), { longs: String, enums: String }),
      );
    }
  }
}

async function overGrpc(method: string, request: Plain): Promise<Reply | undefined> {
  return (await repliesOf(begin("KV", method, request), method).next()).value;
}

function openSocket(): Socket {
  const socket = connect(Number(address.split(":")[1]), "127.0.0.1").on("error", () => {});
  onTestFinished(() => void socket.destroy());
  return socket;
}

/** Writes the keys in descending order, 100 or one per revision. */
async function fill(count: number, valueBytes: number): Promise<void> {
  const step = valueBytes > 10_000 ? 1 : 100;
  for (let end = count; end > 0; end -= step) {
    const success = Array.from({ length: step }, (_, at) => ({
      request_put: { key: keyOf(end - 1 - at), value: Buffer.alloc(valueBytes, at) },
    }));
    await overJson("Txn", { success });
  }
}

function summaryOf({ kvs = [], more = false, count }: Reply = {}): object {
  return { keys: kvs.map(({ key }) => Number(atob(key).slice(1))), more, count };
}

function indexes(length: number, first: number, step: number = 1): number[] {
  return Array.from({ length }, (_, at) => first + step * at);
}

test("rejects too many values or too deep a nesting before decoding, with a short text", async () => {
  const success = Array.from({ length: MAX_VALUES + 1 }, () => ({}));
  const [headers] = (await once(begin("KV", "Txn", { success }), "response")) as [object];
  expect(headers).toMatchObject({
    "grpc-message": "etcdserver: too many operations in txn request",
  });
  for (const body of [JSON.stringify({ success }), "[".repeat(100_000)]) {
    expect((await post("kv/txn", body)).error).toBe("etcdserver: request is too large");
  }
  expect((await post("kv/put", `{"key":"${"?".repeat(100_000)}"}`)).error?.length).toBeLessThan(
    600,
  );
});

test("returns ranges of several pages with limits, bounds and orders over both protocols", async () => {
  await fill(2500, 1);
  const cases: readonly (readonly [Plain, readonly number[], boolean])[] = [
    [{}, indexes(2500, 0), false],
    [{ limit: 2000 }, indexes(2000, 0), true],
    [{ limit: 2500 }, indexes(2500, 0), false],
    [{ max_mod_revision: 13, limit: 1100 }, indexes(1100, 1300), true],
    [{ sort_order: "DESCEND", limit: 1100 }, indexes(1100, 2499, -1), true],
    [
      { sort_target: "MOD" },
      indexes(25, 2400, -100).flatMap((first) => indexes(100, first)),
      false,
    ],
    [
      { sort_target: "MOD", sort_order: "DESCEND", min_mod_revision: 1, limit: 3 },
      [99, 98, 97],
      true,
    ],
  ];
  for (const [fields, keys, more] of cases) {
    const reply = await overJson("Range", { ...ALL, ...fields });
    expect(summaryOf(reply)).toEqual({ keys, more, count: "2500" });
    expect(await overGrpc("Range", { ...ALL, ...fields })).toEqual(reply);
  }
  const range = { request_range: ALL };
  const txn = { success: [range, range] };
  expect(await overGrpc("Txn", txn)).toEqual(await overJson("Txn", txn));
});

test("sorts stably across slices", async () => {
  const items = indexes(10_000, 0);
  const compare = (a: number, b: number): number => ((a * 7) % 13) - ((b * 7) % 13);
  expect(await sortPaced(items, compare)).toEqual(items.toSorted(compare));
});

test("serves concurrent ranges that are each larger than the budget", async () => {
  await fill(40, MIB / 2);
  limitBudget(16 * MIB);
  let peakBytes = 0;
  const charge = memoryBudget.charge.bind(memoryBudget);
  const charged = vi.spyOn(memoryBudget, "charge").mockImplementation((use, bytes) => {
    charge(use, bytes);
    peakBytes = Math.max(peakBytes, heldBytes());
  });
  onTestFinished(() => charged.mockRestore());
  const replies = await Promise.all([overGrpc("Range", ALL), overJson("Range", ALL)]);
  expect(replies.map(summaryOf)).toEqual(
    [0, 1].map(() => ({ keys: indexes(40, 0), more: false, count: "40" })),
  );
  expect(peakBytes).toBeGreaterThan(MIB);
  expect(peakBytes).toBeLessThan(16 * MIB);
  expect((await overJson("Range", { ...ALL, sort_target: "MOD" })).error).toMatch(
    /too large|budget/u,
  );
});

test("at the budget, large puts wait while small requests continue", async () => {
  const free = fillBudget();
  const put = { key: keyOf(0), value: Buffer.alloc(MIB) };
  const waiting: Promise<unknown>[] = [];
  for (const send of [overGrpc, overJson]) {
    const { exhaustedCount } = memoryBudget;
    waiting.push(send("Put", put));
    await until("backpressure", () => memoryBudget.exhaustedCount > exhaustedCount || null);
  }
  expect((await overJson("Range", ALL)).kvs).toBeUndefined();
  free();
  await Promise.all(waiting);
  expect((await overJson("Range", ALL)).kvs).toMatchObject([{ version: "2" }]);
});

test.each<readonly [string, () => unknown]>([
  [
    "within a gRPC message",
    () => openStream("KV/Put").write(toFrame(Buffer.alloc(100_000), 2 * MIB)),
  ],
  [
    "within a JSON body",
    () =>
      openSocket().write(
        `POST /v3/kv/put HTTP/1.1\r\nhost: a\r\ncontent-length: ${2 * MIB}\r\n\r\n${" ".repeat(100_000)}`,
      ),
  ],
  ["before it reads a range", () => begin("KV", "Range", ALL)],
  [
    "before it reads a watch",
    () => begin("Watch", "Watch", { create_request: { ...ALL, start_revision: 2 } }),
  ],
])(
  "releases the memory of a client that stalls %s while the budget is exhausted",
  async (_, stall) => {
    await fill(4, MIB);
    const check = watchHolders();
    stall();
    await until("the reservation", () => heldBytes() >= 2 * MIB || null);
    await until("the reset", () => (check(), heldBytes() === 0 || null));
    expect(heldBytes()).toBe(0);
  },
);

test("an unread, half-closed watch has a bounded backlog and later delivers every event", async () => {
  const stream = begin("Watch", "Watch", { create_request: ALL });
  await once(stream, "readable");
  for (let count = 0; count < 24; count++) {
    await overJson("Put", { key: keyOf(0), value: Buffer.alloc(MIB / 2) });
  }
  await until("the backlog", () => memoryBudget.used.watches >= 4 * MIB || null);
  expect(memoryBudget.used.watches).toBeLessThan(5 * MIB);
  const versions: number[] = [];
  for await (const { events = [] } of repliesOf(stream, "Watch")) {
    if (versions.push(...events.map(({ kv }) => Number(kv.version))) === 24) {
      break;
    }
  }
  expect(versions).toEqual(indexes(24, 1));
});

test("a watch receives a delete of many keys in one response, and continues", async () => {
  await fill(2500, 1);
  const replies = repliesOf(
    begin("Watch", "Watch", { create_request: { ...ALL, prev_kv: true } }),
    "Watch",
  );
  await replies.next();
  await overJson("DeleteRange", ALL);
  await overJson("Put", { key: keyOf(0) });
  const counts = [await replies.next(), await replies.next()].map(
    ({ value }) => value?.events?.length,
  );
  expect(counts).toEqual([2500, 1]);
});

test("each message of a JSON watch is one HTTP chunk with a whole revision", async () => {
  await fill(2500, 1);
  const body = JSON.stringify(writeJson(messageType("WatchRequest"), { create_request: ALL }));
  let text = "";
  openSocket()
    .on("data", (bytes: Buffer) => (text += bytes.toString()))
    .write(`POST /v3/watch HTTP/1.1\r\nhost: a\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
  await until(() => text.includes("created"));
  await overJson("DeleteRange", ALL);
  await overJson("Put", { key: keyOf(0), value: Buffer.from("last") });
  await until(() => text.includes(btoa("last")) && text.endsWith("\r\n"));
  const chunks = text.slice(text.indexOf("\r\n\r\n") + 4).matchAll(/([^\r]*)\r\n([^\r]*)\r\n/gu);
  const counts = Array.from(chunks, ([, size, chunk = ""]) => {
    expect(size).toBe(chunk.length.toString(16));
    return (JSON.parse(chunk) as { result: Reply }).result.events?.length ?? 0;
  });
  expect(counts).toEqual([0, 2500, 1]);
});

test("the gateway accepts 64-bit numbers, several watches in one body and pipelining, and rejects GET", async () => {
  const id = "7587869753162334985";
  expect(await post("lease/grant", `{"TTL":600,"ID":${id}}`)).toMatchObject({ ID: id });
  expect((await fetch(`http://${address}/v3/lease/grant`)).status).toBe(405);
  const request = (path: string, body: string): string =>
    `POST /v3/${path} HTTP/1.1\r\nhost: a\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
  const socket = openSocket();
  let text = "";
  socket.on("data", (chunk: Buffer) => (text += chunk.toString()));
  socket.write(
    request("lease/keepalive", `{"ID":${id}}`.repeat(2)) +
      request("watch", '{"create_request":{"key":"YQ=="}}\n'.repeat(2)),
  );
  await until("both watches", () => text.match(/"created":true/gu)?.length === 2 || null);
  expect(text.match(/"TTL":"600"/gu)).toHaveLength(2);
});
