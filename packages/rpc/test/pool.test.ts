import { until } from "@dt/test-kit";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  RpcError,
  RpcPool,
  RpcServer,
  ServiceError,
  Status,
  createClient,
  type Address,
  type PoolOptions,
} from "../src/index.ts";
import { HOLD, NOTE, readText, writeText } from "./support/bodies.ts";
import { ChatDefinition, line, linesOf, plain } from "./support/chat.ts";
import { collect } from "./support/collect.ts";
import { failureOf } from "./support/failure.ts";
import { holdOn, startServer } from "./support/pair.ts";

const WHO = 300;
const QUICK = { reconnectMinMs: 1, reconnectMaxMs: 5 };

/** Servers that respond with their number, and their request counts. */
async function startServers(
  count: number,
): Promise<{ servers: RpcServer[]; addresses: Address[]; asked: number[] }> {
  const started = await Promise.all(Array.from({ length: count }, () => startServer()));
  const asked = started.map(() => 0);
  started.forEach(({ server }, index) => {
    server.commands.on(WHO, (request) => {
      asked[index] = (asked[index] ?? 0) + 1;
      request.reply(writeText, `${index}`);
    });
  });
  return {
    servers: started.map(({ server }) => server),
    addresses: started.map(({ address }) => address),
    asked,
  };
}

async function startPool(options: PoolOptions): Promise<RpcPool> {
  const pool = new RpcPool({ ...QUICK, ...options });
  onTestFinished(() => pool.close());
  await Promise.all(pool.endpoints.map(({ client }) => client.connect()));
  return pool;
}

function who(pool: RpcPool, timeoutMs = 60_000): Promise<string> {
  return pool.call(WHO, 0, timeoutMs, writeText, "", readText);
}

describe("a pool", () => {
  test("distributes calls, one-ways and channels round-robin", async () => {
    const { addresses, servers } = await startServers(3);
    const notes = [0, 0, 0];
    servers.forEach((server, index) => {
      server.commands.on(NOTE, () => (notes[index] = (notes[index] ?? 0) + 1));
    });
    const pool = await startPool({ addresses });
    const replies = await Promise.all(Array.from({ length: 9 }, () => who(pool)));
    expect(replies.join("")).toBe("012012012");
    for (let count = 0; count < 6; count++) {
      expect(pool.oneWay(NOTE, 0, writeText, "")).toBe(true);
    }
    await until("the one-ways", () => notes.join() === "2,2,2");
    const connections = new Set([pool.connection, pool.connection, pool.connection]);
    expect(connections.size).toBe(3);
  });

  test("distributes typed calls round-robin when they can wait for a connection", async () => {
    const { addresses, servers } = await startServers(2);
    const asked = [0, 0];
    servers.forEach((server, index) => {
      const rooms: typeof plain.rooms = (request, context) => {
        asked[index] = (asked[index] ?? 0) + 1;
        return plain.rooms(request, context);
      };
      server.addService(ChatDefinition, { ...plain, rooms });
    });
    const chat = createClient(ChatDefinition, await startPool({ addresses }), {
      waitForConnection: true,
    });
    for (let count = 0; count < 4; count++) {
      await chat.rooms({ prefix: "" });
    }
    expect(asked).toEqual([2, 2]);
  });

  test.each(["rooms", "import"] as const)("counts the failures of typed calls: %s", async (key) => {
    const { addresses, servers } = await startServers(2);
    let isReady = false;
    const check = (): void => {
      if (!isReady) {
        throw new ServiceError(Status.notReady, "NOT_READY", "starting");
      }
    };
    servers[0]?.addService(ChatDefinition, {
      ...plain,
      rooms: (request, context) => (check(), plain.rooms(request, context)),
      import: (lines, context) => (check(), plain.import(lines, context)),
    });
    servers[1]?.addService(ChatDefinition, plain);
    const pool = await startPool({ addresses, unhealthyAfter: 2, unhealthyMs: 600_000 });
    const chat = createClient(ChatDefinition, pool);
    const outcomes = async (count: number): Promise<string> => {
      let text = "";
      while (text.length < count) {
        const call = key === "rooms" ? chat.rooms({ prefix: "" }) : chat.import([]);
        text += await call.then(
          () => "+",
          () => "-",
        );
      }
      return text;
    };
    expect(await outcomes(2)).toBe("-+");
    // A success resets the count.
    isReady = true;
    expect(await outcomes(2)).toBe("++");
    isReady = false;
    expect(await outcomes(7)).toBe("-+-++++");
  });

  test("connects if one server is reachable, and connects to the others later", async () => {
    const gone = await startServer();
    await gone.server.close();
    const { addresses } = await startServers(1);
    const pool = new RpcPool({ ...QUICK, addresses: [gone.address, ...addresses] });
    onTestFinished(() => pool.close());
    const events: unknown[] = [];
    pool.onConnect((_connection, address) => events.push(address));
    await pool.connect();
    expect(await who(pool)).toBe("0");
    const back = new RpcServer();
    onTestFinished(() => back.close());
    await back.listen(gone.address);
    await until("the other one", () => pool.endpoints.every(({ isConnected }) => isConnected));
    expect(events).toEqual([...addresses, gone.address]);
  });

  test("reports the cause if no server is reachable", async () => {
    const gone = await startServer();
    await gone.server.close();
    const pool = new RpcPool({ addresses: [gone.address] });
    onTestFinished(() => pool.close());
    expect((await failureOf(pool.connect({ timeoutMs: 0 }))).code).toBe("DT_RPC_CONNECT");
    expect((await failureOf(who(pool))).code).toBe("DT_RPC_NOT_CONNECTED");
    expect(pool.oneWay(NOTE, 0, writeText, "")).toBe(false);
    expect([pool.connection, pool.isConnected]).toEqual([null, false]);
  });

  test("loses no call while servers close gracefully", async () => {
    const { addresses, servers } = await startServers(3);
    const pool = await startPool({ addresses });
    const losses: unknown[] = [];
    pool.onDisconnect((_error, address) => losses.push(address));
    const replies: Promise<string>[] = [];
    for (const server of servers.slice(0, 2)) {
      for (let count = 0; count < 100; count++) {
        replies.push(who(pool));
      }
      const closed = server.close({ drainMs: 60_000 });
      for (let count = 0; count < 100; count++) {
        replies.push(who(pool));
      }
      await closed;
    }
    await Promise.all(replies);
    expect(await who(pool)).toBe("2");
    await until("the ends of the connections", () => losses.length === 2);
  });

  test("moves every kind of typed call away from a server that is closing", async () => {
    const { addresses, servers } = await startServers(2);
    servers.forEach((server) => server.addService(ChatDefinition, plain));
    const pool = await startPool({ addresses, unhealthyMs: 600_000 });
    const chat = createClient(ChatDefinition, pool);
    const kinds = [
      () => chat.rooms({ prefix: "" }),
      () => pool.request(WHO).then(String),
      async () => (await collect(chat.history({ room: "r" }))).length,
      () => chat.import([]),
      () => chat.import(linesOf("a", "b")),
      () => collect(chat.join([line("a"), line("b")])),
    ];
    // Each server gets one call of each kind.
    const calls = kinds.flatMap((call) => [call(), call()]);
    const closed = servers[0]?.close({ drainMs: 60_000 });
    const results = [
      { rooms: ["1", "2"] },
      "1",
      1000,
      { lines: 0 },
      { lines: 2 },
      [line("A"), line("B")],
    ];
    expect(await Promise.all(calls)).toEqual(results.flatMap((result) => [result, result]));
    expect(pool.endpoints.map(({ isHealthy }) => isHealthy)).toEqual([false, true]);
    await closed;
  });

  test("does not move a stream that has carried a message, or a call on one of its clients", async () => {
    const { addresses, servers } = await startServers(2);
    let calls = 0;
    const stop = (): never => {
      calls++;
      throw new ServiceError(Status.stopping, "STOPPING", "stopping");
    };
    for (const server of servers) {
      server.addService(ChatDefinition, {
        ...plain,
        rooms: stop,
        async *history() {
          yield line("a");
          stop();
        },
        import: (lines) => lines[Symbol.asyncIterator]().next().then(stop),
      });
    }
    const pool = await startPool({ addresses });
    const chat = createClient(ChatDefinition, pool);
    const direct = createClient(ChatDefinition, pool.endpoints[0]!.client);
    for (const [call, tries] of [
      [() => collect(chat.history({ room: "r" })), 1],
      [() => chat.import(linesOf("a", "b")), 1],
      [() => direct.rooms({ prefix: "" }), 1],
      [() => chat.rooms({ prefix: "" }), 2],
    ] as const) {
      calls = 0;
      expect([(await failureOf(call())).remoteCode, calls]).toEqual(["STOPPING", tries]);
    }
  });

  test("lets a moved call wait for a connection, and be cancelled meanwhile", async () => {
    const { addresses, servers } = await startServers(2);
    await servers[1]?.close();
    const pool = new RpcPool({ ...QUICK, addresses });
    onTestFinished(() => pool.close());
    await pool.connect();
    const chat = createClient(ChatDefinition, pool, { waitForConnection: true });
    const abort = new AbortController();
    const calls = Promise.all([chat.rooms({ prefix: "" }), chat.import(linesOf("a"))]);
    const cancelled = failureOf(chat.import(linesOf("a"), { signal: abort.signal }));
    await servers[0]?.close({ drainMs: 60_000 });
    abort.abort();
    expect(await cancelled).toMatchObject({ code: "DT_RPC_CANCELLED", mayHaveExecuted: false });
    const back = new RpcServer();
    onTestFinished(() => back.close());
    back.addService(ChatDefinition, plain);
    await back.listen(addresses[1]!);
    expect(await calls).toEqual([{ rooms: ["1", "2"] }, { lines: 1 }]);
  });

  test("reroutes unsent calls, and retries no call that was sent", async () => {
    const { addresses, servers } = await startServers(2);
    const held = servers.map((server) => holdOn(server.commands));
    const pool = await startPool({ addresses, maxInFlightRequests: 1 });
    const outcomes = [1, 2, 3, 4].map((index) =>
      pool.call(HOLD, 0, 0, writeText, `${index}`, readText).catch((error: unknown) => error),
    );
    await until("a request at each server", () => held.every((requests) => requests.length === 1));
    // Call 1 is at the first server, and call 3 waits for a permit there.
    const [connection] = servers[0]?.connections ?? [];
    connection?.destroy(new RpcError({ code: "DT_RPC_SOCKET", errno: "TEST" }));
    expect(await outcomes[0]).toMatchObject({
      code: "DT_RPC_CONNECTION_LOST",
      mayHaveExecuted: true,
    });
    held[1]?.[0]?.reply(writeText, "second");
    expect(await outcomes[1]).toBe("second");
    let responded = 0;
    await until("the calls that waited", () => {
      for (const request of held.flat()) {
        if (!request.isAnswered && request.connection.isOpen) {
          request.reply(writeText, "sent on");
          responded++;
        }
      }
      return responded === 2;
    });
    expect(await Promise.all(outcomes.slice(2))).toEqual(["sent on", "sent on"]);
  });

  test("skips a connected server that does not serve, and tries it again", async () => {
    const { addresses, servers, asked } = await startServers(2);
    let isReady = false;
    servers[0]?.commands.off(WHO);
    servers[0]?.commands.on(WHO, (request) => {
      asked[0] = (asked[0] ?? 0) + 1;
      if (isReady) {
        request.reply(writeText, "0");
      } else {
        request.fail(Status.notReady, "DT_X_NOT_READY", "not yet");
      }
    });
    const pool = await startPool({ addresses, unhealthyAfter: 3, unhealthyMs: 3_600_000 });
    const outcomes: string[] = [];
    for (let count = 0; count < 20; count++) {
      outcomes.push(await who(pool).catch((error: unknown) => String((error as RpcError).code)));
    }
    expect(outcomes.filter((outcome) => outcome === "DT_RPC_REMOTE")).toHaveLength(3);
    expect(asked[0]).toBe(3);
    expect(pool.endpoints.map(({ isHealthy }) => isHealthy)).toEqual([false, true]);
    // An unhealthy server is better than none.
    isReady = true;
    await servers[1]?.close();
    await until("the end of the other", () => pool.endpoints[1]?.isConnected === false);
    expect(await who(pool)).toBe("0");
    expect(pool.endpoints[0]?.isHealthy).toBe(true);
  });

  test("tries an unhealthy server again after unhealthyMs", async () => {
    const { addresses, asked, servers } = await startServers(2);
    const held = holdOn(servers[0]!.commands);
    const pool = await startPool({ addresses, unhealthyAfter: 1, unhealthyMs: 1 });
    const late = await failureOf(pool.call(HOLD, 0, 10, writeText, "", readText));
    expect(late.code).toBe("DT_RPC_TIMEOUT");
    expect(held.length).toBeLessThanOrEqual(1);
    await until("calls at the first server again", () => {
      void who(pool).catch(() => {});
      return (asked[0] ?? 0) > 0;
    });
  });

  test("does not mark a server unhealthy for calls that had already expired", async () => {
    const { addresses } = await startServers(2);
    const pool = await startPool({ addresses, unhealthyAfter: 1 });
    const over = { deadlineMs: 1, traceparent: null };
    for (let count = 0; count < 4; count++) {
      const late = await failureOf(pool.call(WHO, 0, 0, writeText, "", readText, over));
      expect(late).toMatchObject({ code: "DT_RPC_TIMEOUT", mayHaveExecuted: false });
    }
    expect(pool.endpoints.map(({ isHealthy }) => isHealthy)).toEqual([true, true]);
  });

  test("rejects calls after it is closed", async () => {
    const { addresses } = await startServers(2);
    const pool = await startPool({ addresses });
    await pool.close();
    expect((await failureOf(who(pool))).code).toBe("DT_RPC_CLOSED");
    expect((await failureOf(pool.connect())).code).toBe("DT_RPC_CLOSED");
  });

  test.each([
    [{ addresses: [] }, /addresses: must be a list/u],
    [{ addresses: [{ path: "/a" }, { path: "/a" }] }, /contains a duplicate/u],
    [{ addresses: [{ path: "/a" }], unhealthyAfter: 0, unhealthyMs: 0 }, /After: 0.*Ms: 0/u],
    [{ addresses: "a:1", resolveEveryMs: -1 }, /resolveEveryMs/u],
    [{ addresses: [{ path: "/a" }], maxFrameBytes: 1 }, /maxFrameBytes/u],
  ])("rejects invalid options (%#)", (options, message) => {
    expect(() => new RpcPool(options)).toThrow(message);
  });
});
