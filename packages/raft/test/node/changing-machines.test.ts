// What a state machine whose code changes between versions, such as that of dt/service, needs from its group.
import { describe, expect, test } from "vitest";
import { GroupCluster, ListMachine } from "./group-cluster.ts";
import { compact, items, started, write } from "./snapshot-cluster.test.kit.ts";

describe("a leader that announces long work", () => {
  async function announce(ms: number, workMs = 0) {
    const cluster = await started(3);
    const leader = await cluster.leader();
    void leader.group.postponeElections(ms);
    await cluster.run(200);
    await cluster.run(workMs);
    cluster.isolate(leader.id);
    const terms = () => new Set(cluster.nodes.map(({ group }) => group?.term));
    return { cluster, leader, terms };
  }

  test("keeps its leadership while it is silent, but no longer", async () => {
    const { cluster, leader, terms } = await announce(12_000);
    // Members close the connection to a silent peer.
    cluster.nodes.forEach(({ id }) => cluster.loseConnection(id, leader.id));
    await cluster.run(11_000);
    expect([leader.group.isLeader, terms().size]).toEqual([true, 1]);
    await cluster.runUntilOther(leader.id);
    await cluster.runUntil("the old leader to step down", () => !leader.group.isLeader);
  });

  test("is replaced without that delay if it refuses connections", async () => {
    const { cluster, leader, terms } = await announce(600_000);
    cluster.nodes.forEach(({ group }) => group !== leader.group && group?.onRefused(leader.id));
    await cluster.runUntilOther(leader.id);
    expect(terms().size).toBe(2);
  });

  test("is replaced without that delay if it has been heard since", async () => {
    const { cluster, leader, terms } = await announce(600_000, 7000);
    await cluster.runUntilOther(leader.id);
    expect(terms().size).toBe(2);
  });
});

test.each([
  [0, 2],
  [30_000, 1],
])(
  "a leader whose snapshot may pause it for %i ms is silent after it, which leaves %i terms",
  async (pauseMs, terms) => {
    const cluster = new GroupCluster(3).keepSnapshots();
    class Large extends ListMachine {
      snapshotPauseMs = () => pauseMs;
      override takeSnapshot(): ReturnType<ListMachine["takeSnapshot"]> {
        cluster.isolate(leader.id);
        return super.takeSnapshot();
      }
    }
    cluster.makeMachine = () => new Large();
    await cluster.start(1, 2, 3);
    const leader = await cluster.leader();
    await write(cluster, leader.group, 5);
    void leader.group.takeSnapshot();
    await cluster.runUntil("the snapshot", () => leader.machine.snapshotsTaken === 1);
    await cluster.run(10_000);
    expect(new Set(cluster.nodes.map(({ group }) => group?.term)).size).toBe(terms);
  },
);

test("a follower that lacks an entry before the first replayable one gets a snapshot, although the log has it", async () => {
  const cluster = new GroupCluster(3).keepSnapshots();
  const applied: string[][] = [];
  class Upgraded extends ListMachine {
    firstReplayableIndex = () => (this.items.includes("old4") ? 7 : 0);
    override applyBatch(...args: Parameters<ListMachine["applyBatch"]>): void {
      const before = this.items.length;
      super.applyBatch(...args);
      applied.push(this === cluster.node(3).machine ? this.items.slice(before) : []);
    }
  }
  cluster.makeMachine = () => new Upgraded();
  await cluster.start(1, 2);
  const { group } = await cluster.leader();
  await write(cluster, group, 5, "old");
  await cluster.runUntil("a snapshot on both members", () =>
    [1, 2].every((id) => cluster.node(id).machine.snapshotsTaken === 1),
  );
  await write(cluster, group, 1, "new");
  await cluster.start(3);
  await cluster.runUntil("the follower", () => items(cluster, 3).length === 6);
  expect(applied.flat()).toEqual(["new0"]);
});

test("a follower that awaits a digest continues after a snapshot has passed that entry", async () => {
  const cluster = await started(3, {}, [3]);
  const { group } = await cluster.leader();
  await write(cluster, group, 5);
  await compact(cluster, group);
  await write(cluster, group, 1, "later");
  await cluster.start(3);
  const reply = cluster.node(3).group?.onInspect({ incarnation: 1, digestIndex: 2 });
  await cluster.runUntil("the follower", () => items(cluster, 3).length === 6);
  expect((await reply)?.digest).toBeUndefined();
});

test("a session keeps no declined result, so a retry of the call is applied", async () => {
  const cluster = new GroupCluster(1);
  cluster.makeMachine = () => Object.assign(new ListMachine(), { declinedResult: 1 });
  await cluster.start();
  const { group } = await cluster.leader();
  const opening = cluster.openSession(group);
  await cluster.run(100);
  const results: string[] = [];
  for (let attempt = 0; attempt < 3; attempt++) {
    const outcome = cluster.call(group, { ...opening.key!, sequence: 1, answered: 1 }, "call");
    await cluster.run(100);
    results.push(outcome.text);
  }
  expect(results).toEqual(["result 1", "result 2", "result 2"]);
});

test("a replica that is known to be wrong gives up leadership, serves no read, and rejects a transfer", async () => {
  const cluster = await started(3);
  const wrong = await cluster.leader();
  Object.assign(wrong.machine, { outvotedIndex: 1 });
  expect([wrong.group.canReadNow(), cluster.read(wrong.group).text]).toEqual([
    false,
    "DT_RAFT_NOT_LEADER",
  ]);
  const { group } = await cluster.runUntilOther(wrong.id);
  await cluster.run(2000);
  await expect(group.transferLeadership(wrong.id)).rejects.toThrow("DT_RAFT_TRANSFER_FAILED");
  expect(group.successors().map(({ nodeId }) => nodeId)).not.toContain(wrong.id);
  expect(wrong.group.status().divergedIndex).toBe(1);
});
