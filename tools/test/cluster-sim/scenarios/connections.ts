import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { ClusterAdmin } from "@dt/cluster";
import { connect, KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { RpcClient } from "@dt/rpc";
import { settle } from "../../../src/cluster-sim/checks/convergence.ts";
import { PLAIN_LAYOUT } from "../../../src/cluster-sim/cluster/layout.ts";
import { lookup } from "../../../src/cluster-sim/node/names.ts";
import { addNode, install, removeNode } from "../../../src/cluster-sim/operator/nodes.ts";
import type { World } from "../../../src/cluster-sim/runtime/world.ts";
import type { Scenarios } from "../../../src/cluster-sim/scenario.ts";
import {
  inProcess,
  scripted,
  ScriptedCluster,
  until,
  type ScriptedNode,
} from "../scripted-cluster.ts";

const DEAD = { delayMs: 10_000, error: "EAI_AGAIN" };

function clientOf({ host, port }: ScriptedNode): RpcClient {
  return new RpcClient({ address: { host, port } });
}

async function connectOnce(node: ScriptedNode): Promise<void> {
  await using client = clientOf(node);
  await client.connect({ timeoutMs: 0, signal: AbortSignal.timeout(1000) });
}

/** TLS is not simulated. A round trip of 400 ms gives the login as much time as both take at 300 ms. */
async function operateAtDistance(world: World, hasPods: boolean): Promise<void> {
  world.network.impair(() => true, { delayMs: 200 });
  const raft = { electionTimeoutMinMs: 3000, electionTimeoutMaxMs: 6000, heartbeatMs: 600 };
  const layout = { ...PLAIN_LAYOUT, hasPods, isSecured: true, settings: { raft } };
  const cluster = new ScriptedCluster(world, layout);
  await install(cluster, world.random("install"));
  await addNode(cluster, false);
  for (const line of [
    "kv put key value --exactly-once",
    "mq topic create orders --partitions 2",
    "mq produce orders first",
    "mq consume orders",
    "cluster status",
    "cluster groups",
    "cluster balance",
    "backup save /backup",
  ]) {
    assert.partialDeepStrictEqual(await cluster.dt(line), { code: 0 });
  }
  await removeNode(cluster, cluster.node(4).machine);
}

export const SCENARIOS: Scenarios = {
  "a client finds the leader while its calls expire faster than a round trip": scripted(
    async (cluster) => {
      cluster.world.network.impair(() => true, { delayMs: 10 });
      const kv = await connect(cluster.endpoints, { timeoutMs: 500 });
      await Promise.all(cluster.nodes.map((node) => node.kill()));
      let [served, slowestMs] = [0, 0];
      const load = setInterval(() => {
        const startMs = performance.now();
        kv.get("key").then(
          () => served++,
          () => (slowestMs = Math.max(slowestMs, performance.now() - startMs)),
        );
      }, 5);
      await sleep(1000);
      await Promise.all(cluster.nodes.map((node) => node.start()));
      await until("a response", () => served > 0, 10_000);
      clearInterval(load);
      assert.ok(slowestMs > 0 && slowestMs < 600, `a call failed after ${slowestMs} ms`);
    },
  ),

  "a client finds a recovered group although its endpoints and the group's members are lost":
    scripted(
      async (cluster) => {
        await new ClusterAdmin(cluster.client()).groups.add({
          groupId: 7,
          kind: "tree",
          members: [1, 2],
        });
        const raft = new RaftClient({ endpoints: "dt-1:7001,dt-2:7001", timeoutMs: 30_000 });
        const tree = new KvClient(raft, { groupId: 7 });
        await tree.put("key", "lost");
        await Promise.all([1, 2].map((nodeId) => cluster.node(nodeId).kill()));
        await sleep(8000);
        const plan = "node 1, node 2 will never start again; group 7 will start empty";
        await inProcess(cluster.complete(`cluster recover --confirm "${plan}"`));
        assert.equal(await tree.get("key"), null);
      },
      { nodes: 5 },
    ),

  "distant nodes with logins form a cluster, and a distant operator runs it": (world) =>
    operateAtDistance(world, false),

  "distant pods with logins bootstrap and join": (world) => operateAtDistance(world, true),

  "two dead names do not delay a node that restarts": scripted(
    async (cluster) => {
      for (const node of cluster.nodes.slice(0, 2)) {
        node.machine.lookup = DEAD;
        await node.kill();
      }
      await sleep(12_000);
      await cluster.node(3).kill();
      await cluster.node(3).start();
      assert.partialDeepStrictEqual(await cluster.run("kv put key value --timeout 7000"), {
        code: 0,
      });
    },
    { nodes: 5 },
  ),

  "two dead names delay neither other connections nor the application's lookups": scripted(
    async (cluster) => {
      for (const node of cluster.nodes.slice(0, 2)) {
        node.machine.lookup = DEAD;
        void assert.rejects(clientOf(node).connect({ timeoutMs: 0 }));
      }
      // The first lookups do not take turns.
      await sleep(DEAD.delayMs);
      for (let round = 0; round < 30; round++) {
        await connectOnce(cluster.node(3));
        const startMs = performance.now();
        await new Promise((resolve) => {
          lookup(cluster.node(3).host, {}, resolve);
        });
        assert.ok(performance.now() - startMs < 200);
        await sleep(1000);
      }
    },
  ),

  "a client keeps the last address while the resolver fails, until the name is deleted": scripted(
    async (cluster) => {
      const node = cluster.node(1);
      await using client = clientOf(node);
      const reconnect = async (): Promise<void> => {
        await client.closeConnections({ drainMs: 0 });
        await client.connect({ timeoutMs: 0, signal: AbortSignal.timeout(1000) });
      };
      await reconnect();
      for (const delayMs of [0, DEAD.delayMs]) {
        node.machine.lookup = { ...DEAD, delayMs };
        await reconnect();
        await assert.rejects(connectOnce(node));
      }
      await sleep(DEAD.delayMs);
      node.machine.lookup = { delayMs: 0, error: "ENOTFOUND" };
      await assert.rejects(reconnect(), { code: "DT_RPC_CONNECT" });
    },
    { nodes: 1 },
  ),

  "a new client waits for a slow resolver instead of using an earlier client's addresses": scripted(
    async (cluster) => {
      await (await connect(cluster.endpoints)).close();
      cluster.machines.forEach((machine) => (machine.lookup = { delayMs: 1500 }));
      const startMs = performance.now();
      await (await connect(cluster.endpoints)).close();
      assert.ok(performance.now() - startMs >= 1500);
    },
  ),

  "two clients with one slow name each connect at the same time": scripted(async (cluster) => {
    await Promise.all(
      cluster.nodes.slice(1).map(async ({ machine, host, port }) => {
        machine.lookup = { delayMs: 2700 };
        await using kv = await connect(`${host}:${port}`, { timeoutMs: 4000 });
        assert.ok(kv.raft.endpoints().length > 0);
      }),
    );
  }),

  "members connect although each lookup outlasts a connection attempt": scripted(
    async (cluster) => {
      for (const node of cluster.nodes) {
        node.machine.lookup = { delayMs: 3000 };
        await node.kill();
      }
      await Promise.all(cluster.nodes.map((node) => node.start()));
      await inProcess(settle(cluster));
      assert.partialDeepStrictEqual(await cluster.run("kv put key value --timeout 30000"), {
        code: 0,
      });
    },
  ),
};
