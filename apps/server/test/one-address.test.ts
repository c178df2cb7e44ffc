import dns from "node:dns";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type LookupFunction } from "node:net";
import { join } from "node:path";
import { ClusterAcl, ClusterAdmin, CONFIG_GROUP_ID } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import { MqClient } from "@dt/mq";
import { TopicAdmin } from "@dt/mq/broker";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { makeScramSecret, RpcClient, scramCredentials } from "@dt/rpc";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { startBalancer } from "./balancer.ts";
import { selfSignedCertificate } from "./certificate.ts";
import { startNodes } from "./monitored-nodes.ts";

/** The members know each other as localhost. A client outside cannot resolve that name, or gets no response. */
const OUTSIDE: Readonly<Record<string, LookupFunction>> = {
  fails: (host, _, done) => done(Object.assign(new Error(host), { code: "ENOTFOUND" }), ""),
  hangs: () => {},
};

async function start(hasTls: boolean) {
  const directory = scratchDirectory();
  const { cert, key } = await selfSignedCertificate();
  const secret = await makeScramSecret("secret", { iterations: 4096 });
  const files = {
    users: `root ${secret}\nbob ${secret}\n`,
    password: "secret",
    "node.crt": cert,
    "node.key": key,
  };
  Object.entries(files).forEach(([name, text]) => writeFileSync(join(directory, name), text));
  const ports = await freePorts(3);
  const nodes = await startNodes(
    3,
    3,
    {
      cluster: {
        id: "hidden",
        members: ports.map((port, at) => ({ id: at + 1, host: "localhost", port })),
      },
      endpointsOf: (id) => ({ listen: { host: "127.0.0.1", port: ports[id - 1] } }),
      auth: {
        usersFile: "users",
        self: { user: "root", passwordFile: "password" },
        members: ["scram:root"],
        admins: ["scram:root"],
      },
      ...(hasTls && { tls: { certFile: "node.crt", keyFile: "node.key", caFile: "node.crt" } }),
    },
    directory,
  );
  const login = (user: string) => ({
    auth: scramCredentials(user, "secret"),
    ...(hasTls && { tls: { ca: cert } }),
  });
  const connect = (user: string, port: number | undefined, lookup: LookupFunction) => {
    const client = new RaftClient({
      endpoints: `127.0.0.1:${port}`,
      timeoutMs: TIMEOUT_MS,
      rpc: { ...login(user), lookup },
    });
    onTestFinished(() => client.close());
    return client;
  };
  const inside = connect("root", ports[0], dns.lookup as LookupFunction);
  const lead = (nodeId: number) =>
    until(() =>
      new RaftAdmin(inside, CONFIG_GROUP_ID).transferLeadership(nodeId).then(Boolean, () => null),
    );
  return { nodes, ports, login, connect, inside, lead };
}

test.each([
  { hasTls: true, lookup: "fails" },
  { hasTls: false, lookup: "hangs" },
])(
  "a client that reaches only a follower works with its own permissions: %o",
  async ({ hasTls, lookup }) => {
    const { nodes, ports, connect, inside, lead } = await start(hasTls);
    const acl = new ClusterAcl(inside);
    await until(() => acl.turn(true).then(String, () => null));
    await acl.grant("app", "write", "app");
    await acl.grant("app", "write", "orders", "topics");
    await acl.assign("scram:bob", ["app"]);
    await new TopicAdmin(inside).create({ name: "orders", partitions: 3 });
    await lead(2);

    const raft = connect("bob", ports[0], OUTSIDE[lookup]!);
    const kv = new KvClient(raft, { groupId: CONFIG_GROUP_ID, session: true });
    const large = "x".repeat(1 << 20);
    await kv.put("app/large", large);
    expect(await kv.get("app/large")).toMatchObject({ value: { length: large.length } });
    await expect(kv.put("other", "")).rejects.toThrow("scram:bob");
    await using producer = new MqClient(raft).producer();
    const sent = await Promise.all(
      [0, 1, 2].map((partition) => producer.send("orders", { value: "apple", partition })),
    );
    expect(sent.map(({ offset }) => offset)).toEqual([0, 0, 0]);
    const { nodes: seen } = await new ClusterAdmin(
      connect("root", ports[0], OUTSIDE[lookup]!),
    ).status();
    expect(seen.map(({ reason }) => reason)).toEqual(["", "", ""]);

    const keys: string[] = [];
    await using watch = await kv.watch("app/after");
    watch.onChange(({ events }) => keys.push(...events.map(({ key }) => key)));
    await lead(3);
    await nodes[1]!.server.close();
    await kv.put("app/after", "");
    await expect.poll(() => keys).toEqual(["app/after"]);
  },
);

test("a client works behind a load balancer, and a client that reaches the leader uses no tunnel", async () => {
  const { ports, connect, inside, lead } = await start(true);
  let count = 0;
  const port = await startBalancer(() => ports[count++ % 3]!);
  const kv = new KvClient(connect("root", port, OUTSIDE["fails"]!), {
    groupId: CONFIG_GROUP_ID,
    session: true,
  });
  for (const nodeId of [1, 2, 3]) {
    await lead(nodeId);
    await kv.put("leader", String(nodeId));
    expect(await new KvClient(inside, { groupId: CONFIG_GROUP_ID }).get("leader")).toMatchObject({
      value: Buffer.from(String(nodeId)),
    });
    const channel = (await inside.connectTo({
      host: "localhost",
      port: ports[nodeId - 1]!,
    })) as RpcClient;
    expect(channel.connection?.peer.isTunneled).toBeUndefined();
  }
});

test("a graceful stop of the relaying follower fails no write", async () => {
  const { nodes, ports, connect, lead } = await start(true);
  await lead(2);
  let target = ports[0]!;
  const port = await startBalancer(() => target);
  const kv = new KvClient(connect("root", port, OUTSIDE["fails"]!), { groupId: CONFIG_GROUP_ID });
  let stored = 0;
  let goal = Infinity;
  // Without a session, a write whose connection is cut fails.
  const writers = Array.from({ length: 10 }, async (_, at) => {
    while (stored < goal) {
      await kv.put(`key-${at}`, "");
      stored++;
    }
  });
  const outcomes = Promise.allSettled(writers);
  await until(() => stored > 100);
  target = ports[2]!;
  await nodes[0]!.server.close();
  goal = stored + 100;
  expect((await outcomes).filter(({ status }) => status === "rejected")).toEqual([]);
});

test("a tunnel needs a login, and leads only to a member", async () => {
  const { ports, login, lead } = await start(false);
  await lead(2);
  let connections = 0;
  const other = createServer(() => connections++).listen(0, "127.0.0.1");
  onTestFinished(() => void other.close());
  await once(other, "listening");
  const ask = (target: string, credentials: object) =>
    new RpcClient({
      address: { host: "127.0.0.1", port: ports[0]! },
      identity: { capabilities: [`tunnel:${target}`] },
      ...credentials,
    });
  await using anonymous = ask(`localhost:${ports[1]}`, {});
  await expect(anonymous.connect()).rejects.toThrow("DT_RPC_UNAUTHENTICATED");
  await using bob = ask(`127.0.0.1:${(other.address() as AddressInfo).port}`, login("bob"));
  const ended = new Promise((resolve) => {
    bob.onDisconnect(resolve);
    bob.onAttemptFailed(resolve);
  });
  await Promise.allSettled([bob.connect(), ended]);
  expect(connections).toBe(0);
});
