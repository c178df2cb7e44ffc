import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { until } from "@dt/test-kit";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { RpcClient, RpcServer, Status } from "../src/index.ts";
import { ECHO, HOLD, readText, writeText } from "./support/bodies.ts";
import { Tally, failureOf } from "./support/failure.ts";
import { LOOPBACK, holdOn, startPair, startServer } from "./support/pair.ts";
import { rawClient } from "./support/raw-peer.ts";

describe("closing a server", () => {
  test("with a drain time completes requests in flight and rejects new ones", async () => {
    const { server, client, near } = await startPair(
      {},
      { reconnectMinMs: 60_000, reconnectMaxMs: 60_000 },
    );
    const held = holdOn(server.commands);
    const calls = [0, 1, 2].map(() => client.call(HOLD, 0, 0, writeText, "", readText));
    await until("the requests", () => held.length === 3);
    let isClosed = false;
    const closed = server.close({ drainMs: 20_000 }).then(() => {
      isClosed = true;
    });
    await until("the goaway", () => !near.isOpen);
    expect((await failureOf(near.call(ECHO, 0, 0, writeText, "", readText))).code).toBe(
      "DT_RPC_STOPPING",
    );
    expect(isClosed).toBe(false);
    held.forEach((request, index) => request.reply(writeText, `${index}`));
    expect(await Promise.all(calls)).toEqual(["0", "1", "2"]);
    await closed;
    await until("the client's end", () => client.counters.connectionsClosed === 1);
  });

  test("rejects requests that race with the goaway with STOPPING", async () => {
    const { server, address } = await startServer();
    const held = holdOn(server.commands);
    const peer = await rawClient(address);
    peer.send("0000000c 11 00 0101 00000001 00000000");
    await until("the request", () => held.length === 1);
    const closed = server.close({ drainMs: 20_000 });
    expect((await peer.frame()).slice(8, 16)).toBe("13000004");
    peer.send("0000000c 11 00 0100 00000002 00000000");
    const rejection = await peer.frame();
    expect(rejection.slice(16, 32)).toBe(`000000020000000${Status.stopping}`);
    held[0]?.replyEmpty();
    expect((await peer.frame()).slice(16, 32)).toBe("0000000100000000");
    await closed;
    await peer.closed();
  });

  test("rejects requests that race with the goaway when no other request is in flight", async () => {
    const { server, address } = await startServer();
    const peer = await rawClient(address);
    const closed = server.close({ drainMs: 60_000 });
    expect((await peer.frame()).slice(8, 16)).toBe("13000004");
    peer.send("0000000c 11 00 0100 00000002 00000000");
    const rejection = await peer.frame();
    expect(rejection.slice(16, 32)).toBe(`000000020000000${Status.stopping}`);
    peer.socket.end();
    await closed;
    expect(server.connections.size).toBe(0);
  });

  test("completes immediately when both sides close at the same time", async () => {
    const { server, client } = await startPair();
    const ends: unknown[] = [];
    for (const connection of server.connections) {
      connection.onClose((error) => ends.push(error));
    }
    await Promise.all([server.close({ drainMs: 60_000 }), client.close({ drainMs: 60_000 })]);
    expect(ends).toEqual([null]);
  });

  test("without a drain time fails the calls in flight", async () => {
    const { server, client } = await startPair();
    const held = holdOn(server.commands);
    const call = failureOf(client.call(HOLD, 0, 0, writeText, "", readText));
    await until("the request", () => held.length === 1);
    await server.close();
    expect(await call).toMatchObject({ code: "DT_RPC_CONNECTION_LOST", mayHaveExecuted: true });
    held[0]?.replyEmpty();
    expect(server.counters.droppedReplies).toBe(1);
  });

  test("flushes earlier responses", async () => {
    const { server, client } = await startPair();
    const size = 5_000_000;
    server.commands.on(300, (request) => {
      request.replyBytes(Buffer.alloc(size));
      void server.close();
    });
    const length = await client.call(300, 0, 0, writeText, "", (_body, start, end) => end - start);
    expect(length).toBe(size);
  });

  test("completes after the drain time, even with requests in flight", async () => {
    const { server, client } = await startPair();
    const held = holdOn(server.commands);
    const call = failureOf(client.call(HOLD, 0, 0, writeText, "", readText));
    await until("the request", () => held.length === 1);
    await server.close({ drainMs: 20 });
    expect((await call).code).toBe("DT_RPC_CONNECTION_LOST");
  });

  test("completes even if a peer neither reads nor closes", async () => {
    const { server, address } = await startServer();
    server.commands.on(300, (request) => request.replyBytes(Buffer.alloc(20_000_000)));
    const peer = await rawClient(address);
    peer.socket.pause();
    peer.send("0000000c 11 00 012c 00000001 00000000");
    await until("the reply", () => server.counters.framesOut > 0);
    await server.close();
    expect(server.connections.size).toBe(0);
  });

  test("can be done twice, and before it listens", async () => {
    const server = new RpcServer();
    await Promise.all([server.close(), server.close()]);
    await server.close();
  });

  test("releases the port", async () => {
    const { server, address } = await startServer();
    await server.close();
    const other = await startServer({}, {}, address);
    expect(other.address).toEqual(address);
  });
});

test("a port in use is reported with its code", async () => {
  const { address } = await startServer();
  const other = new RpcServer();
  const error = await failureOf(other.listen(address));
  expect(error).toMatchObject({ code: "DT_RPC_LISTEN", fault: { errno: "EADDRINUSE" } });
  await other.close();
});

test.for([undefined, ""])("the host %j does not mean all interfaces", async (host) => {
  await using server = new RpcServer();
  // No system can bind this port, so the test opens nothing even if the check is lost.
  const error = await failureOf(server.listen({ host: host as string, port: 65_536 }));
  expect(error).toMatchObject({ code: "DT_RPC_OPTIONS" });
});

describe("closing a client", () => {
  test("with a drain time waits for its calls", async () => {
    const { server, client } = await startPair();
    const held = holdOn(server.commands);
    const call = client.call(HOLD, 0, 0, writeText, "", readText);
    await until("the request", () => held.length === 1);
    const { connection } = client;
    const closed = client.close({ drainMs: 20_000 });
    const late = connection?.call(ECHO, 0, 5000, writeText, "", readText) ?? closed;
    expect(await failureOf(late)).toMatchObject({ code: "DT_RPC_CLOSED", mayHaveExecuted: false });
    held[0]?.reply(writeText, "in time");
    expect(await call).toBe("in time");
    await closed;
  });

  test("without a drain time fails its calls", async () => {
    const { server, client } = await startPair({}, { maxInFlightRequests: 2 });
    holdOn(server.commands);
    const tally = new Tally();
    for (let count = 0; count < 5; count++) {
      client.start(HOLD, 0, 0, writeText, "", tally);
    }
    await client.close();
    expect(tally.failures.map((error) => [error.code, error.mayHaveExecuted])).toEqual([
      ["DT_RPC_CLOSED", true],
      ["DT_RPC_CLOSED", true],
      ["DT_RPC_CLOSED", false],
      ["DT_RPC_CLOSED", false],
      ["DT_RPC_CLOSED", false],
    ]);
  });

  test("is a clean close for the server", async () => {
    const { client, far } = await startPair();
    const ends: unknown[] = [];
    far.onClose((error) => ends.push(error));
    await client.close();
    await until("the end at the server", () => ends.length === 1);
    expect(ends).toEqual([null]);
  });
});

describe("closing before there is a connection", () => {
  test("cancels a server's pending listen", async () => {
    const server = new RpcServer();
    const listening = failureOf(server.listen(LOOPBACK));
    await server.close();
    const isCancelled = { code: "DT_RPC_LISTEN", fault: { errno: "ECANCELED" } };
    expect(await listening).toMatchObject(isCancelled);
    expect(await failureOf(server.listen(LOOPBACK))).toMatchObject(isCancelled);
  });

  test("completes if onHandshake closes its client and then accepts the peer", async () => {
    const { server, address } = await startServer();
    const closings: Promise<void>[] = [];
    const connections: unknown[] = [];
    const client: RpcClient = new RpcClient(
      { address },
      {
        onHandshake() {
          closings.push(client.close());
          return null;
        },
      },
    );
    client.onConnect((connection) => connections.push(connection));
    expect((await failureOf(client.connect())).code).toBe("DT_RPC_CLOSED");
    await until("the end of the client", () => closings.length === 1);
    await closings[0];
    expect([connections, client.connection]).toEqual([[], null]);
    await until("the end at the server", () => server.connections.size === 0);
  });
});

describe("a drain time", () => {
  test("of NaN is rejected, and nothing is closed", async () => {
    const { server, client, near, far } = await startPair();
    expect(() => server.close({ drainMs: NaN })).toThrow(RangeError);
    expect(() => client.close({ drainMs: NaN })).toThrow(RangeError);
    await expect(near.close({ drainMs: NaN })).rejects.toThrow(RangeError);
    expect([near.isOpen, far.isOpen]).toEqual([true, true]);
    await server.close();
    await client.close();
  });

  test("of Infinity waits for the requests in flight", async () => {
    const { server, client, near } = await startPair();
    const held = holdOn(server.commands);
    const call = client.call(HOLD, 0, 0, writeText, "", readText);
    await until("the request", () => held.length === 1);
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => {
      vi.useRealTimers();
    });
    const closed = server.close({ drainMs: Infinity });
    await until("the goaway", () => !near.isOpen);
    await vi.advanceTimersByTimeAsync(59_000);
    held[0]?.reply(writeText, "late");
    expect(await call).toBe("late");
    await closed;
  });
});

test("a process exits once its server and client are closed", async () => {
  const program = fileURLToPath(new URL("./support/open-and-close.js", import.meta.url));
  const child = spawn(process.execPath, [program], { stdio: ["ignore", "pipe", "inherit"] });
  const output: Buffer[] = [];
  child.stdout.on("data", (chunk: Buffer) => output.push(chunk));
  const [code] = await once(child, "close");
  expect(Buffer.concat(output).toString()).toBe("replies 100, resources: none\n");
  expect(code).toBe(0);
});
