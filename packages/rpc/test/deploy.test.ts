import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { createClient, RpcClient, RpcPool, RpcServer } from "../src/index.ts";
import { ChatDefinition, plain } from "./support/chat.ts";

const host = "127.0.0.1";
const STOPPING = { code: "DT_RPC_REMOTE", remoteCode: "DT_RPC_STOPPING", mayHaveExecuted: false };

async function startServer() {
  const server = new RpcServer();
  const rooms = vi.fn<typeof plain.rooms>(plain.rooms);
  server.addService(ChatDefinition, { ...plain, rooms });
  onTestFinished(() => server.close({ drainMs: 0 }));
  const { port } = (await server.listen({ host, port: 0 })) as { port: number };
  const take = (near: Socket): unknown => pipeline(near, connect(port, host), near, () => {});
  return { server, rooms, take };
}

describe.each([
  ["a client", (address: string) => new RpcClient({ address })],
  ["a pool", (addresses: string) => new RpcPool({ addresses })],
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
