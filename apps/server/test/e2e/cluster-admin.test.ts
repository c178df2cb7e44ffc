import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { TIMEOUT_MS } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import {
  ClusterAdmin,
  CONFIG_GROUP_ID,
  type AdminStep,
  type Cluster,
  type ClusterNode,
  type PlacementStrategy,
} from "../../src/index.ts";
import { scratchCluster } from "./scratch.ts";

function clientOf({ nodes }: Pick<Cluster, "nodes">): RaftClient {
  const raft = new RaftClient({ endpoints: nodes, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => raft.close());
  return raft;
}

function byValue(a: number, b: number): number {
  return a - b;
}

/** Writes sequentially to each tree. The returned function stops the writes and resolves with their counts. */
function writeTo(trees: readonly KvClient[]): () => Promise<number[]> {
  let isOver = false;
  const writers = trees.map(async (tree) => {
    let count = 0;
    while (!isOver) {
      await tree.put("count", String(++count));
    }
    return count;
  });
  const all = Promise.all(writers);
  all.catch(() => {}); // The stop function reports the error.
  return () => {
    isOver = true;
    return all;
  };
}

test("a client configured with A, B, C continues after the cluster has moved to D, E, F", async () => {
  const cluster = await scratchCluster();
  const raft = clientOf({ nodes: [...cluster.nodes] });
  const admin = new ClusterAdmin(clientOf({ nodes: [...cluster.nodes] }), {
    timeoutMs: TIMEOUT_MS,
  });
  const { groupId } = await admin.groups.add({ kind: "tree", members: [1, 2, 3] });
  const trees = [CONFIG_GROUP_ID, groupId].map((id) => new KvClient(raft, { groupId: id }));
  const stop = writeTo(trees);
  const before = cluster.nodes.slice(); // Joining nodes are appended to the same list.
  for (const old of before) {
    const { nodeId, host, port } = await cluster.startJoining();
    await admin.replaceNode(old.nodeId, { nodeId, host, port });
    await old.stop(TIMEOUT_MS);
  }
  const counts = await stop();
  for (const [at, tree] of trees.entries()) {
    expect(await tree.get("count")).toMatchObject({ value: Buffer.from(String(counts[at])) });
  }
  const { nodes, groups } = await admin.look();
  expect(nodes.map(({ nodeId, role, reason }) => [nodeId, role, reason])).toEqual(
    [4, 5, 6].map((nodeId) => [nodeId, "voter", ""]),
  );
  expect(groups.map(({ members }) => members.toSorted(byValue))).toEqual([
    [4, 5, 6],
    [4, 5, 6],
  ]);
});

test("a dead node is replaced, and a drained node leads no group until it restarts", async () => {
  const cluster = await scratchCluster({ nodeCount: 4 });
  const admin = new ClusterAdmin(clientOf(cluster), { timeoutMs: TIMEOUT_MS });
  const { groupId } = await admin.groups.add({ kind: "tree", members: [1, 2, 3] });
  const [first, , dead] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  await dead.kill("SIGKILL");
  // The first caller fails after the first step, and another caller resumes the operation.
  const onStep = ({ kind }: AdminStep): void => {
    if (kind === "groups") {
      throw new Error("interrupted");
    }
  };
  const interrupted = new ClusterAdmin(clientOf(cluster), { timeoutMs: TIMEOUT_MS, onStep });
  await expect(interrupted.replaceNode(3, null)).rejects.toThrow("interrupted");
  const halfway = await admin.look();
  expect(halfway.nodes.find(({ nodeId }) => nodeId === 3)).toMatchObject({ role: "observer" });
  await admin.replaceNode(3, null);
  const moved = await admin.look();
  expect(moved.nodes.map(({ nodeId }) => nodeId)).toEqual([1, 2, 4]);
  expect(moved.groups.find((each) => each.groupId === groupId)?.voters).toEqual([1, 2, 4]);

  const drained = await admin.drain(1);
  expect(drained.nodes[0]).toMatchObject({ nodeId: 1, isDrained: true, leads: 0 });
  await expect(admin.balance()).rejects.toMatchObject({ code: "DT_SERVER_NODES_AWAY" });
  await first.restart();
  const placements = await admin.balance({ leadersOnly: true });
  expect(placements.every(({ members }) => members.length === 3)).toBe(true);
  const { nodes } = await admin.look();
  expect(nodes.map(({ leads }) => leads).toSorted(byValue)).toEqual([0, 1, 1]);

  // An application can supply its own placement strategy.
  const placing: PlacementStrategy = (groups) => {
    const { members = [], leaderId = 4 } = groups.find((each) => each.groupId === groupId) ?? {};
    return leaderId === 4 ? null : { groupId, members, leaderId: 4 };
  };
  await new ClusterAdmin(clientOf(cluster), { timeoutMs: TIMEOUT_MS, placing }).balance();
  const placed = (await admin.look()).groups.find((each) => each.groupId === groupId);
  expect(placed).toMatchObject({ leaderId: 4 });
});
