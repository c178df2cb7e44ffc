import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { ClusterAdmin } from "@dt/cluster";
import { KNOWN_FEATURE_LEVEL } from "@dt/raft";
import { settle } from "../../../src/cluster-sim/checks/convergence.ts";
import { replicasOn } from "../../../src/cluster-sim/cluster/groups.ts";
import { PLAIN_LAYOUT } from "../../../src/cluster-sim/cluster/layout.ts";
import { install } from "../../../src/cluster-sim/operator/nodes.ts";
import type { Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { inProcess, ScriptedCluster, until } from "../scripted-cluster.ts";
import { expectRun } from "./rolling-restart.ts";

const OLD_LEVEL = KNOWN_FEATURE_LEVEL - 1;
/** Long enough for groups to become quiescent. */
const IDLE_MS = 10_000;

export const SCENARIOS: Scenarios = {
  "old, new and quiescent groups rise with the last node, which the status names": async (
    world,
  ) => {
    const cluster = new ScriptedCluster(world, PLAIN_LAYOUT);
    cluster.maxLevel = OLD_LEVEL;
    await install(cluster, world.random("install"));
    const areAllAt = (wanted: number): boolean =>
      replicasOn(cluster.machines).every(({ level }) => level === wanted);
    await cluster.program(async () => {
      const { groups } = new ClusterAdmin(cluster.client());
      await groups.add({ kind: "tree", members: [1, 2] });
      cluster.maxLevel = undefined;
      await cluster.node(1).restart();
      await cluster.node(2).restart();
      await inProcess(settle(cluster));
      await groups.add({ kind: "tree", members: [1] });
      await expectRun(
        cluster,
        "cluster status",
        0,
        /level \d+, held back by node 3 \(raft.maxLevel\)\n/u,
      );
      await cluster.node(3).stop();
      await sleep(IDLE_MS);
      await expectRun(cluster, "cluster status", 0, /held back by node 3 \(no response\)\n/u);
      assert.ok(areAllAt(OLD_LEVEL));
      await cluster.node(3).start();
      await until("all groups have risen", () => areAllAt(KNOWN_FEATURE_LEVEL), IDLE_MS);
      const { stdout } = await cluster.run("cluster status -o json");
      const { featureLevel } = JSON.parse(stdout) as { featureLevel: unknown };
      assert.deepEqual(featureLevel, { level: KNOWN_FEATURE_LEVEL, heldBackBy: [] });
    });
  },
};
