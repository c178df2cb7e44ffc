import assert from "node:assert/strict";
import { GroupAdmin } from "@dt/cluster";
import { RaftClient } from "@dt/raft";
import { settle } from "../../../src/cluster-sim/checks/convergence.ts";
import { inject } from "../../../src/cluster-sim/cluster/faults.ts";
import { groupsOn } from "../../../src/cluster-sim/cluster/groups.ts";
import { startCluster, type Scenarios } from "../../../src/cluster-sim/scenario.ts";

export const SCENARIOS: Scenarios = {
  async "a pod that still waits for its replicas does not undo its demotion"(world) {
    const cluster = await startCluster(world, { hasPods: true });
    await cluster.program(async () => {
      const admin = new GroupAdmin(new RaftClient({ endpoints: cluster.endpoints }));
      await admin.add({ kind: "tree", members: [3], replicas: 3 });
    });
    inject(cluster, "kill", cluster.machines.slice(2));
    const pod = cluster.addMachine();
    cluster.start(pod);
    await world.sleep(20_000);
    await cluster.complete(`cluster add ${pod.member} --observer`);
    await world.sleep(30_000);
    assert.deepEqual(groupsOn(cluster.machines)[0].leader?.configuration.observers, [pod.nodeId]);
  },

  async "pods that join at the same time all become voters"(world) {
    const cluster = await startCluster(world, { hasPods: true });
    // Each pod waits for the silent node's report, so all derive their changes from the same members.
    world.after(10_000, inject(cluster, "silence", cluster.machines.slice(2)));
    for (let count = 0; count < 4; count++) {
      cluster.start(cluster.addMachine());
      await world.sleep(200);
    }
    await settle(cluster);
    assert.equal(groupsOn(cluster.machines)[0].voters.length, 7);
  },

  async "concurrent dt cluster add commands do not remove each other's nodes"(world) {
    const cluster = await startCluster(world);
    const added = [cluster.addMachine(), cluster.addMachine()];
    added.forEach((machine) => cluster.start(machine));
    await Promise.all(added.map(({ member }) => cluster.complete(`cluster add ${member}`)));
    await settle(cluster);
    assert.equal(groupsOn(cluster.machines)[0].voters.length, 5);
  },

  async "a pod that is killed while it catches up becomes a voter, but a demoted pod stays an observer"(
    world,
  ) {
    const cluster = await startCluster(world, { hasPods: true });
    const pod = cluster.addMachine();
    const configuration = () => groupsOn(cluster.machines)[0].leader?.configuration;
    cluster.start(pod);
    while (configuration()?.members.length !== 4) {
      await world.sleep(0.1);
    }
    world.after(15_000, inject(cluster, "kill", [pod]));
    await settle(cluster);
    assert.deepEqual(configuration()?.observers, []);

    await world.sleep(2000);
    await cluster.complete(`cluster add ${pod.member} --observer`);
    inject(cluster, "kill", [pod])();
    await world.sleep(10_000);
    assert.deepEqual(configuration()?.observers, [pod.nodeId]);
  },
};
