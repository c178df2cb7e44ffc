import { describe, expect, test } from "vitest";
import { GroupCluster, ListMachine } from "./group-cluster.ts";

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

describe("a group that pauses full replicas", () => {
  async function pausing() {
    const cluster = new GroupCluster(3).enableQuiescence();
    cluster.makeMachine = () => Object.assign(new ListMachine(), { deletedBeforeIndex: () => 0 });
    await cluster.start();
    const leader = await cluster.leader();
    const [first, second] = cluster.nodes.filter(({ id }) => id !== leader.id);
    const setLacking = (id: number, lacksSpace: boolean): void =>
      void Object.assign(cluster.node(id).machine, { lacksSpace });
    const write = async (text: string): Promise<string> => {
      const outcome = cluster.propose((await cluster.leader()).group, text);
      await cluster.runUntil("the write", () => outcome.text !== "waits");
      await cluster.run(1000);
      return outcome.text;
    };
    setLacking(first!.id, true);
    await cluster.runUntil("the pause", () => leader.group.pausedReplicas().length > 0);
    return { cluster, leader, full: first!, other: second!, setLacking, write };
  }

  test("continues without one, which catches up when it has space", async () => {
    const { cluster, leader, full, setLacking, write } = await pausing();
    expect(leader.group.lacksSpace).toBe(false);
    expect(await write("a")).toBe("result 1");
    expect(full.machine.items).toEqual([]);
    expect(leader.group.successors().map(({ nodeId }) => nodeId)).not.toContain(full.id);
    setLacking(full.id, false);
    await cluster.runUntil("it has caught up", () => full.machine.items.length === 1);
    expect(leader.group.pausedReplicas()).toEqual([]);
  });

  test("lacks space with two, and still commits without the backlog of the first", async () => {
    const { cluster, leader, full, other, setLacking, write } = await pausing();
    await write("a");
    setLacking(other.id, true);
    await cluster.runUntil("no quorum has space", () => leader.group.lacksSpace);
    expect(await write("trim")).toBe("result 2");
    expect(leader.group.pausedReplicas()).toEqual([full.id]);
  });

  test("resumes it when the other follower fails", async () => {
    const { cluster, leader, full, other, write } = await pausing();
    await write("a");
    cluster.isolate(other.id);
    expect(await write("trim")).toBe("result 2");
    expect([leader.group.lacksSpace, full.machine.items]).toEqual([true, ["a", "trim"]]);
  });

  test("moves an idle leadership away from one, and lacks no space meanwhile", async () => {
    const { cluster, leader, full, setLacking } = await pausing();
    setLacking(full.id, false);
    await cluster.run(60_000);
    setLacking(leader.id, true);
    cluster.propose(leader.group, "a");
    await cluster.runUntil("the transfer", () => {
      expect(leader.group.isLeader && leader.group.lacksSpace).toBe(false);
      return !leader.group.isLeader;
    });
    const next = await cluster.runUntilOther(leader.id);
    await cluster.runUntil("the pause", () => next.group.pausedReplicas().includes(leader.id));
  });
});
