import { expect, test } from "vitest";
import { MessageKind } from "../../src/core/message.ts";
import { GroupCluster } from "./group-cluster.ts";

test("a member with waiting callers applies a single write immediately, and others after the next heartbeat", async () => {
  const cluster = new GroupCluster(3, {
    electionTimeoutMinMs: 3000,
    electionTimeoutMaxMs: 4000,
    heartbeatMs: 1000,
    tickMs: 100,
  });
  await cluster.start();
  const leader = await cluster.leader();
  const [awaited, other] = cluster.nodes.filter(({ id }) => id !== leader.id);
  Object.assign(awaited!.machine, { isAwaited: true });
  let heartbeats = 0;
  cluster.onWay = (message) => {
    heartbeats += message.kind === MessageKind.heartbeat ? 1 : 0;
    return message;
  };
  await cluster.runUntil("heartbeats have just left", () => heartbeats >= 2);
  await cluster.run(50);
  const before = heartbeats;
  cluster.propose(leader.group, "x");
  await cluster.runUntil("it is applied", () => awaited!.machine.items.length === 1, 100);
  expect(heartbeats).toBe(before + 1);
  expect(other!.machine.items).toEqual([]);
  await cluster.runUntil("heartbeats", () => other!.machine.items.length === 1, 1100);
});
