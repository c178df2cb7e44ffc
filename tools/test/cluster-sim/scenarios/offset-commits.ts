import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, ConsumerGroups } from "@dt/mq";
import type { Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { scripted, until } from "../scripted-cluster.ts";

export const SCENARIOS: Scenarios = {
  "a member that regains its partition after an outage starts after its pending commit": scripted(
    async ({ endpoints, machines }) => {
      const mq = await connect(endpoints, { timeoutMs: 30_000 });
      await mq.createTopic("events");
      const topic = mq.topic<number>("events");
      await Promise.all([0, 1, 2].map((value) => topic.send(value)));
      const offsets: number[] = [];
      let isLost = false;
      const member = mq.group("readers", "events", {
        from: "earliest",
        onError: () => {},
        onRevoked: () => void (isLost = true),
      });
      const running = member.run(async ({ offset }) => {
        offsets.push(offset);
        await sleep(50);
      });
      await until("a message", () => offsets.length > 0);
      const restarts = machines.map((machine) => machine.takeDown("kill"));
      await sleep(1000);
      const commit = member.commit();
      await until("the loss of the partition", () => isLost, 25_000);
      // The coordinator then answers a read sooner than a commit.
      machines.forEach(({ disk }) => (disk.stallMs = 200));
      restarts.forEach((restart) => restart());
      assert.deepEqual(await commit, []);
      await topic.send(3);
      await until("the next message", () => offsets.includes(3));
      await member.close();
      await running;
      assert.deepEqual(offsets, [0, 1, 2, 3]);
      const group = await new ConsumerGroups(mq.raft).describe("readers");
      assert.equal(group?.partitions[0]?.offset, 4);
    },
  ),
};
