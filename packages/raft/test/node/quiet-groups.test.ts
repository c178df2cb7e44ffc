import { describe, expect, test } from "vitest";
import { DEFAULT_GROUP_OPTIONS } from "../../src/node/group-options.ts";
import type { RaftGroup } from "../../src/node/raft-group.ts";
import { GroupCluster } from "./group-cluster.ts";

const LONG_MS = 60_000;

/** Three members that are in sync and have long been idle. */
async function quietGroup() {
  const cluster = new GroupCluster(3);
  await cluster.start();
  const { id, group } = await cluster.leader();
  const write = cluster.propose(group, "before");
  await cluster.runUntil("the write", () => write.text !== "waits");
  await cluster.run(LONG_MS);
  const others = cluster.nodes.filter((node) => node.id !== id);
  const [near, far] = others as [(typeof others)[0], (typeof others)[0]];
  return { cluster, id, leader: group, near, far };
}

function termsOf(cluster: GroupCluster): (number | undefined)[] {
  return cluster.nodes.map(({ group }) => group?.status().term);
}

describe("an idle group", () => {
  test("G9 wakes for a write, a read, a transfer and the loss of a member", async () => {
    const { cluster, id, leader, near, far } = await quietGroup();
    const terms = termsOf(cluster);
    const write = cluster.propose(leader, "after");
    await cluster.runUntil("the write", () => write.text !== "waits");
    await cluster.run(LONG_MS);
    const read = cluster.read(leader);
    await cluster.runUntil("the read", () => read.text !== "waits");
    expect([write.text, read.text, termsOf(cluster)]).toEqual(["result 2", "ready", terms]);
    await cluster.run(LONG_MS);
    const transfer = leader.transferLeadership(near.id);
    await cluster.runUntil("the next leader", () => near.group?.canReadNow() === true);
    expect(await transfer).toBe(near.id);
    await cluster.run(LONG_MS);
    cluster.isolate(near.id);
    const next = await cluster.runUntilOther(near.id);
    expect([id, far.id]).toContain(next.id);
  });

  test("G10 elects a new leader soon after the leader's host dies", async () => {
    const { cluster, id } = await quietGroup();
    const sinceMs = cluster.clock.nowMs();
    await cluster.stop(id);
    const { group } = await cluster.runUntilOther(id);
    expect(cluster.clock.nowMs() - sinceMs).toBeLessThan(3 * group.options.electionTimeoutMaxMs);
  });

  test("G11 loses no write that reached one follower before the leader was partitioned", async () => {
    const { cluster, id, leader, near, far } = await quietGroup();
    cluster.onWay = (message) =>
      [message.from, message.to].every((end) => end === id || end === far.id) ? null : message;
    const write = cluster.propose(leader, "to one");
    await cluster.runUntil("the write", () => write.text !== "waits");
    cluster.isolate(id);
    const next = await cluster.runUntilOther(id);
    expect([write.text, next.id]).toEqual(["result 2", near.id]);
    await cluster.runUntil("the other follower", () => far.machine.items.includes("to one"));
  });

  test("G9 becomes quiescent even if responses take longer than a tick", async () => {
    const cluster = new GroupCluster(3).enableQuiescence();
    cluster.travelMs = 2 * DEFAULT_GROUP_OPTIONS.tickMs;
    await cluster.start();
    const { group } = await cluster.leader();
    const areQuiescent = (): boolean =>
      [...cluster.quiescent.values()].every(({ count }) => count === 1);
    await cluster.runUntil("quiescence", areQuiescent);
    const write = cluster.propose(group, "after");
    await cluster.runUntil("the write", () => write.text !== "waits");
    expect(write.text).toBe("result 1");
  });

  test("G12 sends the commit index to a restarted follower", async () => {
    const { cluster, leader, far } = await quietGroup();
    await cluster.stop(far.id);
    const write = cluster.propose(leader, "meanwhile");
    await cluster.runUntil("the write", () => write.text !== "waits");
    await cluster.run(LONG_MS);
    await cluster.start(far.id);
    await cluster.runUntil("the follower", () => far.machine.items.includes("meanwhile"));
    const { commitIndex } = leader.status();
    expect((far.group as RaftGroup<number>).status()).toMatchObject({ commitIndex });
  });
});
