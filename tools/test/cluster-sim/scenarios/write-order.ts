import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@dt/kv";
import { groupsOn } from "../../../src/cluster-sim/cluster/groups.ts";
import { between } from "../../../src/cluster-sim/runtime/network.ts";
import type { Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { scripted, until, type ScriptedCluster, type ScriptedNode } from "../scripted-cluster.ts";

type Move = (leader: ScriptedNode, cluster: ScriptedCluster) => Promise<unknown>;

const transfer: Move = async ({ nodeId }, cluster) =>
  assert.equal((await cluster.run(`cluster transfer ${(nodeId % 3) + 1}`)).code, 0);

/** A distant client always has several writes in flight while the leader moves. */
function keepsOrder(move: Move, session: boolean): Scenarios[string] {
  return scripted(async (cluster) => {
    const { endpoints, machines, terminal, world } = cluster;
    const kv = await connect(endpoints, { session });
    await kv.put("key", "first");
    world.network.impair(between([terminal], machines), { delayMs: 20 });
    const { nodeId } = await until("a leader", () => groupsOn(machines)[0]?.leader);
    const writes: Promise<number>[] = [];
    const timer = setInterval(() => writes.push(kv.put("key", "value")), 5);
    await move(cluster.node(nodeId), cluster);
    await sleep(500);
    clearInterval(timer);
    const revisions = await Promise.all(writes);
    assert.notEqual(groupsOn(machines)[0]?.leader?.nodeId, nodeId);
    assert.deepEqual(
      revisions.filter((each, at) => each < (revisions[at - 1] ?? 0)),
      [],
    );
  });
}

export const SCENARIOS: Scenarios = {
  "concurrent writes keep their order when the leadership is transferred": keepsOrder(
    transfer,
    false,
  ),
  "concurrent writes of a session keep their order when the leadership is transferred": keepsOrder(
    transfer,
    true,
  ),
  "concurrent writes keep their order when the leader stops": keepsOrder(
    (leader) => leader.stop(),
    false,
  ),
};
