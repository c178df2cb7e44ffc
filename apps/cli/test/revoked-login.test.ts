import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { KvClient } from "@dt/kv";
import { MqClient } from "@dt/mq";
import { TopicAdmin } from "@dt/mq/broker";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { makeScramSecret, scramCredentials } from "@dt/rpc";
import { startCluster } from "@dt/server";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";

const TIMEOUT_MS = 2000;

async function lineOf(user: string): Promise<string> {
  return `${user} ${await makeScramSecret(user, { iterations: 4096 })}\n`;
}

test("a revoked login ends watches, consumers and workers, but only if no node accepts it", async () => {
  const directory = scratchDirectory();
  const [root, app] = await Promise.all([lineOf("root"), lineOf("app")]);
  const setUsers = (nodeId: number, lines: string): void => {
    const home = join(directory, `node-${nodeId}`);
    mkdirSync(home, { recursive: true });
    writeFileSync(join(home, "users.new"), lines);
    renameSync(join(home, "users.new"), join(home, "users"));
  };
  [1, 2].forEach((nodeId) => setUsers(nodeId, root + app));
  const revoke = (nodeId: number): void => {
    setUsers(nodeId, root);
    const { pid } = cluster.node(nodeId);
    expect(pid).toBeGreaterThan(0);
    process.kill(pid, "SIGHUP");
  };
  const passwordFile = join(scratchDirectory(), "password");
  writeFileSync(passwordFile, "root");
  const connect = { auth: scramCredentials("root", "root") };
  await using cluster = await startCluster({
    directory,
    nodeCount: 2,
    connect,
    settings: {
      auth: {
        usersFile: "users",
        self: { user: "root", passwordFile },
        members: ["scram:root"],
        admins: ["scram:root", "scram:app"],
      },
    },
  });
  await using admin = new RaftClient({ endpoints: cluster.nodes, rpc: connect, timeoutMs: 60_000 });
  await new TopicAdmin(admin).create({ name: "jobs", partitions: 1, replicas: 2 });
  await new RaftAdmin(admin, 1).transferLeadership(1);
  const rpc = { auth: scramCredentials("app", "app") };
  await using raft = new RaftClient({ endpoints: cluster.nodes, rpc, timeoutMs: TIMEOUT_MS });
  const kv = new KvClient(raft, { groupId: 1 });
  const mq = new MqClient(raft);
  const seen: unknown[] = [];
  const read = async (items: AsyncIterable<unknown>): Promise<void> => {
    for await (const item of items) {
      seen.push(item);
    }
  };
  const options = { from: "earliest", onError: () => {} } as const;
  const errors: unknown[] = [];
  const loops = [
    read(await kv.watch("key", { timeoutMs: 60_000 })),
    read(mq.consumer("jobs", options)),
    read(mq.group("readers", "jobs", options)),
    mq.worker("mail", "jobs", { onError: () => {} }).run((job) => void seen.push(job)),
  ].map((loop) => loop.catch((error: unknown) => void errors.push(error)));
  await using producer = new MqClient(admin).producer();
  await producer.send("jobs", "first");
  await until(() => seen.length === 3);

  // Only the follower accepts the login, for longer than the client's timeout.
  revoke(1);
  const failure = (): Promise<unknown> => kv.get("key").catch((error: unknown) => error);
  for (let count = 0; count < 2; count++) {
    await expect.poll(failure).toMatchObject({ code: "DT_RAFT_NO_LEADER" });
  }
  expect(errors).toEqual([]);

  revoke(2);
  await Promise.all(loops);
  const cause = { remoteCode: expect.stringMatching(/^DT_RPC_(?:UNAUTHENTICATED|LOGIN_LIMIT)$/u) };
  expect(errors).toMatchObject(
    loops.map(() => ({ code: "DT_RAFT_LOGIN_REJECTED", mayHaveExecuted: false, cause })),
  );
}, 60_000);
