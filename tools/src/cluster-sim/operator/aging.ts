// Young data hides faults of a recovery, so drills first give a cluster a past.
import { setTimeout as sleep } from "node:timers/promises";
import { GroupAdmin } from "@dt/cluster";
import { connect, KvClient } from "@dt/kv";
import { settle } from "../checks/convergence.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { inject } from "../cluster/faults.ts";
import { groupsOn, replicasOn } from "../cluster/groups.ts";
import type { Layout } from "../cluster/layout.ts";
import { DATA_DIR } from "../cluster/machine.ts";
import { Violation } from "../runtime/world.ts";
import { restoreBackup, saveBackup } from "./backup.ts";

/** The settings of a cluster that `age` can compact. */
export const SOON_COMPACTED: Layout["settings"] = {
  storage: { segmentBytes: 64 << 10 },
  limits: { maxEntryBytes: 32 << 10 },
  snapshot: { everyEntries: 20, tailEntries: 0 },
};

/** Restores a backup, moves every replica to the next node, compacts the trees' logs, and causes elections. */
export async function age(cluster: Cluster): Promise<void> {
  const { machines } = cluster;
  await restoreBackup(cluster, await saveBackup(cluster, false));
  const ids = machines.map(({ nodeId }) => nodeId);
  const groups = groupsOn(machines);
  const trees = groups.filter(({ subject }) => ["config", "tree", "flat"].includes(subject));
  await cluster.program(async () => {
    await using kv = await connect(cluster.endpoints, {
      ...cluster.login("admin"),
      timeoutMs: 30_000,
    });
    const { raft } = kv;
    for (const { groupId, voters } of groups.slice(1)) {
      const members = voters.map((id) => ids[(ids.indexOf(id) + 1) % ids.length] as number);
      await new GroupAdmin(raft).change(groupId, { members });
    }
    for (const { groupId, subject } of trees) {
      const tree = new KvClient(raft, { groupId, flat: subject === "flat", session: true });
      const isYoung = (): boolean =>
        replicasOn(machines).some((replica) => {
          const { disk } = replica.machine;
          const files =
            replica.groupId === groupId ? disk.filesIn(`${DATA_DIR}/${groupId}/log`) : [];
          return files.some(
            (path) => path.endsWith(".log") && disk.file(path).content().includes("<filler 0>"),
          );
        });
      for (let count = 0; count < 40 || isYoung(); count++) {
        if (count > 1000) {
          throw new Violation("usage", `the log of group ${groupId} is not compacted`);
        }
        await tree.put("filler", `<filler ${count}>`.padEnd(3000));
        await sleep(30);
      }
    }
  });
  await settle(cluster);
  for (const machine of machines.slice(0, 3)) {
    inject(cluster, "kill", [machine])();
    await settle(cluster);
  }
}
