import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@dt/mq";
import { groupsOn } from "../../../src/cluster-sim/cluster/groups.ts";
import type { Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { scripted, until } from "../scripted-cluster.ts";

export const SCENARIOS: Scenarios = {
  "a client keeps using its queue while the config group has no quorum": scripted(
    async (cluster) => {
      const mq = await connect(cluster.endpoints);
      await mq.createTopic("jobs", { replicas: 1 });
      const queue = mq.topic<string>("jobs").queue("main");
      await queue.send("before", { id: "before" });
      const { voters } = await until("the partition", () =>
        groupsOn(cluster.machines).find(({ subject }) => subject === "jobs"),
      );
      for (const node of cluster.nodes.filter(({ nodeId }) => !voters.includes(nodeId))) {
        await node.kill();
      }
      // The producer's periodic refresh fails meanwhile.
      await sleep(80_000);

      const job = await queue.send("during", { id: "during" });
      assert.partialDeepStrictEqual(await queue.status(), { waiting: 2, isExact: false });
      assert.equal(await queue.remove(job), true);
      // It could miss a new partition.
      await assert.rejects(queue.pause(), { code: "DT_RAFT_NO_LEADER" });
      const done = Promise.withResolvers<string>();
      void queue.worker().run(({ value }) => done.resolve(value));
      assert.equal(await Promise.race([done.promise, sleep(10_000)]), "before");
    },
  ),
};
