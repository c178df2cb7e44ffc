import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { treeMemory } from "@dt/kv";
import { memoryBudget } from "@dt/rpc/internal";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from "vitest";
import { ask, startNodes, type Asked, type AtEnd } from "./monitored-nodes.ts";

const MIB = 1 << 20;
const BUDGET = 32 * MIB;
const VALUE = Buffer.alloc(MIB, "v");
const ends: (() => void | Promise<void>)[] = [];
const atEnd: AtEnd = (end) => void ends.unshift(end);
let port = 0;

function txn(body: string): Promise<Asked> {
  return ask(port, "/v1/txn", { method: "POST", body });
}

/** Uses up the budget. Returns a function that frees it again. */
function exhaust(): () => void {
  let bytes = BUDGET;
  const free = (): void => {
    memoryBudget.release("decompression", bytes);
    bytes = 0;
  };
  memoryBudget.charge("decompression", bytes);
  onTestFinished(free);
  return free;
}

function sendRaw(text: string): Socket {
  const socket = connect({ host: "127.0.0.1", port });
  socket.on("error", () => socket.destroy()).write(text);
  return socket;
}

function head(line: string, headers = ""): string {
  return `${line} HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`;
}

beforeAll(async () => {
  const { limitBytes } = memoryBudget;
  atEnd(() => void (memoryBudget.limitBytes = limitBytes));
  const treeBytes = treeMemory.limitBytes;
  atEnd(() => void (treeMemory.limitBytes = treeBytes));
  const sections = { http: { api: true }, memory: { budgetBytes: BUDGET, treeBytes: 16 * MIB } };
  const [node] = await startNodes(1, 1, sections, scratchDirectory(atEnd), atEnd);
  port = node?.httpPort ?? 0;
  await until("a leader", async () => (await ask(port, "/readyz")).status === 200 || null);
  await ask(port, "/v1/kv/large", { method: "PUT", body: VALUE });
});

afterEach(async () => {
  const { used } = memoryBudget;
  await until("the release of the budget", () => used.requests + used.responses === 0);
});

afterAll(async () => {
  for (const end of ends) {
    await end();
  }
});

it.each([
  ["deep nesting", `{"success":[${'{"op":"txn","success":['.repeat(5000)}${"]}".repeat(5000)}]}`],
  ["two million values", `{"success":[${"1,".repeat(2_000_000)}1]}`],
  ["many wrong values", `{"success":[${"1,".repeat(10_000)}1]}`],
  ["a long unknown field", `{"${"k".repeat(MIB)}":1}`],
  ["a long key", `{"success":[{"op":"get","key":"${"k".repeat(MIB)}"}]}`],
  [
    "long invalid base64",
    `{"success":[{"op":"put","key":"a","valueBase64":"${"A".repeat(3 * MIB)}!"}]}`,
  ],
])("rejects a transaction with %s in a short response", async (_name, body) => {
  const response = await txn(body);
  expect(response.status).toBe(400);
  expect(response.body.length).toBeLessThan(8192);
});

it("accepts the deepest valid transaction", async () => {
  const body = `{"success":[${'{"op":"txn","success":['.repeat(127)}${"]}".repeat(127)}]}`;
  expect((await txn(body)).status).toBe(200);
});

it("serves small requests and metrics at the budget, and rejects large responses", async () => {
  exhaust();
  expect((await ask(port, "/v1/kv/small", { method: "PUT", body: "x" })).status).toBe(200);
  expect((await ask(port, "/metrics")).body).toContain(`dt_memory_budget_limit_bytes ${BUDGET}`);
  const { status, headers, body } = await ask(port, "/v1/kv/large");
  expect([status, headers["retry-after"]]).toEqual([503, "1"]);
  expect(JSON.parse(body)).toMatchObject({ code: "DT_HTTP_BUSY", mayHaveExecuted: false });
});

it("delays a large body until the budget has room", async () => {
  const free = exhaust();
  const { exhaustedCount } = memoryBudget;
  const put = ask(port, "/v1/kv/delayed", { method: "PUT", body: VALUE });
  await until("the wait", () => memoryBudget.exhaustedCount > exhaustedCount);
  expect((await ask(port, "/v1/kv/delayed")).status).toBe(404);
  free();
  expect((await put).status).toBe(200);
});

it("disconnects clients that stall while the budget is exhausted", async () => {
  const put = head("PUT /v1/kv/stalled", `Content-Length: ${MIB}\r\n`);
  const sender = sendRaw(put + "v".repeat(MIB / 2));
  const reader = sendRaw(head("GET /v1/kv/large").repeat(100)).pause();
  const watcher = sendRaw(head("GET /v1/watch/watched")).pause();
  const { used } = memoryBudget;
  await until("a blocked event stream", async () => {
    await ask(port, "/v1/kv/watched", { method: "PUT", body: VALUE });
    return used.watches >= 4 * MIB || null;
  });
  expect(used.requests).toBeGreaterThanOrEqual(3 * MIB);
  expect(used.responses).toBeGreaterThanOrEqual(MIB);
  exhaust();
  await ask(port, "/v1/kv/large");
  await until("the disconnects", () => used.requests + used.responses === 0);
  expect(used.watches).toBeLessThan(4 * MIB);
  [sender, reader, watcher].forEach((socket) => socket.destroy());
});

it("handles pipelined requests in order", async () => {
  const pairs = Array.from({ length: 20 }, (_, i) => {
    const put = head("PUT /v1/kv/pipelined", "Content-Length: 4\r\n");
    return `${put}<${10 + i}>${head("GET /v1/kv/pipelined?raw")}`;
  });
  const socket = sendRaw(pairs.join("") + head("GET /livez", "Connection: close\r\n"));
  let text = "";
  socket.on("data", (chunk) => (text += String(chunk)));
  await once(socket, "close");
  expect(text.match(/<\d+>/gu)).toEqual(pairs.map((_, i) => `<${10 + i}>`));
});

it("rejects writes at memory.treeBytes until keys are deleted", async () => {
  const put = (key: string): Promise<Asked> => ask(port, key, { method: "PUT", body: VALUE });
  const statuses = new Set<number>();
  for (let i = 0; i < 20; i++) {
    statuses.add((await put(`/v1/kv/full/${i}`)).status);
  }
  expect([...statuses]).toEqual([200, 507]);
  expect((await ask(port, "/v1/kv/full?recursive", { method: "DELETE" })).status).toBe(200);
  expect((await put("/v1/kv/full/0")).status).toBe(200);
});
