import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { createClient, RpcClient, RpcPool, RpcServer } from "../src/index.ts";
import { ChatDefinition, plain } from "./support/chat.ts";

const host = "127.0.0.1";
const NO_RECONNECT = { reconnectMinMs: 600_000, reconnectMaxMs: 600_000 };
const STOPPING = { code: "DT_RPC_REMOTE", remoteCode: "DT_RPC_STOPPING", mayHaveExecuted: false };

async function startServer() {
  const server = new RpcServer();
  const rooms = vi.fn<typeof plain.rooms>(plain.rooms);
  server.addService(ChatDefinition, { ...plain, rooms });
  onTestFinished(() => server.close({ drainMs: 0 }));
  const { port } = (await server.listen({ host, port: 0 })) as { port: number };
  const take = (near: Socket): unknown => pipeline(near, connect(port, host), near, () => {});
  return { server, rooms, take, port };
}

describe.each([
  ["a client", (address: string) => new RpcClient({ address, ...NO_RECONNECT })],
  ["a pool", (addresses: string) => new RpcPool({ addresses, ...NO_RECONNECT })],
])("%s behind a load balancer", (_, open) => {
  /** Starts a call and a stream that cross with the server's goaway. `next` gets all further connections. */
  async function deploy(next: (near: Socket) => unknown, options = {}) {
    const old = await startServer();
    let { take } = old;
    const balancer = createServer((near) => take(near.on("error", () => {}))).listen(0, host);
    onTestFinished(() => void balancer.close());
    await once(balancer, "listening");
    const channel = open(`${host}:${(balancer.address() as AddressInfo).port}`);
    onTestFinished(() => channel.close());
    const chat = createClient(ChatDefinition, channel, { waitForConnection: true });
    await chat.rooms({ prefix: "" });
    take = next;
    const calls = [
      chat.rooms({ prefix: "a" }, options),
      chat.history({ room: "" }, options).next(),
    ];
    void old.server.close({ drainMs: 60_000 });
    const results = await Promise.allSettled(calls);
    expect(old.rooms).toHaveBeenCalledOnce();
    return results.map((each): unknown => (each.status === "fulfilled" ? each.value : each.reason));
  }

  test("moves rejected calls to the successor", async () => {
    const { take, rooms } = await startServer();
    expect(await deploy(take)).toMatchObject([{ rooms: ["a1", "a2"] }, { value: { text: "0" } }]);
    expect(rooms).toHaveBeenCalledOnce();
  });

  test.each([
    ["closed", (near: Socket) => near.destroy()],
    ["silent", (near: Socket) => near.resume()],
  ])("reports the rejection if the next connection is %s", async (_state, next) => {
    expect(await deploy(next)).toMatchObject([STOPPING, STOPPING]);
  });

  test("can cancel the wait", async () => {
    const caller = new AbortController();
    const cancelled = { code: "DT_RPC_CANCELLED" };
    const results = await deploy((near) => caller.abort(near.resume()), { signal: caller.signal });
    expect(results).toMatchObject([cancelled, cancelled]);
  });
});

test("a call whose handler gives up at the stop is not sent again", async () => {
  const { server, rooms, port } = await startServer();
  await using client = new RpcClient({ address: { host, port } });
  await using successor = new RpcServer();
  successor.addService(ChatDefinition, plain);
  rooms.mockImplementation(async (_request, { stopping }) => {
    void server.close({ drainMs: 60_000 });
    await successor.listen({ host, port });
    await expect.poll(() => successor.connections.size).toBe(1);
    throw stopping.reason;
  });
  const chat = createClient(ChatDefinition, client, { waitForConnection: true });
  await expect(chat.rooms({ prefix: "" })).rejects.toMatchObject(STOPPING);
});

test("a call fails on an application's channel that keeps a closed connection", async () => {
  const { server, port } = await startServer();
  await using client = new RpcClient({ address: { host, port } });
  await client.connect();
  const channel = { connection: client.connection, connect: () => client.connect() };
  await server.close();
  await expect.poll(() => client.isConnected).toBe(false);
  const chat = createClient(ChatDefinition, channel, { waitForConnection: true, timeoutMs: 0 });
  await expect(chat.rooms({ prefix: "" })).rejects.toMatchObject({ mayHaveExecuted: false });
});
