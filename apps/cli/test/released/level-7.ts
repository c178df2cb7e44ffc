// The data that is stored from release 1.0.0 on: failed jobs, the deletes that have left a flat store's history, the keys that a
// release has from an env file, and the logged changes of `createStateMachine`.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { GroupAdmin } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import { connect } from "@dt/mq";
import { createStateMachine, RaftServer } from "@dt/raft";
import { DataDirectory } from "@dt/raft-log-file";
import { freePorts } from "@dt/raft/testing/internal";
import { startCluster, type Cluster } from "@dt/server";
import { until } from "@dt/test-kit";
import { FLAT_GROUP_ID, runDt, SERVICE_SETTINGS } from "./kept-services.ts";
import { packDirectory } from "./packed-directory.ts";

const PATIENT = { timeoutMs: 60_000 };
const FLAT = { groupId: FLAT_GROUP_ID, flat: true, ...PATIENT };

/** Writes the data directory of a node twice, before and after a snapshot of every group, and that of a state machine. */
export async function makeLevel7(directory: string, output: string): Promise<void> {
  await using cluster = await startCluster({ directory, nodeCount: 1, settings: SERVICE_SETTINGS });
  const dt = (...args: readonly string[]): Promise<string> => runDt(cluster, ...args);
  await using mq = await connect(cluster.endpoints, PATIENT);
  await dt("mq", "topic", "create", "mail", "--retention", "none");
  const queue = mq.topic<string>("mail").queue("send");
  await queue.send("nobody", { maxTries: 1 });
  {
    await using worker = queue.worker({ onError: () => {} });
    void worker.run(() => Promise.reject(new Error("invalid address")));
    await until("the failure", async () => (await queue.list("failed")).jobs.length > 0);
  }

  await new GroupAdmin(mq.raft).add({ groupId: FLAT_GROUP_ID, kind: "flat", members: [1] });
  const flat = new KvClient(mq.raft, FLAT);
  await flat.put("deleted", "1");
  await flat.delete("deleted");
  await flat.compact(await flat.put("kept", "2"));

  writeFileSync(join(directory, "web.yaml"), "db: { host: base, port: 5432 }\n");
  writeFileSync(join(directory, "prod.env"), "DB_HOST=prod\n");
  await dt("config", "publish", "web", "--from", join(directory, "web.yaml"), "--yes");
  await dt("config", "publish", "web/prod", "--from", join(directory, "prod.env"), "--yes");

  const node = cluster.node(1);
  const expected = JSON.stringify(await readLevel7(cluster), null, 1);
  writeFileSync(join(output, "level-7.json"), `${expected}\n`);
  await node.kill("SIGKILL");
  writeFileSync(join(output, "level-7-logs.gz"), packDirectory(node.dataDir));
  await node.start();
  await readLevel7(cluster);
  await dt("backup", "save", join(directory, "snapshots.backup"));
  await node.kill("SIGKILL");
  writeFileSync(join(output, "level-7-snapshots.gz"), packDirectory(node.dataDir));

  const tickets = await drawTickets(join(directory, "tickets"), ["ann", "bob"]);
  writeFileSync(join(output, "tickets.json"), `${JSON.stringify(tickets)}\n`);
  writeFileSync(join(output, "tickets.gz"), packDirectory(join(directory, "tickets")));
}

/** What `makeLevel7` has stored on the node, as it goes into a JSON file. */
export async function readLevel7(cluster: Cluster): Promise<unknown> {
  await using mq = await connect(cluster.endpoints, PATIENT);
  const flat = new KvClient(mq.raft, FLAT);
  const { jobs } = await mq.topic("mail").queue("send").list("failed");
  return {
    failed: jobs.map(({ value, tries, lastError }) => ({ value, tries, lastError })),
    revisions: [await flat.get("deleted"), await flat.get("kept")].map(
      (node) => node?.createRevision ?? null,
    ),
    settings: JSON.parse(
      await runDt(cluster, "config", "export", "web/prod", "--base=web", "--format=json"),
    ),
  };
}

/**
 * Gives each user a random number, and returns the state. A snapshot precedes the last write. A write deletes a nested field of the
 * initial state, which would return if the stored list of known fields were lost.
 */
export async function drawTickets(path: string, users: readonly string[]): Promise<object> {
  const node = { clusterId: "tickets", nodeId: 1 };
  const [port = 0] = await freePorts(1);
  await using data = await DataDirectory.open({ ...node, path });
  await using server = new RaftServer({
    ...node,
    members: [{ nodeId: 1, host: "127.0.0.1", port }],
  });
  const stateMachine = createStateMachine({
    state: { tickets: new Map<string, number>(), prices: { first: 0, later: 5 } },
    apply({ tickets, prices }, user: string) {
      tickets.set(user, Math.random());
      Reflect.deleteProperty(prices, "first");
    },
  });
  const storage = { log: data.log(1, { segmentBytes: 65_536 }), snapshots: data.snapshots(1) };
  const group = await server.addGroup({ groupId: 1, stateMachine, ...storage });
  await group.waitForLeader();
  for (const [at, user] of users.entries()) {
    if (at === users.length - 1) {
      await group.takeSnapshot();
    }
    await stateMachine.write(user);
  }
  return await stateMachine.read(({ tickets, prices }) => ({
    ...Object.fromEntries(tickets),
    prices,
  }));
}
