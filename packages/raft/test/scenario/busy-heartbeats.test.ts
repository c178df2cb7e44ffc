import { expect, test } from "vitest";
import { InputKind } from "../../src/core/input.ts";
import { MessageKind } from "../../src/core/message.ts";
import { SimCluster } from "../../testing/index.ts";
import { GOOD_LINK } from "../../testing/sim/network/sim-network.ts";
import { ledByFirst, messages } from "./cluster.test.kit.ts";

test("a busy group sends a third of the heartbeats without delaying its last commit", () => {
  const cluster = ledByFirst();
  const { heartbeatMs } = cluster.options;
  const heartbeats = messages([MessageKind.heartbeat], 1, 2);
  const intervals = 40;
  cluster.run(heartbeatMs);
  const sent = cluster.network.record();
  cluster.run(intervals * heartbeatMs);
  const idle = sent.filter(heartbeats).length;
  expect(idle).toBeGreaterThanOrEqual(intervals - 4);
  sent.length = 0;
  for (let writes = 0; writes < 2 * intervals; writes++) {
    cluster.write(1);
    cluster.run(heartbeatMs / 2);
  }
  const busy = sent.filter(heartbeats).length;
  expect(busy).toBeGreaterThanOrEqual(intervals / 4 - 1);
  expect(busy).toBeLessThanOrEqual(intervals / 3 + 1);
  const { lastIndex } = cluster.node(1).core;
  cluster.run(heartbeatMs / 2 + GOOD_LINK.delayMaxMs + 20);
  expect(cluster.nodes.map(({ core }) => core.commitIndex)).toEqual([
    lastIndex,
    lastIndex,
    lastIndex,
  ]);
});

test("a new leader that writes sends the first heartbeat after one interval", () => {
  const cluster = new SimCluster({ seed: 1, nodeCount: 3 });
  const { heartbeatMs } = cluster.options;
  cluster.electLeader(1);
  const sent = cluster.network.record();
  for (let writes = 0; writes < 10; writes++) {
    cluster.write(1);
    cluster.run(heartbeatMs / 8);
  }
  expect(sent.filter(messages([MessageKind.heartbeat], 1, 3)).length).toBe(1);
});

test("a follower whose appends were lost catches up within an interval while reads are confirmed", () => {
  const cluster = ledByFirst();
  const { heartbeatMs } = cluster.options;
  const leader = cluster.node(1);
  cluster.run(2.5 * heartbeatMs);
  leader.enqueue({ kind: InputKind.unreachable, peer: 3 });
  for (let reads = 0; reads < 12; reads++) {
    cluster.write(1);
    cluster.read(1);
    cluster.run(heartbeatMs / 8);
  }
  cluster.run(GOOD_LINK.delayMaxMs + 20);
  expect(cluster.node(3).core.lastIndex).toBe(leader.core.lastIndex);
});
