import assert from "node:assert/strict";
import { connect } from "@dt/mq";
import { settle } from "../../../src/cluster-sim/checks/convergence.ts";
import { inject } from "../../../src/cluster-sim/cluster/faults.ts";
import { groupsOn } from "../../../src/cluster-sim/cluster/groups.ts";
import { age, SOON_COMPACTED } from "../../../src/cluster-sim/operator/aging.ts";
import { restoreBackup, saveBackup } from "../../../src/cluster-sim/operator/backup.ts";
import { loseMachines, recover } from "../../../src/cluster-sim/operator/recovery.ts";
import { startCluster, type Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { Application } from "../../../src/cluster-sim/workloads/application.ts";
import { TopicHistory } from "../../../src/cluster-sim/workloads/mq/topic-history.ts";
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

  async "a restore may lose a message whose send timed out before the backup and arrived after it"(
    world,
  ) {
    const cluster = await startCluster(world);
    await cluster.complete("mq topic create events");
    const app = new Application(cluster);
    const history = new TopicHistory(app, "events");
    await history.startConsumer(world.random("consumer"), 1);
    const send = (value: string, delayMs: number) =>
      app.client(value, async ({ process: { host } }) => {
        const producer = (await connect(cluster.endpoints)).producer({ timeoutMs: 500 });
        const call = (text: string) =>
          app.call(
            null,
            () => producer.send("events", text),
            (started) => history.onSent(value, text, started),
          );
        await call(`before ${value}`);
        world.network.impair((from) => from === host, { delayMs });
        assert.equal((await call(value)).outcome, delayMs > 0 ? "unknown" : "ok");
      });
    await send("late", 3000);
    await world.sleep(100);
    const backup = await saveBackup(cluster, false);
    await world.sleep(5000);
    await restoreBackup(cluster, backup);
    await send("new", 0);
    assert.deepEqual(await history.check(), []);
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
