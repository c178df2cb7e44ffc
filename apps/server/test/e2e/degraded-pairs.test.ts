import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import {
  ClusterAdmin,
  riskOfAbsence,
  type Cluster,
  type ClusterNode,
  type GroupRow,
} from "../../src/index.ts";
import { scratchCluster } from "./scratch.ts";

interface DegradedPair {
  readonly cluster: Cluster;
  readonly raft: RaftClient;
  readonly admin: ClusterAdmin;
  readonly groupId: number;
  readonly tree: KvClient;
  /** The replica that has all writes. */
  readonly current: ClusterNode;
  /** The replica that was stopped before the last write. */
  readonly stale: ClusterNode;
  /** The witness record from before that. */
  readonly record: { readonly key: string; readonly value: Buffer };
}

/** Creates a group with two replicas, kills one, and writes to the other. */
async function degradedPair(): Promise<DegradedPair> {
  const cluster = await scratchCluster();
  const raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => raft.close());
  const admin = new ClusterAdmin(raft, { timeoutMs: TIMEOUT_MS });
  const added = await admin.groups.add({ kind: "tree", members: [2, 3], hasWitness: true });
  const { groupId } = added;
  const tree = new KvClient(raft, { groupId, session: true });
  await tree.put("first", "1");
  const { leaderId } = await untilGroup(admin, groupId, ({ outlook }) => outlook.spare === 1);
  const directory = new KvClient(raft, { groupId: 1, tree: "directory" });
  const { incarnation = 0, witness = 0 } = "kind" in added.entry ? added.entry : {};
  const key = `witnesses/${groupId}/${incarnation}/${witness}`;
  const node = await directory.get(key);
  const value = node?.kind === "value" ? node.value : Buffer.alloc(0);
  const stale = cluster.node(5 - leaderId);
  await stale.kill("SIGKILL");
  await tree.put("degraded", "2");
  const current = cluster.node(leaderId);
  return { cluster, raft, admin, groupId, tree, current, stale, record: { key, value } };
}

function untilGroup(
  admin: ClusterAdmin,
  groupId: number,
  isIt: (row: GroupRow) => boolean,
): Promise<GroupRow> {
  return until(`group ${groupId} is as it should be`, async () => {
    const { groups } = await admin.look().catch(() => ({ groups: [] }));
    return groups.find((row) => row.groupId === groupId && isIt(row)) ?? null;
  });
}

test("a replaced witness does not elect a replica that lacks entries, regardless of its record", async () => {
  const { raft, admin, groupId, tree, current, stale, record } = await degradedPair();
  // Simulates dt log recover of the config group.
  const directory = new KvClient(raft, { groupId: 1, tree: "directory" });
  await directory.put(record.key, record.value);
  await admin.groups.renewWitness(groupId);
  // An operator may run the command twice.
  const { entry } = await admin.groups.renewWitness(groupId);
  const wanted = "kind" in entry ? entry.witness : 0;
  await until("the new witness", async () => {
    const { groups } = await raft.status(current);
    const { configuration } = groups.find((each) => each.groupId === groupId) ?? {};
    return configuration?.voters.includes(wanted ?? 0) === true &&
      configuration.nextVoters.length === 0
      ? true
      : null;
  });
  await current.kill("SIGKILL");
  await stale.start();
  const row = await untilGroup(
    admin,
    groupId,
    ({ leaderId, outlook }) => leaderId !== 0 || outlook.advice.includes("record"),
  );
  expect(row.leaderId).toBe(0);
  await current.start();
  expect(await tree.get("degraded")).toMatchObject({ kind: "value" });
});

test("a witness keeps voting while its group cannot replace it", async () => {
  const { raft, admin, groupId, tree, current, stale, record } = await degradedPair();
  const { groups } = new ClusterAdmin(raft, { timeoutMs: 2000 });
  const pending = { code: "DT_SERVER_GROUP_PENDING" };
  // The other replica is to be replaced by a node that does not exist.
  await admin.groups.change(groupId, { members: [current.nodeId, 9] });
  await expect(groups.renewWitness(groupId)).rejects.toMatchObject(pending);
  await current.kill("SIGKILL");
  await stale.start();
  // The config group may have lost its leader, too.
  await untilGroup(admin, groupId, ({ leaderId }) => leaderId === 0);
  await expect(groups.renewWitness(groupId)).rejects.toMatchObject(pending);
  await stale.kill("SIGKILL");
  await current.start();
  expect(await tree.get("degraded")).toMatchObject({ kind: "value" });

  await admin.groups.change(groupId, { members: [2, 3] });
  const { entry } = await admin.groups.renewWitness(groupId);
  const directory = new KvClient(raft, { groupId: 1, tree: "directory" });
  expect(await directory.get(record.key)).toBeNull();
  await tree.put("later", "3");

  // The cluster metadata has lost that change, too. A retired witness must never vote again.
  const { witness = 0, ...rest } = "kind" in entry ? entry : {};
  await directory.put(`groups/${groupId}`, JSON.stringify({ ...rest, witness: witness + 1 }));
  const { entry: last } = await admin.groups.renewWitness(groupId);
  expect(last).toMatchObject({ witness: witness - 1 });
  await tree.put("last", "4");
});

test("a two-replica group whose witness lost its record tolerates no failure until it has a new witness", async () => {
  const cluster = await scratchCluster();
  const raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => raft.close());
  const admin = new ClusterAdmin(raft, { timeoutMs: TIMEOUT_MS });
  const { groupId } = await admin.groups.add({ kind: "tree", members: [2, 3], hasWitness: true });
  await untilGroup(admin, groupId, ({ outlook }) => outlook.spare === 1);
  expect(riskOfAbsence(await admin.look(), 2).stopped).toEqual([]);

  // Simulates dt log recover of the config group.
  const directory = new KvClient(raft, { groupId: 1, tree: "directory" });
  await directory.delete("witnesses", { recursive: true });
  const clusterStatus = await admin.look();
  expect(clusterStatus.groups[1]).toMatchObject({ hasWitness: true, outlook: { spare: 0 } });
  expect(riskOfAbsence(clusterStatus, 2).stopped).toEqual([groupId]);

  await admin.groups.renewWitness(groupId);
  expect((await admin.look()).groups[1]).toMatchObject({ outlook: { spare: 1 } });
});

test("a node that returns before the takeover remains a member and keeps its data", async () => {
  const { admin, groupId, tree, current, stale } = await degradedPair();
  await current.kill("SIGKILL");
  await stale.start();
  await untilGroup(admin, groupId, ({ outlook }) => outlook.leaderlessMs > 0);
  const plan = await admin.planTakeOver(groupId);
  expect(plan.givenUp).toEqual([current.nodeId]);
  await current.start();
  await untilGroup(admin, groupId, ({ leaderId }) => leaderId === current.nodeId);
  await expect(admin.takeOver(plan)).rejects.toMatchObject({ code: "DT_SERVER_GROUP_INVALID" });
  const { members } = await untilGroup(admin, groupId, () => true);
  expect(members).toEqual([2, 3]);
  expect(await tree.get("degraded")).toMatchObject({ kind: "value" });
});
