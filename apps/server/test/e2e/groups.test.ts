import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { createClient, RpcClient } from "@dt/rpc";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import {
  GroupAdmin,
  GroupsDefinition,
  CONFIG_GROUP_ID,
  REPORT_COMMANDS,
  type Cluster,
  type ClusterNode,
  type NodeReport,
} from "../../src/index.ts";
import { COUNT_COMMAND } from "./counter-command.ts";
import { scratchCluster } from "./scratch.ts";

/** The command that clients use to locate a group. See locate.ts in @dt/raft. */
const LOCATE_COMMAND = 69;

interface Clients {
  readonly groups: GroupAdmin;
  readonly directory: KvClient;
  tree(groupId: number): KvClient;
}

function clientsOf(cluster: Cluster): Clients {
  const raft = new RaftClient({ endpoints: cluster.nodes.slice(0, 3), timeoutMs: TIMEOUT_MS });
  onTestFinished(() => raft.close());
  const directory = new KvClient(raft, { groupId: CONFIG_GROUP_ID, tree: "directory" });
  return {
    directory,
    groups: new GroupAdmin(raft, { timeoutMs: TIMEOUT_MS }),
    tree: (groupId) => new KvClient(raft, { groupId }),
  };
}

async function reportOf({ host, port }: ClusterNode): Promise<NodeReport> {
  const client = new RpcClient({ address: { host, port } });
  try {
    await client.connect();
    const options = { groupId: CONFIG_GROUP_ID, commands: REPORT_COMMANDS };
    return await createClient(GroupsDefinition, client, options).report({});
  } finally {
    await client.close();
  }
}

/**
 * Waits until all `nodes` report this phase for the group. With `undefined`, waits until they no
 * longer report the group.
 */
async function untilReported(
  nodes: readonly ClusterNode[],
  groupId: number,
  phase: string | undefined,
): Promise<void> {
  await until(`group ${groupId} ${phase} on ${nodes.length} nodes`, async () => {
    const reports = await Promise.all(nodes.map(reportOf));
    const phases = reports.map(({ groups }) => groups.find((each) => each.groupId === groupId));
    return phases.every((each) => each?.phase === phase) ? true : null;
  });
}

/** Whether any of the node's files for the group contains the text. */
function holds(node: ClusterNode, groupId: number, text: string): boolean {
  const directory = join(node.dataDir, String(groupId));
  const files = readdirSync(directory, { recursive: true, withFileTypes: true });
  return files.some(
    (each) => each.isFile() && readFileSync(join(each.parentPath, each.name)).includes(text),
  );
}

const FIRST = "the value of the first life";

test("a group is added, survives a restart of all nodes, is removed with its data, and is recreated empty", async () => {
  const cluster = await scratchCluster();
  const clients = clientsOf(cluster);
  const { groupId } = await clients.groups.add({ kind: "tree", members: [1, 2, 3] });
  expect(groupId).toBe(2);
  await clients.tree(groupId).put("a", FIRST);
  expect(await clients.tree(CONFIG_GROUP_ID).get("a")).toBeNull();

  await Promise.all(cluster.nodes.map((node) => node.kill("SIGKILL")));
  await cluster.start();
  expect(await clients.tree(groupId).get("a")).toMatchObject({ value: Buffer.from(FIRST) });

  const haveIt = (): boolean[] => cluster.nodes.map((node) => holds(node, groupId, FIRST));
  expect(haveIt()).toEqual([true, true, true]);
  await clients.groups.remove(groupId);
  await untilReported(cluster.nodes, groupId, undefined);
  expect(haveIt()).toEqual([false, false, false]);

  await clients.groups.add({ groupId, kind: "tree", members: [1, 2, 3] });
  await untilReported(cluster.nodes, groupId, "running");
  expect(await clients.tree(groupId).get("a")).toBeNull();
  expect(await clients.tree(groupId).put("b", "second")).toBe(1);
});

test("an id is reused immediately after its group is removed", async () => {
  const clients = clientsOf(await scratchCluster());
  const group = { groupId: 2, kind: "tree", members: [1, 2, 3] };
  await clients.groups.add(group);
  for (let life = 1; life <= 3; life++) {
    expect(await clients.tree(group.groupId).put(`life ${life}`, "")).toBe(1);
    await clients.groups.remove(group.groupId);
    await clients.groups.add(group);
  }
});

test("a node that starts without the others serves its own groups", async () => {
  const cluster = await scratchCluster();
  const clients = clientsOf(cluster);
  const { groupId } = await clients.groups.add({ kind: "tree", members: [3] });
  await clients.tree(groupId).put("a", FIRST);
  await Promise.all(cluster.nodes.map((node) => node.kill("SIGKILL")));
  await cluster.node(3).start();
  // It is the only running voter of the config group's three.
  expect(await clients.tree(groupId).get("a")).toMatchObject({ value: Buffer.from(FIRST) });
  expect(await clients.tree(groupId).put("a", "without the others")).toBe(2);
});

test("a node that was down while a group was removed deletes the data when it restarts", async () => {
  const cluster = await scratchCluster();
  const clients = clientsOf(cluster);
  const { groupId } = await clients.groups.add({ kind: "tree", members: [1, 2, 3] });
  await clients.tree(groupId).put("a", FIRST);
  await untilReported(cluster.nodes, groupId, "running");
  const [away, ...others] = cluster.nodes as [ClusterNode, ...ClusterNode[]];
  await until("a copy", () => (holds(away, groupId, FIRST) ? true : null));
  await away.kill("SIGKILL");
  await clients.groups.remove(groupId);
  await untilReported(others, groupId, undefined);
  expect(holds(away, groupId, FIRST)).toBe(true);
  await away.start();
  await untilReported([away], groupId, undefined);
  expect(holds(away, groupId, FIRST)).toBe(false);
});

test("a node reports metadata entries that it cannot reconcile, applies the others, and keeps groups without an entry", async () => {
  const cluster = await scratchCluster();
  const clients = clientsOf(cluster);
  const members = [1, 2, 3];
  const { groupId } = await clients.groups.add({ kind: "tree", members });
  await clients.tree(groupId).put("a", FIRST);
  await clients.directory.put("groups/7", "{");
  const counter = { kind: "counter", members, founders: members, state: "wanted", incarnation: 1 };
  await clients.directory.put("groups/8", JSON.stringify(counter));
  const { groupId: last } = await clients.groups.add({ kind: "tree", members });
  await clients.tree(last).put("a", "follows");
  await clients.directory.delete(`groups/${groupId}`);

  const [node] = cluster.nodes as [ClusterNode];
  const codes = async (): Promise<string[]> => {
    const { groups } = await reportOf(node);
    return groups.map((each) => `${each.groupId} ${each.phase} ${each.code}`).toSorted();
  };
  const expected = [
    `${groupId} running DT_SERVER_GROUP_OTHER`,
    "7 resting DT_SERVER_GROUP_INVALID",
    "8 failed DT_SERVER_GROUP_KIND",
    `${last} running `,
  ];
  await expect.poll(codes, { timeout: TIMEOUT_MS }).toEqual(expected);
  await Promise.all(cluster.nodes.map((each) => each.restart()));
  await expect.poll(codes, { timeout: TIMEOUT_MS }).toEqual(expected);
  expect(await clients.tree(groupId).get("a")).toMatchObject({ value: Buffer.from(FIRST) });
});

test("the leader of a group changes its members to match the cluster metadata", async () => {
  const cluster = await scratchCluster({ nodeCount: 4 });
  const clients = clientsOf(cluster);
  const { groupId } = await clients.groups.add({ kind: "tree", members: [1, 2, 3] });
  await clients.tree(groupId).put("a", FIRST);
  const [one, ...others] = cluster.nodes as [ClusterNode, ...ClusterNode[]];
  await until("a copy", () => (holds(one, groupId, FIRST) ? true : null));
  await clients.groups.change(groupId, { members: [2, 3, 4], options: { maxPendingReads: 7 } });
  await untilReported([one], groupId, "left");
  await untilReported(others, groupId, "running");
  // Each node learns of the last step at a different time.
  for (const node of others) {
    const seen = async () => {
      const group = (await reportOf(node)).groups.find((each) => each.groupId === groupId);
      return { code: group?.code, voters: group?.voters.toSorted((a, b) => a - b) };
    };
    await expect.poll(seen, { timeout: TIMEOUT_MS }).toEqual({ code: "", voters: [2, 3, 4] });
  }
  expect(holds(one, groupId, FIRST)).toBe(true);
  // A node that has left rejoins with its existing data.
  await clients.groups.change(groupId, { members: [1, 2, 3] });
  await untilReported(others.slice(2), groupId, "left");
  await clients.tree(groupId).put("b", FIRST);
  await expect
    .poll(() => reportOf(one), { timeout: TIMEOUT_MS })
    .toMatchObject({ groups: [{ groupId, phase: "running", code: "", voters: { length: 3 } }] });
  await clients.groups.remove(groupId);
  await untilReported(cluster.nodes, groupId, undefined);
  expect(cluster.nodes.map((node) => holds(node, groupId, FIRST))).toEqual(Array(4).fill(false));
});

test("G7 an id is reused while a member of the old group is down, and none of the old data reappears", async () => {
  const cluster = await scratchCluster();
  const clients = clientsOf(cluster);
  const members = [1, 2, 3];
  const { groupId } = await clients.groups.add({ kind: "tree", members });
  await clients.tree(groupId).put("a", FIRST);
  await untilReported(cluster.nodes, groupId, "running");
  const [away, ...others] = cluster.nodes as [ClusterNode, ...ClusterNode[]];
  await until("a copy", () => (holds(away, groupId, FIRST) ? true : null));
  await away.kill("SIGKILL");
  await clients.groups.remove(groupId);
  await untilReported(others, groupId, undefined);
  await clients.groups.add({ groupId, kind: "tree", members: [2, 3] });
  await clients.groups.change(groupId, { members });
  expect(await clients.tree(groupId).put("b", "second")).toBe(1);
  await away.start();
  await expect.poll(() => holds(away, groupId, "second"), { timeout: TIMEOUT_MS }).toBe(true);
  expect(await clients.tree(groupId).get("a")).toBeNull();
  expect(holds(away, groupId, FIRST)).toBe(false);
});

test("a node tells clients the location of a group that it does not host", async () => {
  const cluster = await scratchCluster();
  const clients = clientsOf(cluster);
  const { groupId } = await clients.groups.add({ kind: "tree", members: [2, 3] });
  const [{ host, port }] = cluster.nodes as [ClusterNode];
  const one = new RpcClient({ address: { host, port } });
  onTestFinished(() => one.close());
  await one.connect();
  const replicaCountOf = async (id: number): Promise<number> => {
    const request = Buffer.alloc(4);
    request.writeUInt32BE(id);
    return String(await one.request(LOCATE_COMMAND, request)).split("127.0.0.1").length - 1;
  };
  await expect.poll(() => replicaCountOf(groupId), { timeout: TIMEOUT_MS }).toBe(2);
  expect(await replicaCountOf(CONFIG_GROUP_ID)).toBe(3);
  expect(await replicaCountOf(77)).toBe(0);
  const raft = new RaftClient({ endpoints: [{ host, port }], timeoutMs: TIMEOUT_MS });
  onTestFinished(() => raft.close());
  expect(await new KvClient(raft, { groupId }).put("a", "1")).toBe(1);
});

test("an application registers its own group kind, which keeps its state across a restart", async () => {
  const program = fileURLToPath(new URL("counter-server.kit.js", import.meta.url));
  const cluster = await scratchCluster({ program });
  const clients = clientsOf(cluster);
  const { groupId } = await clients.groups.add({ kind: "counter", members: [1, 2, 3] });
  const raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => raft.close());
  const count = (): Promise<number> =>
    raft.call(
      COUNT_COMMAND,
      groupId,
      () => {},
      null,
      (body, start) => body.readUInt32BE(start),
    );
  expect([await count(), await count()]).toEqual([1, 2]);
  await Promise.all(cluster.nodes.map((node) => node.restart()));
  expect(await count()).toBe(3);
});
