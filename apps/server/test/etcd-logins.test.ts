import { execFile } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:http2";
import { promisify } from "node:util";
import { ClusterAcl } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import { parseScramSecret, makeScramSecret } from "@dt/rpc";
import { needsPrograms, until } from "@dt/test-kit";
import { Etcd3, Range } from "etcd3";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { LoginTokens } from "../src/endpoints/login-tokens.ts";
import { ask, type AtEnd } from "./monitored-nodes.ts";
import { startSecured, type SecuredNode } from "./secured-node.ts";

const run = promisify(execFile);
const ends: (() => void | Promise<void>)[] = [];
const atEnd: AtEnd = (end) => void ends.unshift(end);

let node: SecuredNode;
let groupId = 0;

beforeAll(async () => {
  node = await startSecured("etcd", true, atEnd);
  await clientOf("root").put("/app/color").value("blue");
  const directory = new KvClient(node.connect("root"), { groupId: 1, tree: "directory" });
  const placement = await directory.get("etcd/store");
  groupId = placement?.kind === "value" ? JSON.parse(placement.value.toString()).group : 0;
  await node.acl.grant("dev", "write", "app", groupId);
  await node.acl.grant("dev", "read", "public", groupId);
  await node.acl.assign("scram:alice", ["dev"]);
});

afterAll(async () => {
  for (const end of ends) {
    await end();
  }
});

function clientOf(username: string, password: string = username): Etcd3 {
  const client = new Etcd3({
    hosts: `https://${node.host}:${node.port}`,
    auth: { username, password },
    credentials: { rootCertificate: Buffer.from(node.ca) },
  });
  atEnd(() => client.close());
  return client;
}

test("a user sees only the leases of readable keys", async () => {
  const [root, alice] = [clientOf("root"), clientOf("alice")];
  const leaseFor = async (key: string): Promise<string> => {
    const { ID } = await root.leaseClient.leaseGrant({ TTL: 60 });
    await root.put(key).value("").lease(ID);
    return ID;
  };
  const [foreign, own] = [await leaseFor("/hidden"), await leaseFor("/public/leased")];
  expect((await alice.leaseClient.leaseLeases()).leases).toEqual([{ ID: own }]);
  expect((await root.leaseClient.leaseLeases()).leases).toHaveLength(2);
  expect(await alice.leaseClient.leaseTimeToLive({ ID: own })).toMatchObject({ grantedTTL: "60" });
  await expect(alice.leaseClient.leaseTimeToLive({ ID: foreign })).rejects.toThrow(
    "permission denied",
  );
  await Promise.all([foreign, own].map((ID) => root.leaseClient.leaseRevoke({ ID })));
});

test("the npm package etcd3 logs in and is limited to its user's permissions", async () => {
  const alice = clientOf("alice");
  await alice.put("/app/size").value("9");
  expect(await alice.getAll().prefix("/app/").strings()).toEqual({
    "/app/color": "blue",
    "/app/size": "9",
  });
  expect(await alice.get("/public/x")).toBeNull();
  const denied: readonly (() => Promise<unknown>)[] = [
    () => alice.put("/public/x").value("1").exec(),
    () => alice.get("/secret").exec(),
    () => alice.getAll().prefix("/app").strings(),
    () => alice.getAll().strings(),
    () => alice.delete().all().exec(),
    () => alice.if("/secret", "Version", "==", 0).then(alice.get("/app/size")).commit(),
    () => alice.if("/app/x", "Version", "==", 9).else(alice.put("/x").value("1")).commit(),
  ];
  for (const call of denied) {
    await expect(call()).rejects.toThrow("permission denied");
  }
  await expect(clientOf("alice", "bob").get("/app/x")).rejects.toThrow("authentication failed");
  await expect(clientOf("nobody").get("/app/x")).rejects.toThrow("authentication failed");
});

test("revoking a lease requires write permission on all of its keys", async () => {
  const root = clientOf("root");
  const lease = root.lease(60);
  atEnd(() => lease.release());
  await lease.put("/secret").value("1");
  const id = await lease.grant();
  const token = await logIn("alice");
  const [status, response] = await post("lease/revoke", { ID: id }, token);
  expect([status, response]).toMatchObject([403, { error: "etcdserver: permission denied" }]);
  expect(await root.get("/secret").string()).toBe("1");
});

test("a watch ends when its permission is revoked", async () => {
  await node.acl.assign("scram:bob", ["dev"]);
  const bob = clientOf("bob");
  const watcher = await bob.watch().prefix("/app/").create();
  const seen: string[] = [];
  watcher.on("put", ({ value }) => seen.push(value.toString()));
  await bob.put("/app/watched").value("1");
  await until("the change", () => (seen.length === 1 ? true : null));
  const ended = new Promise<Error>((resolve) => {
    watcher.on("error", resolve);
  });
  await node.acl.assign("scram:bob", [], ["dev"]);
  await ended;
  await clientOf("alice").put("/app/watched").value("2");
  await expect(bob.get("/app/watched")).rejects.toThrow("permission denied");
  expect(seen).toEqual(["1"]);
});

async function post(path: string, body: object, token = ""): Promise<[number, object]> {
  const { status, body: text } = await ask(node.port, `/v3/${path}`, {
    method: "POST",
    headers: token === "" ? {} : { Authorization: token },
    body: JSON.stringify(body),
    ca: node.ca,
  });
  return [status, JSON.parse(text) as object];
}

async function logIn(name: string): Promise<string> {
  const [, response] = await post("auth/authenticate", { name, password: name });
  return (response as { token: string }).token;
}

test("an administrator manages permissions through the etcd API", async () => {
  const root = clientOf("root");
  const role = await root.role("ops").create();
  const permission = { permission: "Readwrite", range: Range.prefix("/ops/") } as const;
  await role.grant(permission);
  await root.user("bob").addRole("ops");
  const bob = clientOf("bob");
  await bob.put("/ops/a").value("1");
  expect(await role.permissions()).toEqual([permission]);
  expect((await root.getUsers()).map(({ name }) => name)).toContain("bob");
  await role.revoke(permission);
  await expect(bob.get("/ops/a").exec()).rejects.toThrow("permission denied");
  await expect(role.revoke(permission)).rejects.toThrow("permission is not granted to the role");
  await expect(root.user("alice").removeRole("ops")).rejects.toThrow(
    "role is not granted to the user",
  );
  await expect(root.user("carol").addRole("ops")).rejects.toThrow("user name not found");
  await expect(root.user("carol").roles()).rejects.toThrow("user name not found");
  await expect(bob.role("mine").create()).rejects.toThrow("permission denied");
  await expect(root.role("ops").create()).rejects.toThrow("role name already exists");
  await expect(root.role("none").grant(permission)).rejects.toThrow("role name not found");
  await expect(role.grant({ permission: "Read", key: "/one" })).rejects.toThrow("slash");
  await role.grant(permission);
  await role.delete();
  await expect(role.delete()).rejects.toThrow("role name not found");
  // A new role with the same name does not inherit the users of the old one.
  await (await root.role("ops").create()).grant(permission);
  await expect(bob.get("/ops/a").exec()).rejects.toThrow("permission denied");
  await expect(root.user("carol").create("secret")).rejects.toThrow(
    "users are defined in the nodes' configuration files",
  );
});

test.each([
  ["traefik", "/traefik"],
  ["/apisix", "apisix"],
  ["seaweedfs.", "seaweedfs"],
])("a permission on the byte prefix %s does not cover %s", async (prefix, other) => {
  const [root, bob] = [clientOf("root"), clientOf("bob")];
  const native = new KvClient(node.connect("bob"), { groupId, flat: true });
  const role = await root.role("bytes").create();
  onTestFinished(async () => void (await role.delete()));
  await root.user("bob").addRole("bytes");
  const range = Range.prefix(prefix);
  const key = `${prefix}2/a`;
  await role.grant({ permission: "Readwrite", range });
  await bob.put(key).value("1");
  await native.put(key, "2");
  await expect(native.put(other, "1")).rejects.toMatchObject({ code: "DT_KV_DENIED" });

  const permission = { permission: "Read", range } as const;
  await role.grant(permission);
  expect(await role.permissions()).toEqual([permission]);
  expect(await bob.getAll().prefix(prefix).strings()).toEqual({ [key]: "2" });
  expect(await node.acl.canI({ right: "read", key, of: groupId, user: "scram:bob" })).toMatchObject(
    { isAllowed: true },
  );
  for (const call of [
    bob.put(key).value("3"),
    bob.get(other),
    bob.getAll().prefix(prefix.slice(0, -1)),
    bob.getAll().inRange({ start: prefix, end: "z" }),
  ]) {
    await expect(call.exec()).rejects.toThrow("permission denied");
  }
  await expect(new KvClient(node.connect("bob"), { groupId: 1 }).get(key)).rejects.toMatchObject({
    code: "DT_KV_DENIED",
  });
  await expect(
    new ClusterAcl(node.connect("bob")).setBytePrefix("bytes", "write", prefix, groupId),
  ).rejects.toMatchObject({ code: "DT_SERVER_RIGHTS_DENIED" });

  await root.put(other).value("secret");
  const asBob = { ca: node.ca, headers: { Authorization: `Basic ${btoa("bob:bob")}` } };
  const overHttp = (each: string) => ask(node.httpPort, `/v1/kv/${each}?store=etcd`, asBob);
  expect([(await overHttp(key)).status, (await overHttp(other)).status]).toEqual([200, 403]);
  // A client for trees ignores a leading slash.
  const asTree = new KvClient(node.connect("bob"), { groupId });
  expect(await asTree.get(other).catch(() => null)).toBeNull();

  // The directory of the same name is a separate grant.
  await role.grant({ permission: "Read", range: Range.prefix(`${prefix}/`) });
  expect(await role.permissions()).toHaveLength(2);
  await role.revoke(permission);
  await expect(role.revoke(permission)).rejects.toThrow("not granted");
  await expect(bob.get(key).exec()).rejects.toThrow("permission denied");
  expect(await bob.get(`${prefix}/a`)).toBeNull();
});

test("the gateway accepts tokens", async () => {
  const key = Buffer.from("/app/color").toString("base64");
  const token = await logIn("alice");
  expect(await post("kv/range", { key }, token)).toMatchObject([200, { count: "1" }]);
  expect(await post("kv/range", { key })).toMatchObject([
    400,
    { error: "etcdserver: user name is empty" },
  ]);
  expect(await post("kv/range", { key }, `${token}x`)).toMatchObject([
    401,
    { error: "etcdserver: invalid auth token" },
  ]);
  expect(await post("auth/authenticate", { name: "alice", password: "x" })).toMatchObject([
    400,
    { error: "etcdserver: authentication failed, invalid user ID or password" },
  ]);
});

test("a token is valid on every node until the password changes", async () => {
  const before = parseScramSecret(await makeScramSecret("one", { iterations: 4096 }));
  const after = parseScramSecret(await makeScramSecret("two", { iterations: 4096 }));
  const raft = node.connect("root");
  const [first, second, changed] = [before, before, after].map(
    (secret) =>
      new LoginTokens(
        () => raft,
        (user) => (user === "carol" ? secret : null),
      ),
  );
  const token = (await first?.make("carol")) ?? "";
  expect(await second?.find(token)).toEqual({ kind: "scram", name: "carol" });
  expect(await changed?.find(token)).toBeNull();
  expect(await first?.make("dave")).toBeNull();
  const [name, endMs, signature] = token.split(".");
  for (const wrong of ["", "carol", `${name}.${Number(endMs) + 1}.${signature}`, `${name}.1.x`]) {
    expect(await first?.find(wrong)).toBeNull();
  }
});

test("etcdctl logs in", needsPrograms("etcdctl"), async () => {
  const etcdctl = async (args: readonly string[]): Promise<string> => {
    const address = `https://${node.host}:${node.port}`;
    const patient = ["--dial-timeout", "60s", "--command-timeout", "60s"];
    const secure = ["--endpoints", address, "--cacert", node.caFile, ...patient];
    const running = run("etcdctl", [...secure, ...args], {
      env: { ...process.env, ETCDCTL_API: "3" },
    });
    return running.then(
      ({ stdout }) => stdout,
      ({ stderr }: { stderr: string }) => stderr,
    );
  };
  const alice = ["--user", "alice:alice"];
  expect(await etcdctl([...alice, "put", "/app/ctl", "1"])).toBe("OK\n");
  expect(await etcdctl([...alice, "get", "/app/ctl"])).toBe("/app/ctl\n1\n");
  expect(await etcdctl([...alice, "get", "/secret"])).toContain("permission denied");
  expect(await etcdctl([...alice, "lock", "/app/lock", "echo", "held"])).toBe("held\n");
  expect(await etcdctl(["--user", "alice:x", "get", "/app/ctl"])).toContain(
    "authentication failed, invalid user ID or password",
  );
  expect(await etcdctl(["get", "/app/ctl"])).toContain("user name is empty");
});

test("the gateway serves HTTP/2 under every name in the certificate", async () => {
  const session = connect(`https://${node.host}:${node.port}`, { ca: node.ca });
  onTestFinished(() => session.destroy());
  const authorization = await logIn("alice");
  const firstChunk = async (name: string, path: string, body?: object): Promise<string> => {
    const method = body === undefined ? "GET" : "POST";
    const stream = session.request({
      ":authority": name,
      ":path": path,
      ":method": method,
      authorization,
    });
    stream.end(JSON.stringify(body));
    return String(await once(stream, "data"));
  };
  const key = btoa("/app/color");
  expect(await firstChunk("node.test", "/health")).toBe('{"health":"true"}');
  expect(await firstChunk("node.test", "/v3/kv/range", { key })).toContain(btoa("blue"));
  expect(await firstChunk("node.test", "/v3/kv/range", {})).toContain("key is not provided");
  expect(await firstChunk("node.test", "/v3/watch", { create_request: { key } })).toContain(
    '"created":true',
  );
  expect(await firstChunk("other.test", "/v3/kv/range", { key })).toContain("is not allowed");
});

// This test is last, because it advances the node's clock.
test("use renews a token, and its expiry does not end a stream", async () => {
  const [used, unused] = [await logIn("alice"), await logIn("root")];
  const { leaseClient } = clientOf("bob");
  const { ID } = await leaseClient.leaseGrant({ TTL: 86_400 });
  const stream = await leaseClient.leaseKeepAlive();
  const renew = (): Promise<unknown> =>
    new Promise((resolve, reject) => {
      stream.on("data", resolve).on("error", reject).write({ ID });
    });
  await renew();
  onTestFinished(() => void vi.useRealTimers());
  const key = btoa("/app/color");
  for (let step = 0; step < 3; step++) {
    vi.setSystemTime(Date.now() + 40 * 60_000);
    expect(await post("kv/range", { key }, used)).toMatchObject([200, {}]);
  }
  expect(await post("kv/range", { key }, unused)).toMatchObject([401, {}]);
  expect(await renew()).toMatchObject({ TTL: "86400" });
});
