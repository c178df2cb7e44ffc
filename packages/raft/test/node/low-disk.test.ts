import { expect, test } from "vitest";
import { GroupCluster } from "./group-cluster.ts";

async function fixture() {
  const cluster = new GroupCluster(3).enableQuiescence();
  await cluster.start();
  const leader = await cluster.leader();
  const follower = cluster.nodes.find(({ id }) => id !== leader.id) as typeof leader;
  const setLacking = (lacksSpace: boolean): void =>
    void Object.assign(follower.machine, { lacksSpace });
  const isQuiescent = (): boolean => cluster.quiescent.get(leader.id)?.count === 1;
  return { cluster, leader: leader.group, follower, setLacking, isQuiescent };
}

test("a leader learns whether its followers lack space, even in an idle group", async () => {
  const { cluster, leader, follower, setLacking, isQuiescent } = await fixture();
  setLacking(true);
  await cluster.runUntil("the leader knows", () => leader.lacksSpace);
  await cluster.run(60_000);
  expect([leader.lacksSpace, follower.group.lacksSpace]).toEqual([true, true]);
  const write = cluster.propose(leader, "for the program to decide");
  await cluster.runUntil("the write", () => write.text === "result 1");
  setLacking(false);
  await cluster.runUntil("there is space", () => !leader.lacksSpace);
  await cluster.runUntil("quiescence", isQuiescent);
});

test("an unreachable follower does not count as lacking space", async () => {
  const { cluster, leader, follower, setLacking } = await fixture();
  setLacking(true);
  await cluster.runUntil("the leader knows", () => leader.lacksSpace);
  cluster.isolate(follower.id);
  await cluster.runUntil("it does not count", () => !leader.lacksSpace);
});
