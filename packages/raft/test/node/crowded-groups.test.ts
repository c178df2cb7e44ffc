import { expect, test } from "vitest";
import { type Append, MessageKind } from "../../src/core/message.ts";
import { Crowd, CROWD_GROUPS } from "../../src/node/crowd.ts";
import type { GroupHooks } from "../../src/node/group-hooks.ts";
import { GroupCluster } from "./group-cluster.ts";

const HEARTBEAT_MS = 300;

async function started(isCrowded = true, hooks: GroupHooks = {}) {
  const cluster = new GroupCluster(3, { heartbeatMs: HEARTBEAT_MS });
  cluster.isCrowded = isCrowded;
  cluster.nodes.forEach(({ id }) => cluster.hooksOf.set(id, hooks));
  await cluster.start();
  const leader = await cluster.leader();
  const appends: Append[] = [];
  cluster.onWay = (message) => {
    if (message.kind === MessageKind.append && message.batches.length > 0) {
      appends.push(message);
    }
    return message;
  };
  const followers = cluster.nodes.filter(({ id }) => id !== leader.id);
  /** One after the other, each in 10 ms. */
  const write = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) {
      const outcome = cluster.propose(leader.group, `x${i}`);
      await cluster.run(10);
      expect(outcome.text).toMatch(/^result/);
    }
  };
  const sentTo = (id: number): number => appends.filter(({ to }) => to === id).length;
  return { cluster, leader, followers, write, sentTo };
}

test("a crowd is there when many groups wait for the disk at once, and for a second after", () => {
  const crowd = new Crowd();
  for (let i = 1; i < CROWD_GROUPS; i++) {
    crowd.enter(0);
  }
  crowd.leave();
  crowd.enter(0);
  expect(crowd.isThere(0)).toBe(false);
  crowd.enter(5);
  expect([crowd.isThere(1004), crowd.isThere(1005)]).toEqual([true, false]);
});

test("without a crowd each follower gets each entry by itself", async () => {
  const { followers, write, sentTo } = await started(false);
  await write(100);
  expect(followers.map(({ id }) => sentTo(id))).toEqual([100, 100]);
});

test("in a crowd no follower lags where the program listens to what is applied", async () => {
  const { followers, write, sentTo } = await started(true, { onApplied: () => {} });
  await write(100);
  expect(followers.map(({ id }) => sentTo(id))).toEqual([100, 100]);
  expect(followers.map(({ machine }) => machine.items.length)).toEqual([99, 99]);
});

test("in a crowd one follower gets few messages, and all have applied everything soon after", async () => {
  const { cluster, followers, write, sentTo } = await started();
  await write(100);
  const counts = followers.map(({ id }) => sentTo(id));
  expect(Math.max(...counts)).toBe(100);
  expect(Math.min(...counts)).toBeLessThan(10);
  await cluster.run(2 * HEARTBEAT_MS);
  expect(cluster.nodes.map(({ machine }) => machine.items.length)).toEqual([100, 100, 100]);
});

test("in a crowd a follower applies many entries at a time, unless somebody waits there", async () => {
  const { followers, write } = await started();
  const [awaited, other] = followers;
  Object.assign(awaited!.machine, { isAwaited: true });
  await write(50);
  const seen = new Set<number>();
  for (let i = 51; i <= 110; i++) {
    await write(1);
    expect(awaited!.machine.items).toHaveLength(i);
    seen.add(other!.machine.items.length);
  }
  expect(seen.size).toBeLessThan(10);
});

test("in a crowd a read at either follower sees the last write", async () => {
  const { cluster, followers, write } = await started();
  let written = 0;
  for (const { group, machine } of followers) {
    await write(25);
    written += 25;
    let seen = -1;
    const fail = (): void => expect.unreachable();
    group!.read({ ready: () => void (seen = machine.items.length), fail }, true);
    await cluster.run(20);
    expect(seen).toBe(written);
  }
});

test("in a crowd writes wait a heartbeat at most, once, for a follower that falls silent", async () => {
  const { cluster, leader, followers, write, sentTo } = await started();
  await write(50);
  cluster.isolate(followers.find(({ id }) => sentTo(id) === 50)!.id);
  const outcome = cluster.propose(leader.group, "late");
  await cluster.runUntil("it is applied", () => outcome.text !== "waits", HEARTBEAT_MS + 60);
  expect(outcome.text).toBe("result 51");
  await write(50);
});

test("in a crowd no acknowledged write is lost with the leader, though one follower lacks some", async () => {
  const { cluster, leader, followers, write } = await started();
  await write(55);
  const ends = followers.map(({ group }) => group!.status().lastIndex);
  expect(ends[0]).not.toBe(ends[1]);
  cluster.isolate(leader.id);
  await cluster.runUntilOther(leader.id);
  await cluster.run(2 * HEARTBEAT_MS);
  expect(followers.map(({ machine }) => machine.items.length)).toEqual([55, 55]);
});

test("in a crowd a follower takes over at once, also right after a change of members", async () => {
  const { cluster, leader, followers, write } = await started();
  await write(20);
  const [successor, observer] = followers;
  const { members } = leader.group.configuration;
  const changed = leader.group.changeMembers({
    voters: members.filter(({ nodeId }) => nodeId !== observer!.id),
    observers: members.filter(({ nodeId }) => nodeId === observer!.id),
  });
  const transferred = changed.then(() => leader.group.transferLeadership(successor!.id));
  await cluster.runUntil("it leads", () => successor!.group!.canReadNow(), HEARTBEAT_MS);
  expect(await transferred).toBe(successor!.id);
});
