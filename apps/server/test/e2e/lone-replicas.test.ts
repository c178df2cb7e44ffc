import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  ClusterAdmin,
  riskOfAbsence,
  type Cluster,
  type ClusterNode,
  type GroupRow,
} from "../../src/index.ts";
import { scratchCluster } from "./scratch.ts";
import { TIMEOUT_MS, waitFor } from "./wait-for.ts";

vi.setConfig({ testTimeout: 5 * TIMEOUT_MS });

interface LonePair {
  readonly cluster: Cluster;
  readonly raft: RaftClient;
  readonly admin: ClusterAdmin;
  readonly groupId: number;
  readonly tree: KvClient;
  /** Has all that was written. */
  readonly alone: ClusterNode;
  /** Stopped before the last write. */
  readonly behind: ClusterNode;
  /** What the witness said before that. */
  readonly record: { readonly key: string; readonly value: Buffer };
}

/** A group with two replicas, of which one was killed, and the other one has written since. */
async function lonePair(): Promise<LonePair> {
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
  const behind = cluster.node(5 - leaderId);
  await behind.kill("SIGKILL");
  await tree.put("alone", "2");
  const alone = cluster.node(leaderId);
  return { cluster, raft, admin, groupId, tree, alone, behind, record: { key, value } };
}

function untilGroup(
  admin: ClusterAdmin,
  groupId: number,
  isIt: (row: GroupRow) => boolean,
): Promise<GroupRow> {
  return waitFor(`group ${groupId} is as it should be`, async () => {
    const { groups } = await admin.look().catch(() => ({ groups: [] }));
    return groups.find((row) => row.groupId === groupId && isIt(row)) ?? null;
  });
}

test("a witness that was replaced elects nobody who lacks entries, whatever its record says", async () => {
  const { raft, admin, groupId, tree, alone, behind, record } = await lonePair();
  // As after dt log recover of the cluster's own group.
  const directory = new KvClient(raft, { groupId: 1, tree: "directory" });
  await directory.put(record.key, record.value);
  await admin.groups.renewWitness(groupId);
  // Who is not sure runs the command again.
  const { entry } = await admin.groups.renewWitness(groupId);
  const wanted = "kind" in entry ? entry.witness : 0;
  await waitFor("the new witness", async () => {
    const { groups } = await raft.status(alone);
    const { configuration } = groups.find((each) => each.groupId === groupId) ?? {};
    return configuration?.voters.includes(wanted ?? 0) === true &&
      configuration.nextVoters.length === 0
      ? true
      : null;
  });
  await alone.kill("SIGKILL");
  await behind.start();
  const row = await untilGroup(
    admin,
    groupId,
    ({ leaderId, outlook }) => leaderId !== 0 || outlook.advice.includes("record"),
  );
  expect(row.leaderId).toBe(0);
  await alone.start();
  expect(await tree.get("alone")).toMatchObject({ kind: "value" });
});

test("a witness votes on while its group cannot replace it", async () => {
  const { raft, admin, groupId, tree, alone, behind, record } = await lonePair();
  const { groups } = new ClusterAdmin(raft, { timeoutMs: 2000 });
  const pending = { code: "DT_SERVER_GROUP_PENDING" };
  // The other replica is to be replaced, and the one that is to come cannot.
  await admin.groups.change(groupId, { members: [alone.nodeId, 9] });
  await expect(groups.renewWitness(groupId)).rejects.toMatchObject(pending);
  await alone.kill("SIGKILL");
  await behind.start();
  // The cluster's own group may have lost its leader, too.
  await untilGroup(admin, groupId, ({ leaderId }) => leaderId === 0);
  await expect(groups.renewWitness(groupId)).rejects.toMatchObject(pending);
  await behind.kill("SIGKILL");
  await alone.start();
  expect(await tree.get("alone")).toMatchObject({ kind: "value" });

  await admin.groups.change(groupId, { members: [2, 3] });
  const { entry } = await admin.groups.renewWitness(groupId);
  const directory = new KvClient(raft, { groupId: 1, tree: "directory" });
  expect(await directory.get(record.key)).toBeNull();
  await tree.put("later", "3");

  // The directory has lost that, too: none votes again that has been left.
  const { witness = 0, ...rest } = "kind" in entry ? entry : {};
  await directory.put(`groups/${groupId}`, JSON.stringify({ ...rest, witness: witness + 1 }));
  const { entry: last } = await admin.groups.renewWitness(groupId);
  expect(last).toMatchObject({ witness: witness - 1 });
  await tree.put("last", "4");
});

test("a pair whose witness has lost its record may lose no node until it has a new one", async () => {
  const cluster = await scratchCluster();
  const raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => raft.close());
  const admin = new ClusterAdmin(raft, { timeoutMs: TIMEOUT_MS });
  const { groupId } = await admin.groups.add({ kind: "tree", members: [2, 3], hasWitness: true });
  await untilGroup(admin, groupId, ({ outlook }) => outlook.spare === 1);
  expect(riskOfAbsence(await admin.look(), 2).stopped).toEqual([]);

  // As after dt log recover of the cluster's own group.
  const directory = new KvClient(raft, { groupId: 1, tree: "directory" });
  await directory.delete("witnesses", { recursive: true });
  const clusterStatus = await admin.look();
  expect(clusterStatus.groups[1]).toMatchObject({ hasWitness: true, outlook: { spare: 0 } });
  expect(riskOfAbsence(clusterStatus, 2).stopped).toEqual([groupId]);

  await admin.groups.renewWitness(groupId);
  expect((await admin.look()).groups[1]).toMatchObject({ outlook: { spare: 1 } });
});

test("a node that is back before it is given up stays, with all that it has", async () => {
  const { admin, groupId, tree, alone, behind } = await lonePair();
  await alone.kill("SIGKILL");
  await behind.start();
  await untilGroup(admin, groupId, ({ outlook }) => outlook.leaderlessMs > 0);
  const plan = await admin.planTakeOver(groupId);
  expect(plan.givenUp).toEqual([alone.nodeId]);
  await alone.start();
  await untilGroup(admin, groupId, ({ leaderId }) => leaderId === alone.nodeId);
  await expect(admin.takeOver(plan)).rejects.toMatchObject({ code: "DT_SERVER_GROUP_INVALID" });
  const { members } = await untilGroup(admin, groupId, () => true);
  expect(members).toEqual([2, 3]);
  expect(await tree.get("alone")).toMatchObject({ kind: "value" });
});
