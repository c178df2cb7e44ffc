import { rmSync } from "node:fs";
import { KvClient } from "@dt/kv";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  ClusterAdmin,
  CONFIG_GROUP_ID,
  TopicAdmin,
  type Cluster,
  type ClusterNode,
  type GroupRow,
} from "../../src/index.ts";
import { QueueLoad } from "./queue-load.ts";
import { scratchCluster } from "./scratch.ts";

vi.setConfig({ testTimeout: 10 * TIMEOUT_MS });

/** Rounds of all faults in sequence, about 80 seconds each. `DT_ROUNDS=8` runs for ten minutes. */
const ROUNDS = Number(process.env["DT_ROUNDS"] ?? 1);
const TOPIC = "pairs";
/** The longest election timeout of these clusters. */
const ELECTION_MS = 600;

interface Fixture {
  readonly cluster: Cluster;
  readonly raft: RaftClient;
  readonly admin: ClusterAdmin;
}

async function fixture(): Promise<Fixture> {
  const cluster = await scratchCluster();
  const raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => raft.close());
  return { cluster, raft, admin: new ClusterAdmin(raft, { timeoutMs: TIMEOUT_MS }) };
}

/**
 * Waits until both replicas of a group have the newest entries, so that either may fail. After
 * faults, a leader stays degraded for a minute before it releases the witness.
 */
function untilPair({ admin, cluster, raft }: Fixture, groupId: number): Promise<GroupRow> {
  let last = "";
  const isPair = async (): Promise<GroupRow | null> => {
    const { groups } = await admin.look().catch(() => ({ groups: [] }));
    const group = groups.find((each) => each.groupId === groupId);
    last = JSON.stringify(group?.outlook ?? "no status");
    if (group?.outlook.spare !== 1) {
      return null;
    }
    // A stalled follower delays the view of the cluster, and the leader may have acquired the witness in that time.
    const status = await raft.status(cluster.node(group.leaderId)).catch(() => null);
    const own = status?.groups.find((each) => each.groupId === groupId);
    return own?.leaderId === group.leaderId && own.aloneMs === 0 ? group : null;
  };
  return until(() => `both replicas of group ${groupId}: ${last}`, isPair, 4 * TIMEOUT_MS);
}

async function rowOf({ admin }: Fixture, groupId: number): Promise<GroupRow | null> {
  const { groups } = await admin.look().catch(() => ({ groups: [] }));
  return groups.find((each) => each.groupId === groupId) ?? null;
}

async function isLeaderless(
  { raft }: Fixture,
  node: ClusterNode,
  groupId: number,
): Promise<true | null> {
  const { groups } = await raft.status(node, 1000).catch(() => ({ groups: [] }));
  const group = groups.find((each) => each.groupId === groupId);
  return group !== undefined && group.leaderlessMs > 0 ? true : null;
}

/** A topic of one partition with two replicas, under load. */
async function loadedPair(given: Fixture) {
  const topics = new TopicAdmin(given.raft, { timeoutMs: TIMEOUT_MS });
  const { groups } = await topics.create({ name: TOPIC, replicas: 2 });
  const [groupId = 0] = groups;
  return { groupId, load: new QueueLoad(given.raft, TOPIC) };
}

test(
  "a topic with two replicas keeps every message when either replica is killed, paused or partitioned",
  { timeout: 10 * TIMEOUT_MS * ROUNDS },
  async () => {
    const given = await fixture();
    const { cluster } = given;
    const { groupId, load } = await loadedPair(given);
    const members = async (): Promise<readonly [ClusterNode, ClusterNode, ClusterNode]> => {
      const { leaderId, voters } = await untilPair(given, groupId);
      const other = voters.find((id) => id !== leaderId) ?? 0;
      return [cluster.node(leaderId), cluster.node(other), cluster.node(6 - leaderId - other)];
    };
    for (let round = 0; round < ROUNDS; round++) {
      for (const victim of [0, 1] as const) {
        const killed = (await members())[victim];
        await killed.kill("SIGKILL");
        await load.advance();
        await killed.start();

        const paused = (await members())[victim];
        paused.pause();
        await load.advance();
        paused.resume();
      }
      const [leader, follower] = await members();
      cluster.cut(leader.nodeId, follower.nodeId);
      await load.advance();
      cluster.heal();

      const [lonely, companion, third] = await members();
      cluster.cut(lonely.nodeId, companion.nodeId);
      cluster.cut(lonely.nodeId, third.nodeId);
      await load.advance();
      cluster.heal();

      // The config group has no majority when the other replica needs to take over.
      const [gone, heir, voter] = await members();
      await voter.kill("SIGKILL");
      await gone.kill("SIGKILL");
      await until(`node ${heir.nodeId} knows no leader`, () => isLeaderless(given, heir, groupId));
      await voter.start();
      await load.advance();
      await gone.start();

      // Kill both replicas, and restart them in either order.
      for (const back of [0, 1] as const) {
        const pair = await members();
        const first = pair[back];
        const last = pair[back === 0 ? 1 : 0];
        await Promise.all([last.kill("SIGKILL"), first.kill("SIGKILL")]);
        await first.start();
        await last.start();
        await load.advance();
      }
    }
    expect(await load.check()).toMatch(/^\d+ events, 0 problems$/mu);
  },
);

test("a leader that is paused for three election timeouts is replaced, and the status shows the degraded group", async () => {
  const given = await fixture();
  const { groupId, load } = await loadedPair(given);
  const { leaderId, voters } = await untilPair(given, groupId);
  const other = voters.find((id) => id !== leaderId) ?? 0;
  const leader = given.cluster.node(leaderId);
  leader.pause();
  await load.advance();
  const degraded = await until("the status", async () => {
    const group = await rowOf(given, groupId);
    const isLong = (group?.outlook.aloneMs ?? 0) > 3 * ELECTION_MS;
    return isLong ? group : null;
  });
  expect(degraded).toMatchObject({ leaderId: other, outlook: { spare: 0 } });
  expect(degraded?.outlook.advice).toContain(`node ${other} has had the only copy of new entries`);
  leader.resume();
  await untilPair(given, groupId);
  await load.advance();
  expect(await load.check()).toMatch(/^\d+ events, 0 problems$/mu);
});

test("a two-replica group continues when its leader is partitioned only from the config group", async () => {
  const given = await fixture();
  const { cluster, raft } = given;
  const { groupId, load } = await loadedPair(given);
  const { leaderId, voters, outlook } = await untilPair(given, groupId);
  const third = cluster.nodes.find(({ nodeId }) => !voters.includes(nodeId))?.nodeId ?? 0;
  await new RaftAdmin(raft, CONFIG_GROUP_ID).transferLeadership(third);
  cluster.cut(leaderId, third);
  await load.advance();
  const group = await rowOf(given, groupId);
  expect(group).toMatchObject({ leaderId, outlook: { term: outlook.term, aloneMs: 0, spare: 1 } });
  cluster.heal();
  await load.advance();
  expect(await load.check()).toMatch(/^\d+ events, 0 problems$/mu);
});

test("leadership of a two-replica group is transferred under load, and no send fails", async () => {
  const given = await fixture();
  const { groupId, load } = await loadedPair(given);
  await load.advance();
  const { leaderId } = await untilPair(given, groupId);
  const { groups } = await given.admin.drain(leaderId);
  expect(groups.find((each) => each.groupId === groupId)?.leaderId).not.toBe(leaderId);
  await load.advance();
  expect(await load.check()).toMatch(/^\d+ events, 0 problems$/mu);
  expect(load.failures).toBe(0);
});

test("a group replaces a witness that may have lost state", async () => {
  const given = await fixture();
  const { cluster, raft, admin } = given;
  const { groupId } = await admin.groups.add({ kind: "tree", members: [2, 3], hasWitness: true });
  const tree = new KvClient(raft, { groupId, session: true });
  await tree.put("first", "1");
  const { leaderId } = await untilPair(given, groupId);
  const { entry } = await admin.groups.renewWitness(groupId);
  const wanted = "witness" in entry ? entry.witness : 0;
  await until("the new witness", async () => {
    const { groups } = await raft.status(cluster.node(leaderId));
    const { configuration } = groups.find((each) => each.groupId === groupId) ?? {};
    const isThere = configuration?.witnesses.join() === String(wanted);
    return isThere && configuration?.nextVoters.length === 0 ? true : null;
  });
  await untilPair(given, groupId);
  await cluster.node(leaderId).kill("SIGKILL");
  await tree.put("later", "2");
  expect(await tree.get("first")).toMatchObject({ kind: "value" });
});

test.each([
  ["the leader", 0],
  ["the follower", 1],
])("another node replaces %s that has lost its disk", async (_, victim) => {
  const given = await fixture();
  const { cluster, raft, admin } = given;
  const { groupId } = await admin.groups.add({ kind: "tree", members: [2, 3], hasWitness: true });
  const tree = new KvClient(raft, { groupId, session: true });
  await tree.put("first", "1");
  const { leaderId } = await untilPair(given, groupId);
  const lost = cluster.node(victim === 0 ? leaderId : 5 - leaderId);
  const kept = 5 - lost.nodeId;
  await lost.kill("SIGKILL");
  rmSync(lost.dataDir, { recursive: true });
  await tree.put("degraded", "2");
  const degraded = await until("the status", async () => {
    const group = await rowOf(given, groupId);
    return (group?.outlook.aloneMs ?? 0) > 0 ? group : null;
  });
  expect(degraded).toMatchObject({ leaderId: kept, outlook: { spare: 0 } });
  expect(degraded?.outlook.advice).toContain(`start node ${lost.nodeId}, or replace it`);

  const fresh = await cluster.startJoining();
  const nodeAddress = { nodeId: fresh.nodeId, host: fresh.host, port: fresh.port };
  await admin.replaceNode(lost.nodeId, nodeAddress);
  const { voters } = await untilPair(given, groupId);
  expect(new Set(voters)).toEqual(new Set([kept, fresh.nodeId]));

  // Check that the new replica has all data without the other one.
  await cluster.node(kept).kill("SIGKILL");
  await tree.put("later", "3");
  const found = await tree.batchGet(["first", "degraded", "later"]);
  expect(found.map((each) => each.isOk && each.node?.kind === "value")).toEqual([true, true, true]);
});
