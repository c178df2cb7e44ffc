import { expect, test } from "vitest";
import type { HeardCommit } from "../../src/core/log/log-state.ts";
import { KNOWN_LEVEL } from "../../src/entry/level-payload.ts";
import { MemoryLog } from "../../src/log/memory-log.ts";
import type { LogState } from "../../src/log/raft-log.ts";
import { forceMembers, planForcedMembers } from "../../src/node/recovery/forced-members.ts";
import { GroupCluster, ListMachine } from "./group-cluster.ts";
import { compact, items, started, write } from "./snapshot-cluster.test.kit.ts";

const SYNC_MS = 300;

const makeMachine = (): ListMachine => Object.assign(new ListMachine(), { servesStaleReads: true });

/** Returns the last commit record at the next start, as a file log does. */
class RecordingLog extends MemoryLog {
  readonly records: HeardCommit[] = [{ index: 0, term: 0 }];

  keepHeardCommit(heard: HeardCommit): void {
    this.records.push(heard);
  }

  override async open(): Promise<LogState> {
    return { ...(await super.open()), heardCommit: this.records.at(-1)! };
  }
}

test("a member records no commit index of its own until the log after a snapshot is durable", async () => {
  const cluster = await started(3, {}, [3]);
  const { group } = await cluster.leader();
  await write(cluster, group, 50);
  const { index, term } = await compact(cluster, group);

  const { clock } = cluster;
  const log = new RecordingLog({ defer: (task) => clock.setTimer(clock.nowMs() + SYNC_MS, task) });
  cluster.node(3).log = log;
  cluster.makeMachine = makeMachine;
  await cluster.start(3);
  await cluster.runUntil("the follower", () => items(cluster, 3).length === 50);
  await cluster.run(2 * SYNC_MS);

  // A file log cannot encode the unknown term of an entry before the snapshot.
  expect(log.records.flatMap(({ own }) => own ?? [])[0]).toEqual({ index, term });
});

test("a survivor that has applied more than a forced log follows that log after a restart", async () => {
  const cluster = new GroupCluster(3);
  cluster.makeMachine = makeMachine;
  for (const node of cluster.nodes) {
    node.log = new RecordingLog({ defer: (task) => cluster.clock.defer(task) });
  }
  await cluster.start();
  const { id: lost, group } = await cluster.leader();
  const [behind = 0, ahead = 0] = [1, 2, 3].filter((id) => id !== lost);
  await write(cluster, group, 1, "kept");
  await cluster.runUntil("the first write", () => items(cluster, behind).length === 1);
  await cluster.stop(behind);
  await write(cluster, group, 3, "dropped");
  await cluster.runUntil("all writes", () => items(cluster, ahead).length === 4);
  await cluster.stop(ahead);
  await cluster.stop(lost);

  const { log } = cluster.node(behind);
  const start = [1, 2, 3].map((id) => ({ nodeId: id, host: `host${id}`, port: 7000 + id }));
  const voters = start.filter(({ nodeId }) => nodeId !== lost);
  const wanted = { nodeId: behind, voters, start, snapshotConfig: null, wallMs: 1 };
  const forced = forceMembers(log, planForcedMembers(await log.open(), wanted));
  await cluster.run(10);
  await forced;
  const closed = log.close();
  await cluster.run(10);
  await closed;

  await cluster.start(behind, ahead);
  const survivor = cluster.node(ahead);
  await cluster.runUntil("the conflict", () => survivor.group?.stopped !== null);
  expect(survivor.group?.stopped?.code).toBe("DT_RAFT_INTERNAL");
  await cluster.stop(ahead);
  await cluster.start(ahead);
  await write(cluster, (await cluster.leader()).group, 1, "later");
  await cluster.runUntil("the later write", () => items(cluster, ahead).length === 2);
  expect(items(cluster, ahead)).toEqual(["kept0", "later0"]);
});

test.for([
  ["its last commit from before two restarts", true, 1],
  ["nothing if it has no record", false, 0],
] as const)("the first leader of a history reports %s", async ([, hasRecord, count]) => {
  const reported: number[] = [];
  const cluster = new GroupCluster(3, { maxLevel: KNOWN_LEVEL });
  cluster.makeMachine = () =>
    Object.assign(new ListMachine(), { onUncommittedTail: (at: number) => void reported.push(at) });
  for (const node of cluster.nodes) {
    node.log = new RecordingLog({ defer: (task) => cluster.clock.defer(task) });
  }
  await cluster.start();
  const { id, group } = await cluster.leader();
  await cluster.runUntil("the level", () => group.status().level === KNOWN_LEVEL);
  await write(cluster, group, 3);
  const { commitIndex } = group.status();
  for (const node of [1, 2, 3]) {
    await cluster.stop(node);
  }
  await cluster.start(id);
  await cluster.run(2000);
  // Unlike a member that serves stale reads, it applies nothing without a leader.
  expect(items(cluster, id)).toEqual([]);
  await cluster.stop(id);

  const log = cluster.node(id).log as RecordingLog;
  log.records.splice(hasRecord ? Infinity : 1);
  const start = [1, 2, 3].map((nodeId) => ({ nodeId, host: `host${nodeId}`, port: 7000 + nodeId }));
  const voters = start.filter(({ nodeId }) => nodeId === id);
  const newHistory = { level: KNOWN_LEVEL };
  const wanted = { nodeId: id, voters, start, snapshotConfig: null, wallMs: 1, newHistory };
  const forced = forceMembers(log, planForcedMembers(await log.open(), wanted)).then(() =>
    log.close(),
  );
  await cluster.run(20);
  await forced;
  for (let starts = 0; starts < 2; starts++) {
    await cluster.start(id);
    await cluster.runUntil("the kept writes", () => items(cluster, id).length === 3);
    await cluster.stop(id);
  }
  expect(reported).toEqual(Array.from({ length: count }, () => commitIndex));
});
