import { describe, expect, test } from "vitest";
import { MessageKind } from "../../src/core/message.ts";
import type { Write } from "../../src/core/output.ts";
import { MemoryLog } from "../../src/log/memory-log.ts";
import type { GroupOptions } from "../../src/node/group-options.ts";
import type { RaftGroup } from "../../src/node/raft-group.ts";
import { GroupCluster, ListMachine } from "./group-cluster.ts";
import { compact, SNAPSHOTS, write } from "./snapshot-cluster.test.kit.ts";

const KEEP = "keep from ";

/** A state machine whose log is its data, retained from the index in the last "keep from" entry. */
class JournalMachine extends ListMachine {
  firstRetainedIndex(): number {
    return Number(this.items.findLast((item) => item.startsWith(KEEP))?.slice(KEEP.length) ?? 1);
  }
}

/** A log whose writes can hang. */
class HangingLog extends MemoryLog {
  hangs = false;

  override write(work: Write, done: (error: Error | null) => void): void {
    if (!this.hangs) {
      super.write(work, done);
    }
  }
}

async function journals(
  size: number,
  away: number[] = [],
  options: GroupOptions = {},
): Promise<GroupCluster> {
  const cluster = new GroupCluster(size, { ...SNAPSHOTS, ...options }).keepSnapshots();
  cluster.makeMachine = () => new JournalMachine();
  await cluster.start(...cluster.nodes.map(({ id }) => id).filter((id) => !away.includes(id)));
  return cluster;
}

/** Alternates writes and snapshots. Returns the snapshot indexes. */
async function fill(cluster: GroupCluster, group: RaftGroup<number>): Promise<number[]> {
  const indexes: number[] = [];
  for (const name of ["a", "b", "c", "d", "e"]) {
    await write(cluster, group, 20, name);
    indexes.push((await compact(cluster, group)).index);
  }
  return indexes;
}

async function keepFrom(cluster: GroupCluster, group: RaftGroup<number>, index: number) {
  const outcome = cluster.propose(group, `${KEEP}${index}`);
  await cluster.runUntil("the mark", () => outcome.text.startsWith("result"));
  await cluster.run(600);
}

/** Reads a member's entries from `index` on, as a consumer would. */
async function readFrom(group: RaftGroup<number> | null, index: number): Promise<string[]> {
  const texts: string[] = [];
  for (let next = index; ;) {
    const { entries, nextIndex } = await group!.entries(next, 1000);
    if (nextIndex === next) {
      return texts;
    }
    texts.push(...entries.map(({ payload }) => payload.toString()));
    next = nextIndex;
  }
}

describe("a log that is the data", () => {
  test("S20 starts at entry 1 despite snapshots, until the state machine moves its start", async () => {
    const cluster = await journals(3);
    const { group } = await cluster.leader();
    const taken = await fill(cluster, group);
    for (const { log, snapshots } of cluster.nodes) {
      expect(log.firstIndex).toBe(1);
      expect((await snapshots!.open()).length).toBeLessThanOrEqual(taken.length);
    }
    const leader = cluster.node(group.nodeId);
    expect((await leader.snapshots!.open()).map(({ index }) => index)).toEqual(taken.toReversed());
    const [, second = 0, third = 0, fourth = 0, fifth = 0] = taken;
    await keepFrom(cluster, group, fourth);
    // The two newest snapshots before the retained index stay, as do all after it.
    expect(leader.log.firstIndex).toBe(second + 1);
    const kept = (await leader.snapshots!.open()).map(({ index }) => index);
    expect(kept).toEqual([fifth, fourth, third, second]);
  });

  test("S20 is fully replicated to a new member, which then leads and serves all of it", async () => {
    const cluster = await journals(3, [3]);
    const { id, group } = await cluster.leader();
    const [, second = 0, third = 0] = await fill(cluster, group);
    const mark = third + 5;
    await keepFrom(cluster, group, mark);
    expect(cluster.node(id).log.firstIndex).toBe(second + 1);
    const texts = await readFrom(group, mark);
    await cluster.start(3);
    const newest = group.status().lastIndex;
    const other = cluster.node(3);
    await cluster.runUntil("the member", () => other.group?.status().appliedIndex === newest);
    expect(other.log.firstIndex).toBe(third + 1);
    group.transferLeadership(3).catch(() => {});
    await cluster.runUntil("its lead", () => other.group?.canReadNow() === true);
    await cluster.stop(id);
    expect(await readFrom(other.group, mark)).toEqual(texts);
  });

  test("S20 needs no snapshot for a new member as long as it begins at entry 1", async () => {
    const cluster = await journals(3, [3]);
    const { group } = await cluster.leader();
    await fill(cluster, group);
    await cluster.start(3);
    const newest = group.status().lastIndex;
    const other = cluster.node(3);
    await cluster.runUntil("the member", () => other.group?.status().appliedIndex === newest);
    expect(await other.snapshots!.open()).toEqual([]);
    expect(await readFrom(other.group, 1)).toEqual(await readFrom(group, 1));
  });

  test("S20 reaches a member that lags before its start, using an earlier snapshot if one is corrupt", async () => {
    const cluster = await journals(3);
    const { id, group } = await cluster.leader();
    await write(cluster, group, 10);
    const lagging = id === 3 ? 2 : 3;
    await cluster.stop(lagging);
    const [, second = 0, third = 0] = await fill(cluster, group);
    const mark = third + 5;
    await keepFrom(cluster, group, mark);
    const leader = cluster.node(id);
    const [damaged] = (await leader.snapshots!.open()).filter(({ index }) => index === third);
    leader.snapshots!.damage(damaged!.id, 30);
    await cluster.start(lagging);
    const newest = group.status().lastIndex;
    const other = cluster.node(lagging);
    await cluster.runUntil("the member", () => other.group?.status().appliedIndex === newest);
    expect(other.log.firstIndex).toBe(second + 1);
    expect(await readFrom(other.group, mark)).toEqual(await readFrom(group, mark));
  });

  test("S20 stays complete on a lagging member that asks for a snapshot, if the leader has only later ones", async () => {
    const cluster = await journals(3, [3]);
    const { id, group } = await cluster.leader();
    const [, , third = 0] = await fill(cluster, group);
    const mark = third + 5;
    await keepFrom(cluster, group, mark);
    const other = cluster.node(3);
    cluster.onWay = (message) =>
      message.to === 3 && message.kind === MessageKind.append && other.log.firstIndex > 1
        ? null
        : message;
    await cluster.start(3);
    await cluster.runUntil("the snapshot", () => other.group?.status().appliedIndex === third);
    await cluster.stop(3);
    for (const { snapshots } of [other, cluster.node(id)]) {
      const damaged = (await snapshots!.open()).find(({ index }) => index === third);
      snapshots!.damage(damaged!.id, 30);
    }
    await cluster.start(3);
    await cluster.run(2000);
    cluster.onWay = (message) => message;
    const newest = group.status().lastIndex;
    await cluster.runUntil("the member", () => other.group?.status().appliedIndex === newest);
    expect(other.log.firstIndex).toBe(third + 1);
    expect(await readFrom(other.group, mark)).toEqual(await readFrom(group, mark));
  });

  test("S20 reaches a new member through another leader, if the leader has only later snapshots", async () => {
    const cluster = await journals(3, [3]);
    const { id, group } = await cluster.leader();
    const [, , third = 0] = await fill(cluster, group);
    const mark = third + 5;
    await keepFrom(cluster, group, mark);
    const { snapshots } = cluster.node(id);
    for (const early of (await snapshots!.open()).filter(({ index }) => index < mark)) {
      snapshots!.damage(early.id, 30);
    }
    await cluster.start(3);
    const newest = group.status().lastIndex;
    const other = cluster.node(3);
    await cluster.runUntil("the member", () => other.group!.status().appliedIndex >= newest);
    expect(await readFrom(other.group, mark)).toEqual(await readFrom(group, mark));
  });

  test("S20 lets a leader with only later snapshots promote an observer, on a transport without inspect", async () => {
    const cluster = await journals(2);
    const { id, group } = await cluster.leader();
    const { members } = group.configuration;
    const demoted = group.changeMembers({
      voters: members.filter(({ nodeId }) => nodeId === id),
      observers: members.filter(({ nodeId }) => nodeId !== id),
    });
    const [, , mark = 0] = await fill(cluster, group);
    await demoted;
    await keepFrom(cluster, group, mark);
    await cluster.stop(id);
    const { snapshots } = cluster.node(id);
    for (const early of (await snapshots!.open()).filter(({ index }) => index < mark)) {
      await snapshots!.remove(early.id);
    }
    cluster.wrapTransport = (transport) => {
      delete transport.inspect;
      return transport;
    };
    await cluster.start(id);
    const outcome = (await cluster.leader()).group
      .changeMembers({ voters: members, observers: [] }, { timeoutMs: 1000 })
      .then(() => "promoted", String);
    await cluster.run(1500);
    expect(await outcome).toBe("promoted");
  });

  test("S20 stays complete across a restart from the newest snapshot", async () => {
    const cluster = await journals(1);
    const { group } = await cluster.leader();
    const taken = await fill(cluster, group);
    const texts = await readFrom(group, 1);
    await cluster.stop(1);
    await cluster.start(1);
    const { group: again, log, snapshots } = await cluster.leader();
    await cluster.run(500);
    expect(log.firstIndex).toBe(1);
    expect(await snapshots!.open()).toHaveLength(taken.length);
    expect((await readFrom(again, 1)).slice(0, texts.length)).toEqual(texts);
  });

  test("S20 stays complete when a node crashes after a snapshot that is ahead of its disk", async () => {
    const cluster = new GroupCluster(3, SNAPSHOTS).keepSnapshots();
    cluster.makeMachine = () => new JournalMachine();
    const logs = cluster.nodes.map(() => new HangingLog());
    for (const [i, node] of cluster.nodes.entries()) {
      node.log = logs[i]!;
    }
    await cluster.start();
    const { id, group } = await cluster.leader();
    await write(cluster, group, 10);
    await cluster.run(100);
    logs[id - 1]!.hangs = true;
    await write(cluster, group, 10);
    const { appliedIndex, durableIndex } = group.status();
    expect(durableIndex).toBeLessThan(appliedIndex);
    group.takeSnapshot().catch(() => {}); // The crash comes first.
    await cluster.run(100);
    await cluster.stop(id);
    logs[id - 1]!.hangs = false;
    await cluster.start(id);
    const { machine, log } = cluster.node(id);
    await cluster.runUntil("all entries", () => machine.items.length === 20);
    expect(log.firstIndex).toBe(1);
  });
});

describe("removing a replica of a log that is the data", () => {
  async function remove(
    cluster: GroupCluster,
    group: RaftGroup<number>,
    id: number,
    timeoutMs: number,
  ): Promise<string> {
    const voters = group.configuration.members.filter(({ nodeId }) => nodeId !== id);
    const outcome = group
      .changeMembers({ voters, observers: [] }, { timeoutMs })
      .then(() => "removed", String);
    await cluster.run(timeoutMs + 500);
    return outcome;
  }

  test.each([[4], [4, 5]])("does not time out because of silent members (%#)", async (...away) => {
    const cluster = await journals(5, away);
    const { group } = await cluster.leader();
    cluster.travelMs = 10;
    // An inspection times out after 100 ms.
    expect(await remove(cluster, group, 4, 80)).toBe("removed");
  });

  test("is rejected by an incomplete leader that has applied nothing in its term yet", async () => {
    const cluster = await journals(2);
    await write(cluster, (await cluster.leader()).group, 20);
    await cluster.run(500);
    const node = cluster.node(1);
    await compact(cluster, node.group!);
    await cluster.stop(1);
    await cluster.stop(2);
    await node.log.open();
    node.log.dropHead(10);
    await cluster.run(50);
    await node.log.close();
    cluster.optionsOf.set(2, { electionTimeoutMinMs: 8000, electionTimeoutMaxMs: 9000 });
    cluster.travelMs = 30;
    await cluster.start();
    await cluster.runUntil("its lead", () => node.group!.isLeader);
    expect(await remove(cluster, node.group!, 2, 2000)).toContain("node 2 must stay");
  });
});
