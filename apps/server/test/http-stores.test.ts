import { Etcd3 } from "etcd3";
import { expect, onTestFinished, test } from "vitest";
import { findStore } from "../src/stores/store.ts";
import { ask } from "./monitored-nodes.ts";
import { OpenApiPage } from "./openapi-page.ts";
import { startSecured } from "./secured-node.ts";

const loginOf = (user: string) => ({ Authorization: `Basic ${btoa(`${user}:${user}`)}` });

test("the HTTP API serves the etcd store under that store's permissions", async () => {
  const node = await startSecured("etcd", false, onTestFinished);
  const page = await OpenApiPage.read();
  const call = async (user: string, line: string, body = "") => {
    const [method = "", path = ""] = line.split(" ");
    const response = await ask(node.httpPort, path, { method, headers: loginOf(user), body });
    page.check(method, path, response);
    return JSON.parse(response.body);
  };
  expect(await call("root", "GET /v1/list/?store=etcd")).toMatchObject({
    code: "DT_HTTP_STORE_ABSENT",
  });
  const etcd = new Etcd3({
    hosts: `http://127.0.0.1:${node.port}`,
    auth: { username: "root", password: "root" },
  });
  onTestFinished(() => etcd.close());
  for (const key of ["/app/é", Buffer.from("/app/\xFF", "latin1"), "/app/\uF7FF", "/apple"]) {
    await etcd.put(key).value("1");
  }
  const store = await findStore(node.connect("alice"), "etcd");
  expect((await call("alice", "GET /v1/stores")).stores).toEqual([
    { name: "config", groupId: 1, isFlat: false },
    store,
  ]);
  await node.acl.grant("dev", "write", "app", store?.groupId);
  await node.acl.grant("dev", "write", "/");
  await node.acl.assign("scram:alice", ["dev"]);

  // Each listed key leads back to its own entry, even if it is not UTF-8.
  const { entries } = await call("alice", "GET /v1/list//app/?store=etcd");
  expect(entries).toMatchObject([{ key: "/app/é" }, {}, { key: "/app/\uF7FF" }]);
  for (const entry of entries) {
    expect(await call("alice", `GET /v1/kv/${encodeURIComponent(entry.key)}?store=etcd`)).toEqual(
      entry,
    );
  }
  await call("alice", "PUT /v1/kv//app/%C3%A9?store=etcd&ifRevision=2", "2");
  expect(await etcd.get("/app/é").string()).toBe("2");

  for (const line of [
    "GET /v1/kv//apple?",
    "GET /v1/list//app?",
    "GET /v1/watch//app?recursive&",
    "GET /v1/history?",
    "PUT /v1/history?bytes=0&",
  ]) {
    expect([line, (await call("alice", `${line}store=etcd`)).code]).toEqual([line, "DT_KV_DENIED"]);
  }
  await call("root", "PUT /v1/history?store=etcd&revisions=77");
  expect(await call("root", "GET /v1/history?store=etcd")).toMatchObject({ revisions: 77 });
  expect(await call("alice", "GET /v1/history")).toMatchObject({ revisions: 10_000 });
  expect(await call("root", "POST /v1/txn?store=etcd", "{}")).toMatchObject({
    code: "DT_HTTP_REQUEST",
  });

  const url = `http://127.0.0.1:${node.httpPort}/v1/watch//app/?store=etcd&recursive&initial`;
  const { body } = await fetch(url, { headers: loginOf("alice") });
  let events = "";
  for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    events += text;
    if (text.includes("/app/é")) {
      await node.acl.revoke("dev", "app", store?.groupId);
    }
  }
  expect(events).toContain("lacks the read permission on");
});
