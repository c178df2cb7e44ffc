import { until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { CommandTable, RpcClient, RpcPool, RpcServer, Status, createClient } from "../src/index.ts";
import { ECHO, FAIL, HOLD, NOTE, writeBytes } from "./support/bodies.ts";
import { ChatDefinition, line, plain } from "./support/chat.ts";
import { collect } from "./support/collect.ts";
import { failureOf } from "./support/failure.ts";
import { echo, holdOn, startClient, startPair, startServer } from "./support/pair.ts";

test("a request sends bytes or a string to its group and returns bytes, on a client, connection or pool", async () => {
  const { server, client, near, address } = await startPair();
  server.groups.register(
    7,
    new CommandTable().on(ECHO, (request) => request.replyBytes(Buffer.from("7"))),
  );
  const pool = new RpcPool({ addresses: [address] });
  onTestFinished(() => pool.close());
  await pool.connect();
  for (const channel of [client, near, pool]) {
    expect((await channel.request(ECHO, "hello")).toString()).toBe("hello");
    expect(await channel.request(ECHO, new Uint8Array([1, 2]))).toEqual(Buffer.from([1, 2]));
    expect(await channel.request(ECHO)).toHaveLength(0);
    expect((await channel.request(ECHO, "", { groupId: 7 })).toString()).toBe("7");
  }
});

test("a request fails on its timeout, its signal, its parent's deadline or the peer's error", async () => {
  const { server, client } = await startPair();
  const held = holdOn(server.commands);
  server.commands.on(FAIL, (request) => request.fail(Status.denied, "NO", "no"));
  const controller = new AbortController();
  const aborted = failureOf(client.request(HOLD, "", { signal: controller.signal }));
  const late = failureOf(client.request(HOLD, "", { timeoutMs: 20 }));
  const parent = { deadlineMs: performance.now() + 20, traceparent: null };
  const orphan = failureOf(client.request(HOLD, "", { timeoutMs: 60_000, parent }));
  // On a busy machine, the other requests may expire before they arrive.
  await until("the request without a time", () => held.length > 0);
  controller.abort();
  expect((await aborted).code).toBe("DT_RPC_CANCELLED");
  expect([(await late).code, (await orphan).code]).toEqual(["DT_RPC_TIMEOUT", "DT_RPC_TIMEOUT"]);
  expect((await failureOf(client.request(FAIL))).remoteCode).toBe("NO");
});

test("calls of every kind that wait for a connection are sent once it is established", async () => {
  const probe = await startServer();
  await probe.server.close();
  const options = { address: probe.address, reconnectMinMs: 1, reconnectMaxMs: 5 };
  const client = new RpcClient(options);
  onTestFinished(() => client.close());
  const chat = createClient(ChatDefinition, client, { waitForConnection: true, timeoutMs: 60_000 });
  const waiting = { waitForConnection: true };
  const calls = Promise.all([
    client.request(ECHO, "x", waiting).then(String),
    chat.rooms({ prefix: "a" }).then(({ rooms }) => rooms.length),
    collect(chat.history({ room: "r" })).then(({ length }) => length),
    chat.import([line("x")]).then(({ lines }) => lines),
    collect(chat.join([line("x")])).then(([first]) => first?.text),
  ]);
  await until("attempts that fail", () => client.counters.attemptsFailed > 2);
  const late = await failureOf(client.request(ECHO, "x", { ...waiting, timeoutMs: 20 }));
  expect(late).toMatchObject({ code: "DT_RPC_TIMEOUT", mayHaveExecuted: false });
  const left = chat.history({ room: "r" });
  await left.return?.();
  expect((await failureOf(client.request(ECHO, "x"))).code).toBe("DT_RPC_NOT_CONNECTED");
  const server = new RpcServer();
  onTestFinished(() => server.close());
  server.commands.on(ECHO, echo);
  server.addService(ChatDefinition, plain);
  await server.listen(probe.address);
  expect(await calls).toEqual(["x", 2, 1000, 1, "X"]);
  await client.close();
  expect((await failureOf(client.request(ECHO, "x", waiting))).code).toBe("DT_RPC_CLOSED");
  expect((await failureOf(chat.rooms({ prefix: "" }))).code).toBe("DT_RPC_CLOSED");
});

test("an endless stream is notified that the server is stopping, and ends cleanly", async () => {
  const { server, client } = await startPair();
  server.addService(ChatDefinition, {
    ...plain,
    async *history(_request, { stopping }) {
      yield line("first");
      await new Promise((resolve) => stopping.addEventListener("abort", resolve));
      yield line("goodbye");
    },
  });
  const seen: string[] = [];
  const lines = createClient(ChatDefinition, client).history({ room: "r" });
  for await (const { text } of lines) {
    seen.push(text);
    if (text === "first") {
      void server.close({ drainMs: 60_000 });
    }
  }
  expect(seen).toEqual(["first", "goodbye"]);
  await server.close();
});

test("rejected pushes can resume once the peer has read", async () => {
  const { client, far } = await startPair({ maxSendBufferBytes: 64 * 1024 });
  let got = 0;
  client.commands.on(NOTE, () => {
    got++;
  });
  const bytes = Buffer.alloc(16 * 1024);
  let sent = 0;
  let rejections = 0;
  const push = (): void => {
    while (sent < 500) {
      if (!far.oneWay(NOTE, 0, writeBytes, bytes)) {
        rejections++;
        return;
      }
      sent++;
    }
  };
  far.onWritable(push);
  push();
  await until("all pushes", () => got === 500);
  expect(rejections).toBeGreaterThan(0);
});

test("servers, clients, pools and connections are closed by await using", async () => {
  const closed: string[] = [];
  {
    await using server = new RpcServer();
    server.commands.on(ECHO, echo);
    const address = await server.listen({ host: "127.0.0.1", port: 0 });
    await using client = new RpcClient({ address });
    await using pool = new RpcPool({ addresses: [address] });
    await client.connect();
    await pool.connect();
    client.onDisconnect(() => void closed.push("client"));
    pool.onDisconnect(() => void closed.push("pool"));
    const other = await startClient({ address });
    {
      await using connection = other.connection!;
      expect((await connection.request(ECHO, "x")).toString()).toBe("x");
    }
    expect(other.connection?.isOpen ?? false).toBe(false);
    await other.close();
  }
  expect(closed.sort()).toEqual(["client", "pool"]);
});
