import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { KvClient } from "@dt/kv";
import { TopicAdmin } from "@dt/mq/broker";
import { MqClient } from "@dt/mq";
import { TIMEOUT_MS } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { ask } from "./monitored-nodes.ts";
import { startSecured } from "./secured-node.ts";

const lacks = (permission: string, key: string): string =>
  `permission denied: scram:bob lacks the ${permission} permission on the key "${key}"`;

test("a denial on the native port names the user, the permission and the key or topic", async () => {
  const node = await startSecured("kafka", false, onTestFinished);
  const raft = node.connect("bob");
  const tree = new KvClient(raft, { groupId: 1 });
  await node.acl.grant("dev", "write", "own");
  await node.acl.assign("scram:bob", ["dev"]);
  for (const [call, message] of [
    [() => tree.get("a"), lacks("read", "a")],
    [() => tree.put("a", "1"), lacks("write", "a")],
    [() => tree.batchGet(["own/a", "b"]), lacks("read", "b")],
    [() => tree.watch("a"), lacks("read", "a")],
  ] as const) {
    await expect(call()).rejects.toMatchObject({ message: `DT_KV_DENIED: ${message}` });
  }

  const admin = new TopicAdmin(node.connect("root"), { timeoutMs: TIMEOUT_MS });
  await admin.create({ name: "orders", options: { cleanup: "compact" } });
  await expect(new MqClient(raft).describe("orders")).rejects.toThrow(
    'scram:bob is not permitted to read the topic "orders" without the read permission',
  );
  await expect(new TopicAdmin(raft).compact("orders")).rejects.toThrow(
    'scram:bob is not permitted to compact the topic "orders" without the admin permission',
  );
  await node.acl.grant("dev", "admin", "orders", "topics");
  await new TopicAdmin(raft).compact("orders");
  await expect(new TopicAdmin(raft).list()).rejects.toMatchObject({
    remoteCode: "DT_RPC_DENIED",
    message: expect.stringContaining("scram:bob is not permitted to read the cluster metadata"),
  });
  const topics = new TopicAdmin(raft);
  for (const [action, call] of [
    ["create", () => topics.create({ name: "orders" })],
    ["alter", () => topics.alter("orders", { partitions: 2 })],
    ["delete", () => topics.delete("orders")],
  ] as const) {
    await expect(call()).rejects.toMatchObject({
      remoteCode: "DT_RPC_DENIED",
      message: expect.stringContaining(`cannot ${action} the topic "orders": scram:bob is not`),
    });
  }
});

test("a denial on the HTTP and etcd ports names them too, and etcd's own text is unchanged", async () => {
  const node = await startSecured("etcd", false, onTestFinished);
  const headers = { Authorization: `Basic ${Buffer.from("bob:bob").toString("base64")}` };
  expect(JSON.parse((await ask(node.httpPort, "/v1/kv/a", { headers })).body)).toMatchObject({
    code: "DT_KV_DENIED",
    message: lacks("read", "a"),
  });

  const post = async (path: string, body: object, token: string = "") => {
    const asking = {
      method: "POST",
      headers: { Authorization: token },
      body: JSON.stringify(body),
    };
    return JSON.parse((await ask(node.port, `/v3/${path}`, asking)).body);
  };
  const { token } = await post("auth/authenticate", { name: "bob", password: "bob" });
  expect(await post("kv/put", { key: "YQ==" }, token)).toMatchObject({
    message: "etcdserver: permission denied",
    reason: lacks("write", "a"),
  });

  const session = connectHttp2(`http://127.0.0.1:${node.port}`);
  onTestFinished(() => session.destroy());
  const range = session.request({
    ":method": "POST",
    ":path": "/etcdserverpb.KV/Range",
    "content-type": "application/grpc",
    token,
  });
  // One frame with the key "a".
  range.end(Buffer.from("00000000030a0161", "hex"));
  expect((await once(range, "response"))[0]).toMatchObject({
    "grpc-message": "etcdserver: permission denied",
    "dt-reason": lacks("read", "a"),
  });
});
