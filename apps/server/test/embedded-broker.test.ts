import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterAcl, ClusterAdmin } from "@dt/cluster";
import { connect, type ConnectOptions } from "@dt/mq";
import { startBroker } from "@dt/mq/broker";
import { freePorts } from "@dt/raft/testing/internal";
import { certificateCredentials, Status, tokenDigest } from "@dt/rpc";
import { TIMEOUT_MS } from "@dt/test-kit";
import pino from "pino";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { stringify } from "yaml";
import { loadConfig } from "../src/config/load-config.ts";
import { startServer, type RunningServer } from "../src/start-server.ts";
import { selfSignedCertificate } from "./certificate.ts";
import { QUICK } from "./e2e/scratch.ts";
import { startNodes } from "./monitored-nodes.ts";
import { startSecured } from "./secured-node.ts";

const host = "127.0.0.1";
const SLOW = { timeoutMs: TIMEOUT_MS };

test("a server opens the directory of an embedded broker, and grows into a cluster", async () => {
  const directory = scratchDirectory();
  const dataDir = join(directory, "data-1");
  {
    await using broker = await startBroker({ dataDir });
    await using mq = await connect(broker.endpoints, SLOW);
    await mq.createTopic("orders");
    await mq.topic("orders").send("apple");
  }
  const nodes = (await freePorts(3)).map((port, at) => ({ nodeId: at + 1, host, port }));
  const servers: RunningServer[] = [];
  for (const { nodeId: id, port } of nodes) {
    const file = join(directory, `node-${id}.yaml`);
    const cluster = {
      id: "embedded",
      ...(id === 1 ? { members: [{ id, host, port }] } : { join: true }),
    };
    writeFileSync(
      file,
      stringify({ cluster, node: { id }, listen: { host, port }, dataDir: `data-${id}`, ...QUICK }),
    );
    const server = await startServer(loadConfig({ file }), pino({ level: "silent" }), () => {});
    onTestFinished(() => server.close());
    servers.push(server);
  }
  await using mq = await connect(nodes, SLOW);
  const admin = new ClusterAdmin(mq.raft, SLOW);
  for (const node of nodes) {
    await admin.addNode(node);
    await admin.widen();
  }
  expect(await mq.listTopics()).toMatchObject([{ name: "orders", replicas: 3 }]);

  await servers[0]?.close();
  await expect(startBroker({ dataDir })).rejects.toThrow("belongs to a cluster of 3 nodes");
  const orders = mq.topic("orders");
  expect(await orders.send("pear")).toMatchObject({ offset: 1 });
  await using billing = orders.group("billing");
  const first = billing[Symbol.asyncIterator]();
  expect((await first.next()).value).toMatchObject({ value: "apple" });
  await first.return();
});

test("connect logs in with a token or a client certificate", async () => {
  const directory = scratchDirectory();
  const token = "token-of-a-program-that-sends-orders";
  const { cert, key } = await selfSignedCertificate();
  const files = { tokens: `shop ${tokenDigest(token)}\n`, "node.crt": cert, "node.key": key };
  Object.entries(files).forEach(([name, text]) => writeFileSync(join(directory, name), text));
  const pem = { certFile: "node.crt", keyFile: "node.key", caFile: "node.crt" };
  const sections = {
    tls: { ...pem, clientCertificates: "optional" },
    auth: { tokensFile: "tokens", certificates: true, admins: ["mtls:localhost"] },
  };
  const [node] = await startNodes(1, 1, sections, directory);
  const login = (options: ConnectOptions) =>
    connect(`${host}:${node?.port}`, { tls: { ca: cert }, ...SLOW, ...options });

  await using admin = await login({ tls: { ca: cert, cert, key }, auth: certificateCredentials() });
  await using shop = await login({ token });
  await admin.createTopic("orders");
  const acl = new ClusterAcl(admin.raft);
  await acl.grant("shop", "write", "orders", "topics");
  await acl.assign("token:shop", ["shop"]);
  await expect(shop.createTopic("other")).rejects.toMatchObject({ status: Status.denied });
  expect(await shop.topic("orders").send("apple")).toEqual({ partition: 0, offset: 0 });
  for (const options of [{ token: "wrong" }, { auth: certificateCredentials() }, {}]) {
    await expect(login(options)).rejects.toThrow(/auth/iu);
  }
  await expect(login({ token, tls: undefined })).rejects.toThrow(/tls/iu);
  await expect(login({ token: 7 as never })).rejects.toThrow("token: 7 is not a string");
});

test("connect logs in over TLS, and only an administrator manages topics", async () => {
  const node = await startSecured("kafka", true, onTestFinished);
  const { port } = node.connect("root").endpoints()[0] ?? {};
  const login = (user: string, password = user) =>
    connect(`${host}:${port}`, { tls: { ca: node.ca }, user, password, ...SLOW });
  await expect(login("root", "wrong")).rejects.toMatchObject({
    name: "RpcError",
    message: expect.stringMatching(/auth/iu),
  });
  await using root = await login("root");
  await using alice = await login("alice");
  await root.createTopic("orders");

  expect(await alice.createTopic("orders", { ifNotExists: true })).toBe(false);
  for (const call of [
    () => alice.createTopic("other", { ifNotExists: true }),
    () => alice.listTopics(),
    () => alice.alterTopic("orders", { partitions: 2 }),
    () => alice.deleteTopic("orders"),
  ]) {
    await expect(call()).rejects.toMatchObject({ status: Status.denied });
  }
  expect(await root.listTopics()).toMatchObject([{ name: "orders", partitions: 1 }]);

  const orders = alice.topic("orders");
  await expect(orders.send("apple")).rejects.toThrow('not permitted to write the topic "orders"');
  await using billing = orders.group("billing");
  await expect(billing.run(() => {})).rejects.toThrow('not permitted to read the topic "orders"');
});
