import { expect, test } from "vitest";
import { EntryType, recordType } from "../../src/entry/record.ts";
import { MemoryLog } from "../../src/log/memory-log.ts";
import type { Write } from "../../src/core/output.ts";
import { MessageKind } from "../../src/core/message.ts";
import { GroupCluster } from "./group-cluster.ts";

const levels = (cluster: GroupCluster): (number | undefined)[] =>
  cluster.nodes.map(({ group }) => group?.status().level);

/** Members of the earlier version report no feature level. */
function withOldMember(cluster: GroupCluster, id: number): void {
  cluster.optionsOf.set(id, { maxLevel: 0 });
}

test("the feature level rises when all members support it, and never falls", async () => {
  const cluster = new GroupCluster(3, { maxLevel: 1 }).keepSnapshots();
  withOldMember(cluster, 3);
  await cluster.start();
  const first = await cluster.leader();
  await cluster.run(20_000);
  expect(levels(cluster)).toEqual([0, 0, 0]);
  expect(first.group.status().lastIndex).toBe(1);
  cluster.optionsOf.clear();
  await cluster.stop(3);
  await cluster.start(3);
  await cluster.runUntil("the level", () => levels(cluster).every((level) => level === 1));
  // The level survives restarts, leader changes and a member with a lower maxLevel.
  withOldMember(cluster, 1);
  for (const id of [1, 2, 3]) {
    await cluster.stop(id);
    await cluster.start(id);
    await cluster.leader();
    await cluster.runUntil("the level", () => levels(cluster).every((level) => level === 1));
  }
});

test("a silent member holds the level back, because it may return with an earlier version", async () => {
  const cluster = new GroupCluster(3, { maxLevel: 1 });
  cluster.assumedLevel = undefined;
  await cluster.start(1, 2);
  const { group } = await cluster.leader();
  await cluster.run(20_000);
  expect(group.status().level).toBe(0);
});

test("snapshots carry the level to a member that lags, and over a restart", async () => {
  const cluster = new GroupCluster(3, {
    maxLevel: 1,
    snapshotTailEntries: 0,
    snapshotKeep: 1,
  }).keepSnapshots();
  await cluster.start();
  const leader = await cluster.leader();
  await cluster.runUntil("the level", () => levels(cluster).every((level) => level === 1));
  const late = cluster.nodes.find(({ id }) => id !== leader.id)!;
  await cluster.stop(late.id);
  for (let i = 0; i < 10; i++) {
    cluster.propose(leader.group, `item ${i}`);
    await cluster.run(50);
  }
  const taken = leader.group.takeSnapshot();
  await cluster.run(1000);
  await taken;
  expect(leader.log.firstIndex).toBeGreaterThan(10);
  for (const id of [late.id, leader.id]) {
    await cluster.stop(id);
    await cluster.start(id);
    await cluster.runUntil("the state", () => cluster.node(id).machine.items.length === 10);
    expect(cluster.node(id).group?.status().level).toBe(1);
  }
});

/** Records level changes and writes. */
class PromisingLog extends MemoryLog {
  level = 0;
  readonly events: string[] = [];
  raised: () => void = () => {};

  raiseLevel(level: number): Promise<void> {
    this.events.push(`promises ${level}`);
    return new Promise((resolve) => {
      this.raised = () => {
        this.level = level;
        resolve();
      };
    });
  }

  override write(write: Write, done: (error: Error | null) => void): void {
    const hasLevel = write.batches.some(({ bytes }) => recordType(bytes, 0) === EntryType.level);
    if (hasLevel) {
      this.events.push("stores it");
    }
    super.write(write, done);
  }
}

test("no entry of a level is stored or acknowledged before the log locks out earlier versions", async () => {
  const cluster = new GroupCluster(3, { maxLevel: 1 });
  const logs = cluster.nodes.map((node) => {
    const log = new PromisingLog({ defer: (task) => cluster.clock.defer(task) });
    node.log = log;
    return log;
  });
  await cluster.start();
  await cluster.runUntil("the question", () => logs.every(({ events }) => events.length > 0));
  await cluster.run(1000);
  expect(logs.map(({ events }) => events)).toEqual(logs.map(() => ["promises 1"]));
  expect(levels(cluster)).toEqual([0, 0, 0]);
  logs.forEach((log) => log.raised());
  await cluster.runUntil("the level", () => levels(cluster).every((level) => level === 1));
  expect(logs.map(({ events }) => events)).toEqual(logs.map(() => ["promises 1", "stores it"]));
});

test("messages of the earlier version, without trailing fields, hold the level back", async () => {
  const cluster = new GroupCluster(3, { maxLevel: 1 });
  cluster.assumedLevel = undefined;
  cluster.onWay = (message) => {
    if (message.kind !== MessageKind.heartbeatReply || message.from !== 2) {
      return message;
    }
    const { kind, from, to, term, sentAtMs, readToken } = message;
    return { kind, from, to, term, sentAtMs, readToken };
  };
  await cluster.start();
  await cluster.leader();
  await cluster.run(10_000);
  const leaderId = cluster.nodes.find(({ group }) => group?.status().role === "leader")?.id;
  expect(levels(cluster)).toEqual(leaderId === 2 ? [1, 1, 1] : [0, 0, 0]);
});
