// Young data hides faults of a recovery, so drills first give a cluster a past.
import { globSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ClusterAdmin, restoreBackup, saveBackup } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { startCluster, type Cluster, type ClusterOptions } from "@dt/server";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { onTestFinished } from "vitest";

const settings = {
  storage: { segmentBytes: 64 << 10 },
  limits: { maxEntryBytes: 32 << 10 },
  snapshot: { everyEntries: 20, tailEntries: 0 },
};

/** Starts a cluster from a backup, with settings that let `age` compact its logs. */
export async function startRestored(options: ClusterOptions): Promise<Cluster> {
  const cluster = await startCluster({ settings, readyTimeoutMs: 2 * TIMEOUT_MS, ...options });
  onTestFinished(() => cluster.close());
  const { nodes } = cluster;
  await Promise.all(nodes.map((node) => node.kill()));
  const file = join(scratchDirectory(), "backup");
  const saved = await saveBackup(file, { dataDirs: nodes.map(({ dataDir }) => dataDir) });
  const members = nodes.map(({ nodeId, host, port }) => ({ nodeId, host, port }));
  let history: string | undefined;
  for (const { nodeId, dataDir } of nodes) {
    rmSync(dataDir, { recursive: true });
    const node = { clusterId: saved.cluster, nodeId, dataDir };
    ({ history } = await restoreBackup(file, { ...node, members, history }));
  }
  await Promise.all(nodes.map((node) => node.start()));
  await cluster.waitUntilServing();
  return cluster;
}

/** Moves each of these trees to one node and back, lets every voter lead it, and compacts its log. */
export async function age(cluster: Cluster, ...groupIds: number[]): Promise<void> {
  await using raft = new RaftClient({ endpoints: cluster.endpoints, timeoutMs: TIMEOUT_MS });
  const admin = new ClusterAdmin(raft, { timeoutMs: TIMEOUT_MS });
  const rows = (await admin.look()).groups.filter(({ groupId }) => groupIds.includes(groupId));
  for (const { groupId, kind, voters } of rows) {
    for (const members of groupId === 1 ? [] : [voters.slice(-1), voters]) {
      await admin.groups.change(groupId, { members });
      await admin.until(({ groups }) =>
        groups.some((row) => row.groupId === groupId && row.voters.length === members.length),
      );
    }
    for (const id of voters) {
      await admin.transfer(groupId, id);
    }
    const tree = new KvClient(raft, { groupId, flat: kind === "flat", session: true });
    const segments = (): string[] =>
      globSync(voters.map((id) => join(cluster.node(id).dataDir, `${groupId}/log/*.log`)));
    const young = new Set(segments());
    await until("the compaction", async () => {
      for (let count = 0; count < 20; count++) {
        await tree.put("filler", "x".repeat(3000));
      }
      return !segments().some((file) => young.has(file));
    });
  }
}
