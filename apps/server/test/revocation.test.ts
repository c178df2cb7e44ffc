import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import {
  makeScramSecret,
  RpcClient,
  scramCredentials,
  tokenCredentials,
  tokenDigest,
  type ClientCredentials,
} from "@dt/rpc";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { Etcd3 } from "etcd3";
import { Kafka, logLevel } from "kafkajs";
import { expect, onTestFinished, test } from "vitest";
import { startNodes } from "./monitored-nodes.ts";

const host = "127.0.0.1";
const secretOf = (password: string): Promise<string> =>
  makeScramSecret(password, { iterations: 4096 });
const secret = await secretOf("secret");
const USERS = { node: secret, ann: secret, bob: secret, eve: secret };
const tokenLine = (token: string): string => `ci ${tokenDigest(token)}\n`;

/** All users are administrators, who have no roles that could be removed instead. */
async function start(endpoint?: "etcd" | "kafka") {
  const directory = scratchDirectory();
  const write = (users: Record<string, string>, tokens: string): void => {
    const lines = Object.entries(users).map((pair) => `${pair.join(" ")}\n`);
    writeFileSync(join(directory, "users"), lines.join(""));
    writeFileSync(join(directory, "tokens"), tokens);
  };
  write(USERS, tokenLine("old") + tokenLine("new"));
  writeFileSync(join(directory, "password"), "secret");
  const auth = {
    usersFile: "users",
    tokensFile: "tokens",
    self: { user: "node", passwordFile: "password" },
    members: ["scram:node"],
    admins: Object.keys(USERS).map((name) => `scram:${name}`),
  };
  const [port = 0] = await freePorts(1);
  const sections = { auth, ...(endpoint && { [endpoint]: { listen: { port } } }) };
  const [node] = await startNodes(1, 1, sections, directory);
  const reload = (users: Record<string, string>, tokens: string = ""): void => {
    write(users, tokens);
    node!.server.reloadSecurity();
  };
  return { port: endpoint === undefined ? node!.port : port, reload };
}

test("a reload closes the native connections whose password or token is gone, even the last", async () => {
  const { port, reload } = await start();
  const closed: string[] = [];
  const connect = async (name: string, auth: ClientCredentials): Promise<RpcClient> => {
    const client = new RpcClient({ address: { host, port }, auth });
    onTestFinished(() => client.close());
    await client.connect();
    client.onDisconnect(() => void closed.push(name));
    return client;
  };
  const byToken = (token: string): Promise<RpcClient> =>
    connect(token, tokenCredentials(token, { allowPlaintext: true }));
  for (const user of Object.keys(USERS)) {
    await connect(user, scramCredentials(user, "secret"));
  }
  await Promise.all(["old", "new"].map(byToken));

  reload({ node: secret, ann: secret, bob: await secretOf("changed") }, tokenLine("new"));
  await expect.poll(() => closed.toSorted()).toEqual(["bob", "eve", "old"]);
  await byToken("new");
  expect(closed).toHaveLength(3);

  reload({});
  await expect.poll(() => closed.toSorted()).toEqual(["ann", "bob", "eve", "new", "new", "old"]);
  await expect(byToken("new")).rejects.toThrow("authentication failed");
  expect(closed).not.toContain("node");
});

test("a reload ends the etcd watches of a deleted user", async () => {
  const { port, reload } = await start("etcd");
  const clientOf = (username: string): Etcd3 => {
    const client = new Etcd3({
      hosts: `http://${host}:${port}`,
      auth: { username, password: "secret" },
    });
    onTestFinished(() => client.close());
    return client;
  };
  const [ann, bob] = [clientOf("ann"), clientOf("bob")];
  await ann.put("color").value("red");
  const kept = await ann.watch().key("color").create();
  const revoked = await bob.watch().key("color").create();
  const ended = once(revoked, "error");
  reload({ node: secret, ann: secret });
  expect(String(await ended)).toContain("permission denied");
  await Promise.all([once(kept, "put"), ann.put("color").value("blue")]);
});

test.for(["plain", "scram-sha-256"] as const)(
  "a reload closes the Kafka connections of a deleted user (%s)",
  async (mechanism) => {
    const { port, reload } = await start("kafka");
    const admin = new Kafka({
      brokers: [`${host}:${port}`],
      sasl: { mechanism: mechanism as "plain", username: "bob", password: "secret" },
      logLevel: logLevel.NOTHING,
      retry: { retries: 0 },
    }).admin();
    onTestFinished(() => admin.disconnect());
    await until(() =>
      admin
        .connect()
        .then(() => admin.listTopics())
        .catch(() => null),
    );
    reload({ node: secret });
    await expect(admin.listTopics()).rejects.toThrow(/connection|authentication/iu);
  },
);
