import { connect, type ConnectOptions } from "@dt/kv";
import { freePorts } from "@dt/raft/testing/internal";
import { TIMEOUT_MS } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { startSecured } from "./secured-node.ts";

const host = "127.0.0.1";

async function start(): Promise<{ port: number; login: ConnectOptions }> {
  const node = await startSecured("kafka", true, onTestFinished);
  const { port = 0 } = node.connect("root").endpoints()[0] ?? {};
  const login = { tls: { ca: node.ca }, user: "root", password: "root", timeoutMs: TIMEOUT_MS };
  return { port, login };
}

test("connect logs in over TLS through any node that is up, and closes with its scope", async () => {
  const { port, login } = await start();
  const [down = 0] = await freePorts(1);
  await using reader = await connect([{ host, port }], login);
  const watch = await reader.watch("web/port");
  let closed;
  {
    await using kv = await connect(`${host}:${down},${host}:${port}`, { ...login, session: true });
    await kv.put("web/port", "8080");
    closed = kv;
  }
  expect((await watch[Symbol.asyncIterator]().next()).value).toMatchObject({
    events: [{ key: "web/port" }],
  });
  expect(await reader.get("web/port")).toMatchObject({ value: Buffer.from("8080") });
  await expect(closed.put("web/port", "1")).rejects.toMatchObject({ mayHaveExecuted: false });
  await closed.close();
});

test("connect reports a rejected login or certificate, even if another node is down", async () => {
  const { port, login } = await start();
  const [down = 0] = await freePorts(1);
  const both = `${host}:${down},${host}:${port}`;
  await expect(connect(both, { ...login, password: "wrong" })).rejects.toMatchObject({
    name: "RpcError",
    message: expect.stringMatching(/auth/iu),
    mayHaveExecuted: false,
  });
  await expect(connect(both, { ...login, tls: {} })).rejects.toMatchObject({ code: "DT_RPC_TLS" });
});

test("connect rejects bad endpoints and options", async () => {
  const [port = 0] = await freePorts(1);
  const down = `${host}:${port}`;
  await expect(connect(down, { timeoutMs: 50 })).rejects.toMatchObject({
    code: "DT_RPC_CONNECT_TIMEOUT",
    cause: { code: "DT_RPC_CONNECT" },
  });
  for (const endpoints of ["", host, `${host}:99999`, [], undefined as never]) {
    await expect(connect(endpoints)).rejects.toMatchObject({ code: "DT_RAFT_OPTIONS" });
  }
  for (const options of [
    { user: "anna" },
    { user: "anna", password: "secret", token: "token" },
    { tls: true },
    { session: "yes" },
    { session: true, joinPuts: true },
    { groupId: 2 },
  ]) {
    await expect(connect(down, options as never)).rejects.toMatchObject({ code: "DT_KV_OPTIONS" });
  }
});
