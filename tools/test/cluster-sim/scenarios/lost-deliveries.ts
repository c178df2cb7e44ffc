import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, type Job, type ReceivedMessage, type Worker } from "@dt/mq";
import { MqConnection } from "@dt/mq/internal";
import { RaftClient } from "@dt/raft";
import { inject } from "../../../src/cluster-sim/cluster/faults.ts";
import { groupsOn } from "../../../src/cluster-sim/cluster/groups.ts";
import { CUT } from "../../../src/cluster-sim/runtime/network.ts";
import type { Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { scripted, until, type ScriptedCluster, type ScriptedNode } from "../scripted-cluster.ts";

interface LostDelivery {
  readonly cluster: ScriptedCluster;
  readonly leader: ScriptedNode;
  readonly worker: Worker;
  /** Lets the leader's packets through again. */
  readonly heal: () => void;
  readonly startWorker: () => Worker;
}

/**
 * A worker holds one job, and the leader's response with the next one is held up. Soon after `fault`, each job
 * must have started once, on its only attempt.
 */
function afterLostDelivery(fault: (lost: LostDelivery) => unknown): Scenarios[string] {
  return scripted(async (cluster) => {
    const { endpoints, machines, world } = cluster;
    const mq = await connect(endpoints);
    await mq.createTopic("jobs");
    const queue = mq.topic<number>("jobs").queue("main");
    for (const value of [0, 1, 2, 3]) {
      await queue.send(value, { maxTries: 1 });
    }
    const { nodeId } = await until(
      "a leader",
      () => groupsOn(machines).find(({ subject }) => subject === "jobs")?.leader,
    );
    const leader = cluster.node(nodeId);
    const runs: string[] = [];
    const handle = async ({ offset }: ReceivedMessage, { tries }: Job): Promise<void> => {
      runs.push(`${offset}/${tries}`);
      await sleep([8000, 500][offset] ?? 0);
    };
    const startWorker = (): Worker => {
      const client = new MqConnection(new RaftClient({ endpoints, timeoutMs: 5000 }));
      const worker = client.worker("main", "jobs", { onError: () => {} });
      void worker.run(handle, { concurrency: 2 });
      return worker;
    };
    const worker = startWorker();
    await until("two jobs", () => runs.length === 2);
    await sleep(400);
    const heal = world.network.impair(
      (from, to) => from === leader.machine && !machines.some((each) => each === to),
      CUT,
    );
    await sleep(400);
    assert.equal(runs.length, 2);
    await fault({ cluster, leader, worker, heal, startWorker });
    await until(
      () => `all jobs after ${runs.join()}`,
      () => runs.length >= 4,
      5000,
    );
    await sleep(1000);
    assert.deepEqual(runs.toSorted(), ["0/1", "1/1", "2/1", "3/1"]);
  });
}

export const SCENARIOS: Scenarios = {
  "a lost delivery is repeated after the leader's crash": afterLostDelivery(({ leader, heal }) => {
    leader.machine.takeDown("power")();
    heal();
  }),

  "a lost delivery is repeated after the leader goes silent": afterLostDelivery(
    ({ cluster, leader }) => inject(cluster, "silence", [leader.machine]),
  ),

  "a lost delivery is repeated after a transfer of leadership": afterLostDelivery(({ leader }) =>
    leader.stop(),
  ),

  "a lost delivery is repeated after its call has timed out": afterLostDelivery(
    async ({ heal }) => {
      await sleep(5500);
      heal();
    },
  ),

  "a closing worker returns a lost delivery": afterLostDelivery(
    async ({ worker, heal, startWorker }) => {
      const closed = worker.close();
      await sleep(5500);
      heal();
      await closed;
      startWorker();
    },
  ),

  "a lost delivery uses no attempt if all nodes are down for longer than its lease":
    afterLostDelivery(async ({ cluster, heal, startWorker }) => {
      await Promise.all(cluster.nodes.map((node) => node.stop()));
      Array.from({ length: 4 }, startWorker);
      await sleep(40_000);
      heal();
      await Promise.all(cluster.nodes.map((node) => node.start()));
      await sleep(3000);
    }),

  "a wait for a result that starts during an outage outlasts it": scripted(async (cluster) => {
    const mq = await connect(cluster.endpoints);
    await mq.createTopic("jobs");
    const queue = mq.topic<number>("jobs").queue<number>("double");
    const job = await queue.send(21, { keepResult: true });
    const waiter = await connect(cluster.endpoints);
    await Promise.all(cluster.nodes.map((node) => node.stop()));
    const result = waiter.topic("jobs").queue("double").result(job);
    await sleep(40_000);
    await Promise.all(cluster.nodes.map((node) => node.start()));
    void queue.worker({ onError() {} }).run(({ value }) => 2 * value);
    assert.equal(await result, 42);
  }),
};
