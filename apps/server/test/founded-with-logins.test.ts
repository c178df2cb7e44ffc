import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterAcl, CONFIG_GROUP_ID } from "@dt/cluster";
import { connect, KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { makeScramSecret, scramCredentials } from "@dt/rpc";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { startNodes, type MonitoredNode } from "./monitored-nodes.ts";

const secret = await makeScramSecret("secret", { iterations: 4096 });
const auth = {
  usersFile: "users",
  self: { user: "node", passwordFile: "password" },
  members: ["scram:node"],
  admins: ["scram:node"],
};

function withUsers(): string {
  const directory = scratchDirectory();
  writeFileSync(join(directory, "users"), `node ${secret}\nweb ${secret}\n`);
  writeFileSync(join(directory, "password"), "secret");
  return directory;
}

function clientOf(user: string, nodes: readonly MonitoredNode[]): RaftClient {
  const endpoints = nodes.map(({ port }) => ({ host: "127.0.0.1", port }));
  const rpc = { auth: scramCredentials(user, "secret") };
  const client = new RaftClient({ endpoints, rpc, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => client.close());
  return client;
}

const treeOf = (client: RaftClient): KvClient => new KvClient(client, { groupId: CONFIG_GROUP_ID });

test("a cluster that is founded with logins enforces roles from its first request, and stores that", async () => {
  const nodes = await startNodes(3, 3, { auth }, withUsers());
  const [web, admin] = [clientOf("web", nodes), clientOf("node", nodes)];
  await expect(treeOf(web).put("color", "red")).rejects.toMatchObject({ code: "DT_KV_DENIED" });
  const metadata = new KvClient(admin, { groupId: CONFIG_GROUP_ID, tree: "directory" });
  expect(await until(() => metadata.get("rights/switch"))).toMatchObject({
    value: Buffer.from('{"isOn":true}'),
  });
  await new ClusterAcl(admin).turn(false);
  await treeOf(web).put("color", "red");
});

test.for(["added logins later", "disabled permissions"])(
  "a cluster that has %s does not enforce roles after a restart",
  async (history) => {
    const directory = withUsers();
    const hadLogins = history === "disabled permissions";
    const first = await startNodes(1, 1, hadLogins ? { auth } : {}, directory);
    if (hadLogins) {
      await new ClusterAcl(clientOf("node", first)).turn(false);
    } else {
      await using kv = await connect(`127.0.0.1:${first[0]!.port}`, { timeoutMs: TIMEOUT_MS });
      await kv.put("color", "blue");
    }
    await first[0]!.server.close();
    const nodes = await startNodes(1, 1, { auth }, directory);
    await treeOf(clientOf("web", nodes)).put("color", "red");
    expect((await new ClusterAcl(clientOf("node", nodes)).show()).isOn).toBe(false);
  },
);
