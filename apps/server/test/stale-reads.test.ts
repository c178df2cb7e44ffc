import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterAcl } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { makeScramSecret, scramCredentials } from "@dt/rpc";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import pino from "pino";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { loadConfig } from "../src/config/load-config.ts";
import { startServer } from "../src/start-server.ts";
import { ask, startNodes } from "./monitored-nodes.ts";

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const KEY = base64("/app/color");
const ALL = { native: "blue", store: "green", http: "blue", etcd: "green" };

/** Three nodes with a key in the config tree and one in the etcd store, which Alice and Bob may read. */
async function startCluster() {
  const directory = scratchDirectory();
  const secret = await makeScramSecret("password", { iterations: 4096 });
  const users = ["root", "alice", "bob"].map((name) => `${name} ${secret}\n`);
  writeFileSync(join(directory, "users"), users.join(""));
  writeFileSync(join(directory, "password"), "password");
  const self = { user: "root", passwordFile: "password" };
  const auth = { usersFile: "users", self, members: ["scram:root"], admins: ["scram:root"] };
  const etcdPorts = await freePorts(3);
  const endpointsOf = (id: number): object => ({ etcd: { listen: { port: etcdPorts[id - 1] } } });
  const nodes = await startNodes(3, 3, { auth, http: { api: true }, endpointsOf }, directory);
  const { port, httpPort } = nodes[2]!;
  let { server } = nodes[2]!;

  const clientOf = (user: string, timeoutMs: number): RaftClient => {
    const rpc = { auth: scramCredentials(user, "password") };
    const client = new RaftClient({ endpoints: [{ host: "127.0.0.1", port }], rpc, timeoutMs });
    onTestFinished(() => client.close());
    return client;
  };
  const callEtcd = async (at: number, name: string, path: string, body: object) => {
    const post = (to: string, sent: object, token = "") =>
      ask(etcdPorts[at]!, `/v3/${to}`, {
        method: "POST",
        headers: { Authorization: token },
        body: JSON.stringify(sent),
      });
    const login = await post("auth/authenticate", { name, password: "password" });
    return login.status === 200 ? post(path, body, JSON.parse(login.body).token) : login;
  };
  const put = { key: KEY, value: base64("green") };
  await until(async () => (await callEtcd(0, "root", "kv/put", put)).status === 200);
  const root = clientOf("root", TIMEOUT_MS);
  const placement = await new KvClient(root, { groupId: 1, tree: "directory" }).get("etcd/store");
  const { group } = JSON.parse(placement?.kind === "value" ? String(placement.value) : "{}");
  // A leader that closes starts a new term at the third node, and its log would then store the commit index too.
  const admin = new RaftAdmin(root, 1);
  await until(() => admin.transferLeadership(3).catch(() => null));
  const acl = new ClusterAcl(root);
  await acl.grant("dev", "read", "app");
  await acl.grant("dev", "read", "app", group);
  await acl.assign("scram:alice", ["dev"]);
  await acl.assign("scram:bob", ["dev"]);
  await acl.turn(true);
  await new KvClient(root, { groupId: 1, session: true }).put("app/color", "blue");

  /** Reads with a new client from the third node. */
  const native = (user: string, groupId = 1, timeoutMs = TIMEOUT_MS): Promise<string> =>
    new KvClient(clientOf(user, timeoutMs), { groupId, flat: groupId !== 1 })
      .get(groupId === 1 ? "app/color" : "/app/color", { stale: true })
      .then(
        (node) => (node?.kind === "value" ? String(node.value) : "absent"),
        (error: { code: string }) => error.code,
      );
  const http = async (user: string): Promise<string> => {
    const headers = { Authorization: `Basic ${base64(`${user}:password`)}` };
    const { status, body } = await ask(httpPort, "/v1/kv/app/color?stale&raw", { headers });
    return status === 200 ? body : String(status);
  };
  const etcd = async (user: string): Promise<string> => {
    const { status, body } = await callEtcd(2, user, "kv/range", { key: KEY, serializable: true });
    return status === 200 ? atob(JSON.parse(body).kvs?.[0].value ?? "") : String(status);
  };
  return {
    acl,
    native,
    commitFile: join(directory, "data-3", "1", "heard-commit"),
    read: async (user: string, timeoutMs = TIMEOUT_MS): Promise<typeof ALL> => {
      const trees = [native(user, 1, timeoutMs), native(user, group, timeoutMs)];
      const [tree, store, overHttp, overEtcd] = await Promise.all([
        ...trees,
        http(user),
        etcd(user),
      ]);
      return { native: tree!, store: store!, http: overHttp!, etcd: overEtcd! };
    },
    loseQuorum: async (): Promise<void> => {
      await until(async () => (await native("root", group)) === "green");
      await Promise.all(nodes.slice(0, 2).map((node) => node.server.close()));
    },
    restart: async (meanwhile = (): void => {}): Promise<void> => {
      await server.close();
      meanwhile();
      const config = loadConfig({ file: join(directory, "node-3.yaml") });
      const started = await startServer(config, pino({ level: "silent" }), () => {});
      onTestFinished(() => started.close());
      server = started;
    },
  };
}

test("every port serves stale reads without a quorum, at an idle node and after its restart", async () => {
  const { acl, commitFile, native, read, loseQuorum, restart } = await startCluster();
  await until(async () => (await native("bob")) === "blue");
  const beforeRevocation = readFileSync(commitFile);
  await acl.assign("scram:bob", [], ["dev"]);
  await until(async () => (await native("bob")) === "DT_KV_DENIED");
  await loseQuorum();
  const denied = { native: "DT_KV_DENIED", store: "DT_KV_DENIED", http: "403", etcd: "403" };
  expect(await read("alice")).toEqual(ALL);

  await restart();
  expect(await Promise.all([read("alice"), read("bob")])).toEqual([ALL, denied]);

  // A crash can lose the latest record of the commit index. The revocation is then in the log, but not applied.
  await restart(() => writeFileSync(commitFile, beforeRevocation));
  expect(await read("bob", 4000)).toEqual({
    native: "DT_RAFT_NO_LEADER",
    store: "DT_RAFT_NO_LEADER",
    http: "503",
    etcd: "503",
  });
});
