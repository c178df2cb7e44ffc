import { until } from "@dt/test-kit";
import { expect, test, vi } from "vitest";
import { RpcClient, RpcError, RpcServer } from "../src/index.ts";
import { ECHO, HOLD, readText, writeText } from "./support/bodies.ts";
import { failureOf } from "./support/failure.ts";
import { echo, holdOn, startClient, startPair, startServer } from "./support/pair.ts";
import { rawAccept, rawServer } from "./support/raw-peer.ts";

/** The error with which the tests break connections. */
const BROKEN = new RpcError({ code: "DT_RPC_SOCKET", errno: "TEST" });
const QUICK = { reconnectMinMs: 1, reconnectMaxMs: 5 };

test("a lost connection is reestablished, and listeners are notified of both events", async () => {
  const { server, address } = await startServer();
  const client = new RpcClient({ address, ...QUICK });
  const events: string[] = [];
  client.onConnect((connection) => events.push(`connected ${String(connection.isOpen)}`));
  client.onDisconnect((error) => events.push(`lost ${String(error?.code)}`));
  await client.connect();
  for (let round = 0; round < 3; round++) {
    const old = client.connection;
    const [connection] = server.connections;
    connection?.destroy(BROKEN);
    await until("a new connection", () => client.isConnected && client.connection !== old);
    expect(await client.call(ECHO, 0, 5000, writeText, `${round}`, readText)).toBe(`${round}`);
  }
  expect(events).toEqual([
    "connected true",
    ...[0, 1, 2].flatMap(() => ["lost DT_RPC_SOCKET", "connected true"]),
  ]);
  await client.close();
});

test("a lost connection fails its calls, sent or not", async () => {
  const { server, address } = await startServer();
  holdOn(server.commands);
  const client = await startClient({ address, ...QUICK, maxInFlightRequests: 1 });
  const sent = failureOf(client.call(HOLD, 0, 0, writeText, "", readText));
  const waiting = failureOf(client.call(HOLD, 0, 0, writeText, "", readText));
  const [connection] = server.connections;
  await until("the request", () => connection?.inFlightRequests === 1);
  connection?.destroy(BROKEN);
  expect(await sent).toMatchObject({ code: "DT_RPC_CONNECTION_LOST", mayHaveExecuted: true });
  expect(await waiting).toMatchObject({ code: "DT_RPC_CONNECTION_LOST", mayHaveExecuted: false });
  expect((await sent).cause).toMatchObject({ code: "DT_RPC_SOCKET" });
});

test("N8 a response of the old connection reaches no call of the new one", async () => {
  const { address, peers } = await rawServer();
  const connecting = startClient({ address, ...QUICK });
  const first = await rawAccept(peers);
  const client = await connecting;
  const lost = failureOf(client.call(ECHO, 0, 0, writeText, "old", readText));
  await first.frame();
  client.connection?.destroy(BROKEN);
  await lost;
  const second = await rawAccept(peers);
  await until("the new connection", () => client.isConnected);
  const call = client.call(ECHO, 0, 0, writeText, "new", readText);
  const request = await second.frame();
  expect(request.slice(16, 24)).toBe("00000001");
  first.send("0000000f 12 00 0100 00000001 00000000 6f6c64");
  second.send("0000000f 12 00 0100 00000001 00000000 6e6577");
  expect(await call).toBe("new");
});

test("attempts continue until a server is available, and each failure has a code", async () => {
  const probe = await startServer();
  await probe.server.close();
  const client = new RpcClient({ address: probe.address, ...QUICK });
  const first = await failureOf(client.connect({ timeoutMs: 0 }));
  expect(first).toMatchObject({ code: "DT_RPC_CONNECT", fault: { errno: "ECONNREFUSED" } });
  expect((await failureOf(client.connect({ timeoutMs: 0 }))).code).toBe("DT_RPC_CONNECT");
  const server = new RpcServer();
  server.commands.on(ECHO, echo);
  await server.listen(probe.address);
  await until("a connection", () => client.isConnected);
  await client.connect();
  expect(await client.call(ECHO, 0, 5000, writeText, "x", readText)).toBe("x");
  await client.close();
  await server.close();
});

/**
 * Breaks six connections, each after `lifetimeMs` on a clock that only this function advances. Returns the reconnect
 * delays that the client chose.
 */
async function reconnectDelays(lifetimeMs: number): Promise<number[]> {
  const { server, address } = await startServer();
  let nowMs = Math.ceil(performance.now());
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  const timers = vi.spyOn(globalThis, "setTimeout");
  try {
    const options = { address, reconnectMinMs: 2, reconnectMaxMs: 60_000 };
    // This jitter halves each delay.
    const client = await startClient(options, { random: () => 0 });
    const delays: number[] = [];
    // The client starts its reconnect timer immediately before it notifies this listener.
    client.onDisconnect(() => delays.push(timers.mock.lastCall?.[1] ?? NaN));
    for (let round = 0; round < 6; round++) {
      const old = client.connection;
      nowMs += lifetimeMs;
      server.connections.forEach((connection) => connection.destroy(BROKEN));
      await until("a new connection", () => client.isConnected && client.connection !== old);
    }
    expect(client.counters.attemptsFailed).toBe(0);
    return [...delays];
  } finally {
    clock.mockRestore();
    timers.mockRestore();
  }
}

test("a long-lived connection resets the reconnect delay", async () => {
  expect(await reconnectDelays(5)).toEqual([1, 1, 1, 1, 1, 1]);
});

test("the reconnect delay grows if a server accepts and then closes", async () => {
  expect(await reconnectDelays(0)).toEqual([1, 2, 4, 8, 16, 32]);
});

test("connect continues through failed attempts", async () => {
  const probe = await startServer();
  await probe.server.close();
  const client = new RpcClient({ address: probe.address, ...QUICK });
  const connecting = client.connect();
  await until("attempts that fail", () => client.counters.attemptsFailed > 3);
  const late = await failureOf(client.connect({ timeoutMs: 20 }));
  expect(late).toMatchObject({ code: "DT_RPC_CONNECT_TIMEOUT", cause: { code: "DT_RPC_CONNECT" } });
  expect(late.message).toContain("ECONNREFUSED");
  const aborted = failureOf(client.connect({ timeoutMs: 60_000, signal: AbortSignal.abort() }));
  expect((await aborted).code).toBe("DT_RPC_CANCELLED");
  const server = new RpcServer();
  await server.listen(probe.address);
  await connecting;
  expect(client.isConnected).toBe(true);
  await client.close();
  await server.close();
  expect((await failureOf(client.connect({ timeoutMs: 5 }))).code).toBe("DT_RPC_CLOSED");
});

test("a closed client does not reconnect", async () => {
  const { server, client, near } = await startPair({}, QUICK);
  await client.close();
  await client.close();
  expect((await failureOf(client.connect())).code).toBe("DT_RPC_CLOSED");
  const error = await failureOf(client.call(ECHO, 0, 5000, writeText, "", readText));
  expect(error).toMatchObject({ code: "DT_RPC_CLOSED", mayHaveExecuted: false });
  expect(client.oneWay(ECHO, 0, writeText, "")).toBe(false);
  const late = await failureOf(near.call(ECHO, 0, 5000, writeText, "", readText));
  expect([late.code, near.oneWay(ECHO, 0, writeText, "")]).toEqual(["DT_RPC_CLOSED", false]);
  await until("the end of the connection", () => server.connections.size === 0);
});

test("close cancels a connection attempt in progress", async () => {
  const { address, peers } = await rawServer();
  const client = new RpcClient({ address });
  const connecting = failureOf(client.connect());
  await until("the attempt", () => peers.length === 1);
  await client.close();
  expect((await connecting).code).toBe("DT_RPC_CLOSED");
  await peers[0]!.closed();
});

test("a goaway from the server moves new calls to a new connection while old calls complete", async () => {
  const { server, client, near, far } = await startPair({}, QUICK);
  const held = holdOn(server.commands);
  const old = client.call(HOLD, 0, 0, writeText, "", readText);
  await until("the request", () => held.length === 1);
  const closed = far.close({ drainMs: 20_000 });
  await until("a new connection", () => client.connection !== near && client.isConnected);
  expect(await client.call(ECHO, 0, 5000, writeText, "new", readText)).toBe("new");
  expect((await failureOf(near.call(ECHO, 0, 0, writeText, "", readText))).code).toBe(
    "DT_RPC_STOPPING",
  );
  const current = client.connection;
  const losses: unknown[] = [];
  client.onDisconnect((error) => losses.push(error));
  held[0]?.reply(writeText, "old");
  expect(await old).toBe("old");
  await closed;
  await until("the end of the old connection", () => client.counters.connectionsClosed === 1);
  expect([client.connection, losses]).toEqual([current, []]);
});

test("N5 a silent half-open connection is closed", async () => {
  const { address, peers } = await rawServer();
  const connecting = startClient({ address, pingIntervalMs: 10, peerTimeoutMs: 40 });
  const peer = await rawAccept(peers);
  const client = await connecting;
  const losses: unknown[] = [];
  client.onDisconnect((error) => losses.push(error?.code));
  expect(await peer.frame()).toBe("0000000c" + "11" + "00" + "0002" + "7fffffff" + "00000000");
  await until("the end of the connection", () => losses.length === 1);
  expect(losses).toEqual(["DT_RPC_PEER_SILENT"]);
  await client.close();
});

test("an idle connection stays open while its peer responds to pings", async () => {
  const { server, near, far } = await startPair(
    { pingIntervalMs: 10, peerTimeoutMs: 100 },
    { pingIntervalMs: 10, peerTimeoutMs: 100 },
  );
  const startMs = performance.now();
  await until("three times the peer timeout", () => performance.now() > startMs + 300);
  expect([near.isOpen, far.isOpen]).toEqual([true, true]);
  expect(server.counters.framesIn).toBeGreaterThan(2);
  expect(server.counters.lateResponses).toBe(0);
});

test("a server that disappears without a goaway is detected by the socket reset", async () => {
  const { address, peers } = await rawServer();
  const connecting = startClient({ address, ...QUICK });
  const peer = await rawAccept(peers);
  const client = await connecting;
  const losses: unknown[] = [];
  client.onDisconnect((error) => losses.push(error?.code));
  peer.socket.resetAndDestroy();
  await until("the end of the connection", () => losses.length === 1);
  expect(losses).toEqual(["DT_RPC_SOCKET"]);
  await client.close();
});
