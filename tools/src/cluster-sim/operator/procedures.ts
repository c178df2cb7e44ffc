import type { SimRandom } from "@dt/raft/testing";
import { settle } from "../checks/convergence.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { inject } from "../cluster/faults.ts";
import { groupsOn, type Group } from "../cluster/groups.ts";
import type { Machine } from "../cluster/machine.ts";
import { sample } from "../cluster/sample.ts";
import { restoreBackup, saveBackup } from "./backup.ts";
import { drawReplicas, recreateTopic, recreateTree, resize } from "./groups.ts";
import { editMembers, forgetVolumes, mistypeCommands, restoreOneNode } from "./mistakes.ts";
import { addNode, balance, raiseLevel, removeNode, replaceNode, restartNode } from "./nodes.ts";
import { loseMachines, recover } from "./recovery.ts";

type Steps = () => Promise<unknown>;

/** Looks at a settled cluster, and returns the steps at which faults are aimed. False if the procedure does not apply. */
type Procedure = (cluster: Cluster, random: SimRandom) => Steps | false | Promise<Steps | false>;

const MAX_NODES = 7;

/** What the operator of a random run does. */
export const PROCEDURES = {
  topic: (cluster, random) => async () => {
    for (let count = random.int(1, 2); count > 0; count--) {
      await recreateTopic(cluster, "scratch", random);
    }
  },
  tree(cluster, random) {
    const exists = groupsOn(cluster.machines).some(({ subject }) => subject === "tree");
    return cluster.machines.length > 2 && (() => recreateTree(cluster, exists, random));
  },
  resize(cluster, random) {
    const [, ...groups] = Map.groupBy(
      groupsOn(cluster.machines),
      ({ subject }) => subject,
    ).values();
    return (
      groups.length > 0 &&
      (() =>
        resize(cluster, random.pick(groups) as [Group, ...Group[]], drawReplicas(cluster, random)))
    );
  },
  add: (cluster, random) =>
    cluster.machines.length < MAX_NODES &&
    (() => addNode(cluster, cluster.machines.length > 2 && random.chance(0.4))),
  remove(cluster, random) {
    const { machines, layout, initialMembers } = cluster;
    const [{ voters }] = groupsOn(machines);
    const spare = machines.filter((each) =>
      layout.hasPods
        ? !initialMembers.includes(each)
        : voters.length > 3 || !voters.includes(each.nodeId),
    );
    return spare.length > 0 && (() => removeNode(cluster, random.pick(spare)));
  },
  replace: (cluster, random) =>
    !cluster.layout.hasPods &&
    cluster.machines.length > 2 &&
    (() => replaceNode(cluster, random.pick(cluster.machines))),
  balance: (cluster) => () => balance(cluster),
  drain: (cluster, random) => () => {
    const [machine, ...others] = sample(random, cluster.machines, random.pick([1, 2]));
    // The drain must wait while its groups need the node.
    cluster.world.after(3000, inject(cluster, "kill", others));
    return restartNode(cluster, machine as Machine);
  },
  zones: (cluster, random) =>
    cluster.layout.zones > 0 &&
    (() =>
      cluster.complete(
        `cluster set-leader-zones ${cluster.zoneOf(random.pick(cluster.machines))}`,
      )),
  level: (cluster) => cluster.maxLevel !== undefined && (() => raiseLevel(cluster)),
  backup: (cluster) => () => saveBackup(cluster, false),
  async restore(cluster, random) {
    // Running clients follow a new history only at the current level.
    await raiseLevel(cluster);
    return async () => {
      const backup = await saveBackup(cluster, random.chance(0.3));
      await settle(cluster);
      await cluster.world.sleep(random.int(0, 4000));
      await restoreBackup(cluster, backup);
    };
  },
  async recover(cluster, random) {
    const { machines } = cluster;
    if (machines.length === 1) {
      return false;
    }
    await raiseLevel(cluster);
    // Neighbors often fail together.
    const count = random.int(1, machines.length - 1);
    const neighbors = random.chance(0.3)
      ? machines.slice(0, count)
      : sample(random, machines, count);
    // The leader of two replicas can have the only copy of its last entries.
    const groups = groupsOn(machines);
    const pair = groups.find(({ hasWitness }) => hasWitness && random.chance(0.5))?.leader;
    // A leader that survives alone has entries which the others have replaced.
    const { leader } =
      groups.findLast(({ voters }) => voters.length > 2 && random.chance(0.15)) ?? {};
    const aimed =
      pair === undefined
        ? leader && machines.filter((each) => each !== leader.machine)
        : [pair.machine];
    const lost = aimed ?? neighbors;
    // The survivors should have different logs.
    const survivors = machines.filter((each) => !lost.includes(each));
    const lagging = sample(random, survivors, Number(survivors.length > 1 && random.chance(0.6)));
    const isolatedMs = aimed === undefined ? random.pick([0, 1000, 5000]) : 5000;
    const disaster = await loseMachines(cluster, lost, isolatedMs, lagging);
    return () => recover(cluster, disaster, random);
  },
  "edited-members": (cluster, random) =>
    !cluster.layout.hasPods &&
    (() => editMembers(cluster, random.pick(cluster.machines), random.chance(0.5))),
  async "unmounted-volume"(cluster, random) {
    const { machines, initialMembers, layout } = cluster;
    if (layout.hasPods || machines.length === 1) {
      return false;
    }
    const empty = sample(random, machines, random.int(1, machines.length - 1));
    if (initialMembers.length === 0 || !initialMembers.every((each) => empty.includes(each))) {
      const late = machines.filter((each) => !empty.includes(each) && random.chance(0.5));
      return () => forgetVolumes(cluster, empty, late);
    }
    // Only the later nodes know that the cluster exists, so no fault may hide them.
    await cluster.untilHealed();
    await settle(cluster);
    await forgetVolumes(cluster, empty, []);
    return () => settle(cluster);
  },
  "restored-node": (cluster) =>
    !cluster.layout.hasPods && cluster.machines.length > 1 && (() => restoreOneNode(cluster)),
  "wrong-argument": (cluster, random) =>
    cluster.machines.length > 1 && (() => mistypeCommands(cluster, random)),
} satisfies Record<string, Procedure>;
