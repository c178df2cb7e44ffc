import { ClusterAdmin, CONFIG_GROUP_ID, startNode } from "@dt/cluster";
import { readAudit, recordReveal } from "@dt/cluster/internal";
import { KvClient, Releases } from "@dt/kv";
import { recordPolls } from "@dt/kv/internal";
import { MqConnection } from "@dt/mq/internal";
import { TopicAdmin } from "@dt/mq/broker";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { scramCredentials } from "@dt/rpc";
import { QUICK, TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { Kafka, logLevel } from "kafkajs";
import { expect, onTestFinished, test } from "vitest";
import { ask, startNodes } from "./monitored-nodes.ts";
import { startSecured } from "./secured-node.ts";

const treeOf = (raft: RaftClient) =>
  new KvClient(raft, { groupId: CONFIG_GROUP_ID, session: true });

/** The records, oldest first, once all have their outcome. */
function linesOf(raft: RaftClient, filter: object = {}): Promise<string[]> {
  return until(async () => {
    const records = (await readAudit(raft, { limit: 1000, ...filter })).toReversed();
    const lines = records.map(({ user, action, target, outcome, detail }) =>
      `${user} ${action} ${target} ${outcome} ${detail}`.trim(),
    );
    return records.every(({ outcome }) => outcome !== "unknown") && lines;
  });
}

async function publish(releases: Releases, value: string) {
  await releases.edit([{ op: "put", key: "password", value }], "mallory");
  await releases.publish(await releases.state(), { author: "mallory", comment: value });
}

test("releases are recorded under the login, without values, and outlive their namespace", async () => {
  const node = await startSecured("kafka", false, onTestFinished);
  await node.acl.grant("shop", "write", "config/shop");
  await node.acl.assign("scram:alice", ["shop"]);
  const [root, alice] = [node.connect("root"), treeOf(node.connect("alice"))];
  const releases = new Releases(alice, "shop/web");
  const outdated = await releases.state();
  await publish(releases, "hunter2");
  await publish(releases, "hunter3");
  await releases.assign(await releases.state(), { release: 1, rules: [] }, { author: "mallory" });
  await expect(releases.publish(outdated, { author: "mallory" })).rejects.toThrow("CONFLICT");
  await releases.setPolicy(await releases.state(), { secrets: ["password"] });
  await expect(alice.put("config/bank/current", "{}")).rejects.toThrow("DENIED");
  await releases.delete(await releases.state());
  // Writes that bypass the library are recorded too.
  await alice.put("/config/shop/a/releases/0000000001", "hunter4");
  await alice.batchPut([{ key: "config/shop/b/current", value: "hunter5" }]);
  await alice.cas("config/shop/c/current", { revision: 0 }, "hunter6");
  await alice.txn({ success: [{ op: "delete", prefix: "config/shop/a" }] });
  await treeOf(root).put("configuration", "other keys are not recorded");
  await treeOf(root).delete("config", { recursive: true });
  expect(await linesOf(root)).toEqual([
    expect.stringMatching(/^scram:root permissions roles\/shop ok .*config\/shop/u),
    expect.stringMatching(/^scram:root permissions users\/scram.*alice ok .*shop/u),
    "scram:alice publish shop/web ok release 1",
    "scram:alice publish shop/web ok release 2",
    "scram:alice rollback shop/web ok release 1",
    "scram:alice publish shop/web rejected release 1",
    "scram:alice policy shop/web ok no schema; secret keys: password",
    "scram:alice delete shop/web ok",
    "scram:alice edit-release shop/a ok",
    "scram:alice promote shop/b ok",
    "scram:alice promote shop/c ok",
    "scram:alice delete shop/a ok keys with this prefix",
    "scram:root delete  ok with nested namespaces",
  ]);
  expect(
    await linesOf(root, { user: "alice", action: "publish", target: "shop/", limit: 1 }),
  ).toHaveLength(1);
  expect(await linesOf(root, { sinceMs: Date.now() + 60_000 })).toEqual([]);
  await expect(readAudit(node.connect("alice"), { limit: 1 })).rejects.toThrow("DT_RPC_DENIED");
});

test("the HTTP and Kafka ports record their own client, and only a node may name another user", async () => {
  const node = await startSecured("kafka", false, onTestFinished);
  await node.acl.grant("shop", "write", "config/shop");
  await node.acl.grant("shop", "create", "orders", "topics");
  await node.acl.assign("scram:alice", ["shop"]);
  const root = node.connect("root");
  const headers = { Authorization: `Basic ${btoa("alice:alice")}` };
  await ask(node.httpPort, "/v1/kv/config/shop/current", { method: "PUT", headers, body: "{}" });
  const sasl = { mechanism: "scram-sha-256", username: "alice", password: "alice" } as const;
  const admin = new Kafka({
    brokers: [`${node.host}:${node.port}`],
    sasl,
    logLevel: logLevel.NOTHING,
  }).admin();
  onTestFinished(() => admin.disconnect());
  await admin.createTopics({ topics: [{ topic: "orders" }] });
  const trim = { topic: "orders", partitions: [{ partition: 0, offset: "0" }] };
  await expect
    .poll(() => admin.deleteTopicRecords(trim).catch((error: object) => JSON.stringify(error)))
    .toBeUndefined();
  await expect.poll(() => linesOf(root, { action: "trim" })).toHaveLength(1);
  await new TopicAdmin(root).delete("orders");
  const rpc = {
    auth: scramCredentials("alice", "alice"),
    identity: { capabilities: ["for:here scram:bob"] },
  };
  await using forged = new RaftClient({ endpoints: root.endpoints(), rpc });
  await treeOf(forged).delete("config/shop/current");
  const lines = (await linesOf(root)).filter((line) => !/permissions|groups/u.test(line));
  expect(lines).toContainEqual(expect.stringMatching(/topic orders ok .*"partitions":1/u));
  expect(lines.map((line) => line.replace(/ \{.*/u, ""))).toEqual([
    "scram:alice promote shop ok",
    "scram:alice topic orders ok",
    "scram:alice trim orders ok partition 0 before offset 0",
    "scram:root delete-topic orders ok",
    "scram:alice delete shop ok",
  ]);
});

test("the etcd port records the login that changes permissions", async () => {
  const node = await startSecured("etcd", false, onTestFinished);
  const post = (path: string, body: object, headers = {}) =>
    fetch(`http://${node.host}:${node.port}/v3/auth/${path}`, {
      method: "POST",
      headers,
      body: JSON.stringify(body),
    });
  const token = await until(async () => {
    const response = await post("authenticate", { name: "root", password: "root" });
    return ((await response.json()) as { token?: string }).token ?? null;
  });
  await post("role/add", { name: "dev" }, { Authorization: token });
  expect(await linesOf(node.connect("root"), { target: "roles/dev" })).toEqual([
    expect.stringMatching(/^scram:root permissions/u),
  ]);
});

test("a rollback by a failed wave is recorded as automatic", async () => {
  const [node] = await startNodes(1);
  await using raft = new RaftClient({ endpoints: `127.0.0.1:${node!.port}` });
  const releases = new Releases(treeOf(raft), "web");
  await publish(releases, "1");
  const instance = { id: "a", addresses: [], labels: {} };
  const report = {
    key: "config/web/instances/a",
    instance,
    release: 2,
    problem: "no",
    isUnconfirmed: false,
  };
  await until(() =>
    recordPolls(treeOf(raft), [report]).then(
      () => true,
      () => false,
    ),
  );
  await releases.replace(await releases.state(), new Map(), { author: "ci", rolling: {} });
  const expected = [
    "anonymous: rollback web ok release 1; automatic, because release 2 failed in wave 3",
  ];
  await expect.poll(() => linesOf(raft, { action: "rollback" })).toEqual(expected);
  // A second driver attempts the same step.
  const key = "config/web/current";
  const value = JSON.stringify((await releases.state()).current);
  await treeOf(raft).txn({
    compare: [{ key, modRevision: 1 }],
    success: [{ op: "put", key, value }],
  });
  expect(await linesOf(raft, { action: "rollback" })).toEqual(expected);
});

test("a change of the members is recorded, and the records survive the leader", async () => {
  const nodes = await startNodes(3);
  await using raft = new RaftClient({
    endpoints: nodes.map(({ port }) => `127.0.0.1:${port}`).join(),
    timeoutMs: TIMEOUT_MS,
  });
  await publish(new Releases(treeOf(raft), "web"), "1");
  const { leaderId } = await new RaftAdmin(raft, CONFIG_GROUP_ID).status();
  await linesOf(raft);
  await nodes[leaderId - 1]!.server.close();
  await new ClusterAdmin(raft, { timeoutMs: TIMEOUT_MS }).replaceNode(leaderId, null);
  const voters = [1, 2, 3].filter((id) => id !== leaderId).join();
  const lines = await linesOf(raft);
  expect(lines).toContain("anonymous: publish web ok release 1");
  expect(lines).toContain(`anonymous: members  ok voters ${voters}`);
});

test("each action has one record that names its object, however many nodes and partitions it reaches", async () => {
  const nodes = await startNodes(3);
  await using raft = new RaftClient({
    endpoints: nodes.map(({ port }) => `127.0.0.1:${port}`).join(),
    timeoutMs: TIMEOUT_MS,
  });
  const topics = new TopicAdmin(raft, { timeoutMs: TIMEOUT_MS });
  const {
    groups: [groupId = 0],
  } = await topics.create({ name: "mail", partitions: 6 });
  const queue = new MqConnection(raft).topic("mail").queue("send");
  const expected = ["topic mail"];
  const expectRecord = async (line: string): Promise<void> => {
    expected.push(line);
    // The first topic also creates the coordinators of consumer groups.
    const lines = async (): Promise<string[]> =>
      (await linesOf(raft))
        .filter((each) => !each.includes('"consumers"'))
        .map((each) => each.replaceAll(/anonymous: | ok| \{"partitions.*/gu, ""));
    await expect.poll(lines).toEqual(expected);
  };
  for (let click = 0; click < 12; click++) {
    await queue.pause();
    await expectRecord('queue mail send {"isPaused":true}');
  }
  for (const id of ["a", "b"]) {
    await queue.send(id, { id });
    await queue.cancel(id);
    await expectRecord(`delete-jobs mail canceled the job "${id}" of send`);
  }
  const { leaderId } = await new RaftAdmin(raft, groupId).status();
  const next = (leaderId % 3) + 1;
  await new ClusterAdmin(raft, { timeoutMs: TIMEOUT_MS }).transfer(groupId, next);
  await expectRecord(`transfer group ${groupId} from node ${leaderId} to node ${next}`);
  await topics.delete("mail");
  await expectRecord("delete-topic mail");
});

test("a reader cannot push other records out of the trail", async () => {
  const [node] = await startNodes(1);
  await using raft = new RaftClient({ endpoints: `127.0.0.1:${node!.port}` });
  // The count of each user starts again when the node becomes the leader.
  await linesOf(raft);
  await Promise.all(
    Array.from({ length: 300 }, (_, at) => recordReveal(raft, `web-${at >> 1}`, TIMEOUT_MS)),
  );
  const lines = await linesOf(raft);
  expect([lines.length, new Set(lines).size]).toEqual([100, 50]);
});

test("old records are deleted", async () => {
  const [port = 0] = await freePorts(1);
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  await using node = await startNode({
    clusterId: "audit",
    nodeId: 1,
    members,
    dataDir: scratchDirectory(),
    group: QUICK,
    auditRetentionMs: 200,
  });
  await publish(new Releases(node.client.tree, "web"), "1");
  const metadata = new KvClient(node.client.raft, { groupId: CONFIG_GROUP_ID, tree: "directory" });
  expect(await metadata.get("audit")).toMatchObject({ kind: "directory" });
  await expect.poll(() => readAudit(node.client.raft, { limit: 1 })).toEqual([]);
});
