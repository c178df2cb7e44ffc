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

function cutFromConfigLeader(cluster: Cluster, machine: Machine): () => void {
  const ends = new Set<unknown>([machine, leaderOf(cluster, 0)]);
  return cluster.world.network.impair(
    (from, to) => from !== to && ends.has(from) && ends.has(to),
    CUT,
  );
}

function put(cluster: Cluster, value: string = "value"): Promise<number> {
  const { user, password = "" } = cluster.login("app");
  const rpc = user === undefined ? {} : { auth: scramCredentials(user, password) };
  return cluster.program(() => {
    const raft = new RaftClient({ endpoints: cluster.endpoints, timeoutMs: 20_000, rpc });
    return new KvClient(raft, { groupId: 2, session: true }).put("key", value);
  });
}

/** Grants and revokes while the leader of tree 2 misses the config group's entries, and once more after `heal`. */
async function followsPermissions(
  cluster: Cluster,
  leader: Machine,
  heal: () => void,
): Promise<void> {
  const change = async (command: string): Promise<void> => {
    await cluster.complete(`auth ${command} / --group 2`);
    await cluster.world.sleep(5100);
  };
  await change("grant app write");
  for (let i = 0; i < 5; i++) {
    await put(cluster);
    await cluster.world.sleep(3000);
  }
  await change("revoke app");
  await assert.rejects(put(cluster), { code: "DT_KV_DENIED" });
  const [config] = groupsOn(cluster.machines);
  const replica = config.replicas.find(({ machine }) => machine === leader);
  assert.ok((replica?.appliedIndex ?? Infinity) < (config.leader?.appliedIndex ?? 0));
  assert.equal(leaderOf(cluster, 1), leader);
  heal();
  await settle(cluster);
  await change("grant app write");
  await put(cluster);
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

  async "a leader that is cut off from the config group's leader follows the permissions"(world) {
    const cluster = await startCluster(world, { isSecured: true });
    const [leader, follower] = await addPair(cluster);
    await cluster.complete(`cluster drain ${follower.nodeId} --yes --no-require-quorum`);
    const heal = cutFromConfigLeader(cluster, leader);
    await followsPermissions(cluster, leader, heal);
  },

  async "a degraded leader with a wrong MTU follows the permissions"(world) {
    const cluster = await startCluster(world, { isSecured: true });
    const [leader] = await addPair(cluster);
    await cluster.complete("auth grant app write / --group 2");
    const heal = inject(cluster, "mtu", [leader]);
    // Only the leader has this entry, so no other node can take over.
    await put(cluster, "x".repeat(5000));
    // This entry blocks its replica of the config group, and the permissions no longer fit in a packet.
    await cluster.complete(`auth grant guest read ${"long/".repeat(150)}a`);
    await cluster.complete(`auth grant guest read ${"long/".repeat(150)}b`);
    await cluster.complete("auth revoke app / --group 2");
    await followsPermissions(cluster, leader, heal);
  },
};
