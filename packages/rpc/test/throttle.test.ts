import { setImmediate as nextTurn } from "node:timers/promises";
import { until } from "@dt/test-kit";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { RpcError } from "../src/index.ts";
import { memoryBudget } from "../src/memory-budget.ts";
import { ECHO, HOLD, NOTE } from "./support/bodies.ts";
import { Authority } from "./support/certificates.ts";
import { holdOn, startClient } from "./support/pair.ts";
import { rawClient } from "./support/raw-peer.ts";
import { requestFrame, startThrottled } from "./support/throttled.ts";

const MIB = 1 << 20;
const BUDGET = 8 * MIB;
const NOTHING = Buffer.alloc(0);
const LONG = { timeoutMs: 60_000 };

// The budget keeps one interval timer across tests.
vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });

function exhausted(): Promise<true> {
  const before = memoryBudget.exhaustedCount;
  return until("an exhausted budget", () => memoryBudget.exhaustedCount > before);
}

async function transportOptions(transport: string) {
  if (transport === "tls") {
    const authority = await Authority.create("test");
    return [{ tls: await authority.issue("server") }, { tls: { ca: authority.cert } }] as const;
  }
  const options = transport === "compression" ? { compressAboveBytes: 100 } : {};
  return [options, options] as const;
}

describe("memory budget", () => {
  test.each([
    ["tcp", MIB],
    ["tcp", 20_000],
    ["tls", MIB],
    ["tls", 20_000],
    ["compression", 200_000],
  ])("over %s, requests of %i bytes wait and keep their order", async (transport, bytes) => {
    const [serverOptions, clientOptions] = await transportOptions(transport);
    const { server, address } = await startThrottled(BUDGET, serverOptions);
    const held = holdOn(server.commands);
    const client = await startClient({ ...clientOptions, address });
    const other = await startClient({ ...clientOptions, address });
    const body = Buffer.alloc(bytes);
    const count = Math.floor((4 * BUDGET) / bytes);
    const full = exhausted();
    const calls = Array.from({ length: count }, () => client.request(HOLD, body, LONG));
    await full;
    expect(String(await other.request(ECHO, "small"))).toBe("small");
    const seqs: number[] = [];
    let mostBytes = 0;
    while (seqs.length < count) {
      const request = await until("the next request", () => held[0]);
      // Responding to one request per turn lets the server refill the budget.
      await nextTurn();
      mostBytes = Math.max(mostBytes, held.length * bytes);
      held.shift();
      request.replyEmpty();
      seqs.push(request.seq);
    }
    await Promise.all(calls);
    expect(mostBytes).toBeLessThan(BUDGET * 1.1);
    expect(seqs).toEqual(seqs.toSorted((a, b) => a - b));
  });

  test("a client whose backlog has ended does not wait behind large requests", async () => {
    const { server, address } = await startThrottled(BUDGET);
    const held = holdOn(server.commands);
    const [heavy, light] = [await startClient({ address }), await startClient({ address })];
    const backlog = Array.from({ length: 300 }, () => light.request(HOLD, NOTHING, LONG));
    await until("the backlog", () => held.length === 300);
    const large = Buffer.alloc(4 * MIB);
    const first = heavy.request(HOLD, large, LONG);
    await until("the first large request", () => held.length === 301);
    const heavyWaits = exhausted();
    const second = heavy.request(ECHO, large, LONG);
    await heavyWaits;
    const lightWaits = exhausted();
    const small = light.request(ECHO, "small", { timeoutMs: 4000 });
    await lightWaits;
    held.splice(0, 300).forEach((request) => request.replyEmpty());
    expect(String(await small)).toBe("small");
    held[0]?.replyEmpty();
    await Promise.all([...backlog, first, second]);
  });

  test("a peer that is not throttled continues at the budget", async () => {
    const { server, address } = await startThrottled(BUDGET);
    const held = holdOn(server.commands);
    const peer = await rawClient(address);
    peer.sendBytes(requestFrame(HOLD, 1, Buffer.alloc(2 * BUDGET - 100)));
    await until("the request", () => held.length === 1);
    expect(memoryBudget.used.rpc).toBeGreaterThan(BUDGET);
    const member = await startClient({ address, identity: { role: "member" } });
    expect(await member.request(ECHO, Buffer.alloc(4 * MIB))).toHaveLength(4 * MIB);
    peer.socket.destroy();
    await until("the close", () => server.connections.size === 1);
    expect(memoryBudget.used.rpc).toBeGreaterThan(BUDGET);
    held[0]?.replyEmpty();
    expect(memoryBudget.used.rpc).toBe(0);
  });

  test("announcing a large frame does not reserve it", async () => {
    const { address } = await startThrottled(BUDGET);
    const peer = await rawClient(address);
    peer.sendBytes(requestFrame(ECHO, 1, Buffer.alloc(BUDGET)).subarray(0, 100));
    await until("the start of the frame", () => memoryBudget.used.requests > 0);
    expect(memoryBudget.used).toMatchObject({ rpc: 0, requests: 64 << 10 });
  });

  test.each(["sending", "reading"])("a peer that stops %s is disconnected", async (what) => {
    const { server, address } = await startThrottled(BUDGET);
    const response = Buffer.alloc(MIB);
    server.commands.on(NOTE, (request) => request.replyBytes(response));
    const errors: (RpcError | null)[] = [];
    server.onConnection((connection) => connection.onClose((error) => void errors.push(error)));
    const peer = await rawClient(address);
    if (what === "sending") {
      peer.sendBytes(requestFrame(ECHO, 1, Buffer.alloc(6 * MIB)).subarray(0, MIB));
    } else {
      peer.socket.pause();
      const frames = Array.from({ length: 200 }, (_, i) => requestFrame(NOTE, i + 1, NOTHING));
      peer.sendBytes(Buffer.concat(frames));
    }
    await until("the memory of the stalled peer", () => memoryBudget.used.rpc > 3 * MIB);
    const client = await startClient({ address });
    const full = exhausted();
    const call = client.request(ECHO, Buffer.alloc(5 * MIB), LONG);
    await full;
    expect(memoryBudget.used.rpc).toBeLessThan(BUDGET);
    await until("the disconnect", () => {
      vi.advanceTimersByTime(1000);
      return errors.length > 0;
    });
    expect(await call).toHaveLength(5 * MIB);
    expect(errors).toMatchObject([{ fault: { code: "DT_RPC_MEMORY_BUDGET", isStalled: true } }]);
    expect(server.counters.closedAtBudget).toBe(1);
  });

  test("large responses beyond the budget are dropped, and few of them are encoded", async () => {
    const { server, address } = await startThrottled(BUDGET);
    const held = holdOn(server.commands);
    const client = await startClient({ address });
    const calls = Promise.allSettled(Array.from({ length: 100 }, () => client.request(HOLD)));
    await until("the requests", () => held.length === 100);
    let encoded = 0;
    for (const request of held) {
      request.reply((writer, bytes) => {
        encoded++;
        writer.bytes(bytes);
      }, Buffer.alloc(MIB));
    }
    expect(memoryBudget.used.rpc).toBeLessThan(BUDGET);
    expect(encoded).toBeLessThan(16);
    const outcomes = (await calls).map((call) =>
      call.status === "fulfilled" ? "ok" : (call.reason as RpcError).remoteCode,
    );
    expect([...new Set(outcomes)]).toEqual(["ok", "DT_RPC_REPLY_DROPPED"]);
    expect(await client.request(ECHO, Buffer.alloc(MIB))).toHaveLength(MIB);
  });
});

/** Keeps the fake clock monotonic across tests. */
let lastFakeMs = 0;

test.each([1, 20])("slow requests on %i connections are spread over turns", async (count) => {
  const { server, address } = await startThrottled(BUDGET);
  const clients = await Promise.all(Array.from({ length: count }, () => startClient({ address })));
  // Each request takes 5 ms on a clock that only the handler advances.
  let nowMs = Math.max(performance.now(), lastFakeMs);
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  let inTurn = 0;
  let mostInTurn = 0;
  server.commands.on(NOTE, (request) => {
    nowMs += 5;
    lastFakeMs = nowMs;
    if (inTurn === 0) {
      setImmediate(() => (inTurn = 0));
    }
    mostInTurn = Math.max(mostInTurn, ++inTurn);
    request.replyEmpty();
  });
  const calls = clients.flatMap((client) =>
    Array.from({ length: 200 / count }, () => client.request(NOTE, "", LONG)),
  );
  await Promise.all(calls);
  expect(mostInTurn * 5).toBeLessThanOrEqual(100);
});
