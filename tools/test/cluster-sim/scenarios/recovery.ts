import assert from "node:assert/strict";
import { settle } from "../../../src/cluster-sim/checks/convergence.ts";
import { inject } from "../../../src/cluster-sim/cluster/faults.ts";
import { restoreBackup, saveBackup } from "../../../src/cluster-sim/operator/backup.ts";
import { startCluster, type Scenarios } from "../../../src/cluster-sim/scenario.ts";

export const SCENARIOS: Scenarios = {
  async "a data directory that a restore creates with its parents survives a power loss"(world) {
    const cluster = await startCluster(world);
    await cluster.complete("kv put key saved");
    await restoreBackup(cluster, await saveBackup(cluster, false));
    inject(cluster, "power", cluster.machines)();
    await settle(cluster);
    assert.match((await cluster.complete("kv get key")).stdout, /saved/u);
  },
};
