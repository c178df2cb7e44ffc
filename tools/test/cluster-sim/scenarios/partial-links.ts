import assert from "node:assert/strict";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { scramCredentials } from "@dt/rpc";
import { settle } from "../../../src/cluster-sim/checks/convergence.ts";
import type { Cluster } from "../../../src/cluster-sim/cluster/cluster.ts";
import { inject } from "../../../src/cluster-sim/cluster/faults.ts";
import { groupsOn } from "../../../src/cluster-sim/cluster/groups.ts";
import type { Machine } from "../../../src/cluster-sim/cluster/machine.ts";
import { CUT } from "../../../src/cluster-sim/runtime/network.ts";
import { startCluster, type Scenarios } from "../../../src/cluster-sim/scenario.ts";

/** Adds tree 2, and returns its leader and its follower. Neither leads the config group. */
async function addPair(cluster: Cluster): Promise<[Machine, Machine]> {
  const others = cluster.machines.filter((each) => each !== leaderOf(cluster, 0));
  const ids = others.map(({ nodeId }) => nodeId).join();
  await cluster.complete(`cluster add-group --kind tree --id 2 --nodes ${ids} --replicas 2`);
  await settle(cluster);
  const leader = leaderOf(cluster, 1);
  return [leader, others.find((each) => each !== leader) ?? assert.fail()];
}

function leaderOf(cluster: Cluster, at: number): Machine {
  return groupsOn(cluster.machines)[at]?.leader?.machine ?? assert.fail("no leader");
}

function cutFromConfigLeader(cluster: Cluster, machine: Machine): void {
  const ends = new Set<unknown>([machine, leaderOf(cluster, 0)]);
  cluster.world.network.impair((from, to) => from !== to && ends.has(from) && ends.has(to), CUT);
}

function put(cluster: Cluster): Promise<number> {
  const { user, password = "" } = cluster.login("app");
  const rpc = user === undefined ? {} : { auth: scramCredentials(user, password) };
  return cluster.program(() => {
    const raft = new RaftClient({ endpoints: cluster.endpoints, timeoutMs: 20_000, rpc });
    return new KvClient(raft, { groupId: 2, session: true }).put("key", "value");
  });
}

export const SCENARIOS: Scenarios = {
  async "a leader that only sends does not acquire the witness that it has used before"(world) {
    const cluster = await startCluster(world);
    const [leader, follower] = await addPair(cluster);
    const restart = inject(cluster, "kill", [follower]);
    await put(cluster);
    restart();
    await settle(cluster);
    await put(cluster);
    world.network.impair((from, to) => to === leader && from !== leader, CUT);
    assert.equal(await put(cluster), 3);
    assert.equal(leaderOf(cluster, 1), follower);
  },

  async "a node that misses a change of permissions transfers its leadership"(world) {
    const cluster = await startCluster(world, { isSecured: true });
    const [leader, follower] = await addPair(cluster);
    await cluster.complete("auth grant app write / --group 2");
    cutFromConfigLeader(cluster, leader);
    await world.sleep(10_000);
    await put(cluster);
    await world.sleep(10_000);
    assert.equal(leaderOf(cluster, 1), leader);
    await cluster.complete("auth grant guest read public");
    await world.sleep(10_000);
    assert.equal(await put(cluster), 2);
    assert.equal(leaderOf(cluster, 1), follower);
  },

  async "such a node does not transfer its leadership to a drained node"(world) {
    const cluster = await startCluster(world, { isSecured: true });
    const [leader, follower] = await addPair(cluster);
    await cluster.complete(`cluster drain ${follower.nodeId} --yes`);
    await world.sleep(3000);
    const term = groupsOn(cluster.machines)[1]?.leader?.term;
    cutFromConfigLeader(cluster, leader);
    // The delay limits the rate of the client's retries.
    world.network.impair(() => true, { delayMs: 20 });
    await cluster.complete("auth grant app write / --group 2");
    await world.sleep(10_000);
    await assert.rejects(put(cluster), { code: /^DT_RAFT_(NO_LEADER|OUTCOME_UNKNOWN)$/u });
    assert.equal(groupsOn(cluster.machines)[1]?.leader?.term, term);
  },
};
