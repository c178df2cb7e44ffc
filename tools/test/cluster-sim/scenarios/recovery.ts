import assert from "node:assert/strict";
import { settle } from "../../../src/cluster-sim/checks/convergence.ts";
import { inject } from "../../../src/cluster-sim/cluster/faults.ts";
import { groupsOn } from "../../../src/cluster-sim/cluster/groups.ts";
import { age, SOON_COMPACTED } from "../../../src/cluster-sim/operator/aging.ts";
import { restoreBackup, saveBackup } from "../../../src/cluster-sim/operator/backup.ts";
import { loseMachines, recover } from "../../../src/cluster-sim/operator/recovery.ts";
import { startCluster, type Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { underLoad } from "../../../src/cluster-sim/workloads/workloads.ts";

export const SCENARIOS: Scenarios = {
  async "the recovery of two replicas loses only the messages after the entry that its plan names"(
    world,
  ) {
    const cluster = await startCluster(world, { settings: SOON_COMPACTED });
    await underLoad(cluster, ["messages"], async () => {
      await age(cluster);
      await cluster.complete("cluster set-replicas 2 --topic events --yes");
      await settle(cluster);
      const leader = groupsOn(cluster.machines).find(({ hasWitness }) => hasWitness)?.leader;
      assert.ok(leader);
      await recover(
        cluster,
        await loseMachines(cluster, [leader.machine], 10_000),
        world.random("recovery"),
      );
      assert.match(world.story.join("\n"), /cluster recover --confirm/u);
    });
  },

  async "a data directory that a restore creates with its parents survives a power loss"(world) {
    const cluster = await startCluster(world);
    await cluster.complete("kv put key saved");
    await restoreBackup(cluster, await saveBackup(cluster, false));
    inject(cluster, "power", cluster.machines)();
    await settle(cluster);
    assert.match((await cluster.complete("kv get key")).stdout, /saved/u);
  },
};
