import { describe, expect, test } from "vitest";
import { type Message, MessageKind } from "../../src/core/message.ts";
import type { Write } from "../../src/core/output.ts";
import { MemoryLog } from "../../src/log/memory-log.ts";
import { NO_SPACE_CODE } from "../../src/log/raft-log.ts";
import type { GroupOptions } from "../../src/node/group-options.ts";
import { Ticker } from "../../src/node/scheduler/ticker.ts";
import { GroupCluster, Outcome } from "./group-cluster.ts";

/** A disk that may be full, slow, or hang. */
class BadDisk extends MemoryLog {
  isFull = false;
  syncMs = 0;
  readonly #clock: GroupCluster["clock"];

  constructor(clock: GroupCluster["clock"]) {
    super({ defer: (task) => clock.setTimer(clock.nowMs() + this.syncMs, task) });
    this.#clock = clock;
  }

  override write(change: Write, done: (error: Error | null) => void): void {
    if (this.isFull) {
      const error = Object.assign(new Error("full"), { code: NO_SPACE_CODE });
      this.#clock.defer(() => done(error));
    } else {
      super.write(change, done);
    }
  }
}

/** With `lateMs`, ticks are late, as on a busy event loop. */
async function fixture(options: GroupOptions = {}, lateMs = 0) {
  const cluster = new GroupCluster(3, options);
  const { clock } = cluster;
  cluster.ticker = new Ticker({
    nowMs: () => clock.nowMs(),
    wallMs: () => clock.wallMs(),
    setTimer: (atMs, fire) => clock.setTimer(atMs + lateMs, fire),
    clearTimer: (timer) => clock.clearTimer(timer),
    defer: (task) => clock.defer(task),
  });
  const disks = cluster.nodes.map((node) => {
    const disk = new BadDisk(cluster.clock);
    node.log = disk;
    return disk;
  });
  await cluster.start();
  const leader = await cluster.leader();
  // Followers report their disk status in their next responses.
  await cluster.run(1000);
  return { cluster, disks, leader, disk: disks[leader.id - 1] as BadDisk };
}

function leaderOf(cluster: GroupCluster) {
  return cluster.nodes.find(({ group }) => group?.status().role === "leader");
}

function termOf(cluster: GroupCluster): number {
  return Math.max(...cluster.nodes.map(({ group }) => group?.status().term ?? 0));
}

/** Writes to the current leader every 20 ms for `ms`. */
async function writeFor(cluster: GroupCluster, ms: number, text = "x"): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (let passed = 0; passed < ms; passed += 20) {
    const group = leaderOf(cluster)?.group;
    if (group) {
      outcomes.push(cluster.propose(group, text));
    }
    await cluster.run(20);
  }
  return outcomes;
}

function codes(outcomes: readonly Outcome[]): Set<string> {
  return new Set(outcomes.map(({ text }) => text.replace(/\d+/, "N")));
}

/** Removes the disk status, as in replies of the first release. */
function withoutDisk(message: Message): Message {
  return message.kind === MessageKind.heartbeatReply
    ? { ...message, diskSpace: 0, diskWriteMs: 0 }
    : message;
}

describe("a leader whose disk is full", () => {
  test("transfers leadership to a voter with space without failing a write", async () => {
    const { cluster, leader, disk } = await fixture();
    disk.isFull = true;
    const first = cluster.propose(leader.group, "first");
    await cluster.runUntil("a write that waits", () => {
      return leader.group.status().pendingProposals === 0 || first.text !== "waits";
    });
    const next = await cluster.runUntilOther(leader.id);
    expect(first.text).toBe("result 1");
    const after = await writeFor(cluster, 1000);
    await cluster.run(100);
    expect(codes(after)).toEqual(new Set(["result N"]));
    expect(next.group.status().term).toBe(leader.group.status().term);
  });

  test("is reported as lacking space only while it is full, and is not immediately chosen again", async () => {
    const { cluster, leader, disk, disks } = await fixture();
    disk.isFull = true;
    cluster.propose(leader.group, "x");
    const next = await cluster.runUntilOther(leader.id);
    await cluster.runUntil("the successor knows", () => next.group.lacksSpace);
    disk.isFull = false;
    await cluster.run(5000);
    expect(next.group.lacksSpace).toBe(false);
    (disks[next.id - 1] as BadDisk).isFull = true;
    cluster.propose(next.group, "x");
    expect((await cluster.runUntilOther(next.id)).id).not.toBe(leader.id);
  });

  test("redirects queued writes to its successor", async () => {
    const { cluster, leader, disk, disks } = await fixture();
    for (const each of disks) {
      each.syncMs = 50;
    }
    disk.isFull = true;
    const outcomes: Outcome[] = [];
    while (leader.group.status().role === "leader") {
      outcomes.push(cluster.propose(leader.group, "x"));
      await cluster.run(10);
    }
    await cluster.run(2000);
    expect([...codes(outcomes)].toSorted()).toEqual(["DT_RAFT_NOT_LEADER", "result N"]);
  });

  test("stays leader and rejects writes when every voter's disk is full", async () => {
    const { cluster, leader, disks } = await fixture();
    for (const disk of disks) {
      disk.isFull = true;
    }
    await writeFor(cluster, 20_000);
    const term = termOf(cluster);
    const outcomes = await writeFor(cluster, 60_000);
    expect(codes(outcomes)).toEqual(new Set(["DT_RAFT_NO_SPACE"]));
    expect(termOf(cluster)).toBe(term);
    for (const disk of disks) {
      disk.isFull = false;
    }
    await cluster.run(2000);
    expect(codes(await writeFor(cluster, 100))).toEqual(new Set(["result N"]));
    expect(leader.group.stopped).toBeNull();
  });

  test("tries each voter without a disk status only once", async () => {
    const { cluster, disks } = await fixture();
    cluster.onWay = withoutDisk;
    for (const disk of disks) {
      disk.isFull = true;
    }
    const term = termOf(cluster);
    await writeFor(cluster, 60_000);
    const later = termOf(cluster);
    expect(later).toBeLessThanOrEqual(term + 6);
    await writeFor(cluster, 60_000);
    expect(termOf(cluster)).toBe(later);
  });

  test("also transfers leadership to a voter without a disk status", async () => {
    const { cluster, leader, disk } = await fixture();
    cluster.onWay = withoutDisk;
    await cluster.run(1000);
    disk.isFull = true;
    cluster.propose(leader.group, "x");
    await cluster.runUntilOther(leader.id);
  });
});

describe("a leader whose disk is slow", () => {
  test("transfers leadership once if that persists, and not to another slow voter", async () => {
    const { cluster, leader, disk, disks } = await fixture();
    const term = termOf(cluster);
    const other = disks.find((each) => each !== disk) as BadDisk;
    disk.syncMs = 400;
    other.syncMs = 400;
    await writeFor(cluster, 4000);
    expect(leaderOf(cluster)?.id).toBe(leader.id);
    await writeFor(cluster, 20_000);
    expect(disks.indexOf(other) + 1).not.toBe(leaderOf(cluster)?.id);
    expect(leaderOf(cluster)?.id).not.toBe(leader.id);
    await writeFor(cluster, 60_000);
    expect(termOf(cluster)).toBe(term + 1);
  });

  test("stays leader if a busy event loop explains the latency", async () => {
    const { cluster, disk } = await fixture({}, 150);
    const term = termOf(cluster);
    disk.syncMs = 400;
    await writeFor(cluster, 30_000);
    expect(termOf(cluster)).toBe(term);
    disk.syncMs = 2000;
    await writeFor(cluster, 30_000);
    expect(termOf(cluster)).toBe(term + 1);
  });

  test("stays leader if the others are not much faster", async () => {
    const { cluster, disks } = await fixture();
    const term = termOf(cluster);
    for (const [i, disk] of disks.entries()) {
      disk.syncMs = 100 * (i + 1);
    }
    await writeFor(cluster, 60_000);
    expect(termOf(cluster)).toBe(term);
  });
});

describe("a leader whose disk hangs", () => {
  const maxUnsyncedBytes = 100_000;
  const text = "x".repeat(1000);

  test("transfers leadership when it reaches maxUnsyncedBytes", async () => {
    const { cluster, leader, disk } = await fixture({ maxUnsyncedBytes });
    disk.syncMs = 1e9;
    const outcomes = await writeFor(cluster, 4000, text);
    expect(leaderOf(cluster)?.id).not.toBe(leader.id);
    await cluster.run(2000);
    expect(codes(outcomes)).not.toContain("DT_RAFT_PROPOSALS_FULL");
    expect(leaderOf(cluster)?.group?.lacksSpace).toBe(false);
  });

  test("completes a requested transfer", async () => {
    const { cluster, leader, disk, disks } = await fixture({ maxUnsyncedBytes });
    const target = cluster.nodes.findLast(({ id }) => id !== leader.id) as typeof leader;
    disk.syncMs = 1e9;
    (disks[target.id - 1] as BadDisk).syncMs = 300;
    for (let i = 0; i < 150; i++) {
      cluster.propose(leader.group, text);
    }
    await cluster.run(1);
    const next = leader.group.transferLeadership(target.id);
    await cluster.run(5000);
    expect(await next).toBe(target.id);
  });

  test("stays leader if another disk also hangs, because no election could succeed", async () => {
    const { cluster, leader, disk, disks } = await fixture();
    const other = disks.find((each) => each !== disk) as BadDisk;
    disk.syncMs = 1e9;
    other.syncMs = 1e9;
    await writeFor(cluster, 60_000);
    expect(leaderOf(cluster)?.id).toBe(leader.id);
    const read = new Outcome();
    leader.group.read(read);
    await cluster.run(1000);
    expect(read.text).toBe("ready");
  });

  test("rejects writes and bounds its memory if no voter takes over", async () => {
    const { cluster, leader, disk } = await fixture({ maxUnsyncedBytes });
    cluster.onWay = (message) => (message.kind === MessageKind.timeoutNow ? null : message);
    disk.syncMs = 1e9;
    const { durableIndex } = leader.group.status();
    const outcomes = await writeFor(cluster, 60_000, text);
    expect(codes(outcomes)).toContain("DT_RAFT_PROPOSALS_FULL");
    const kept = (leader.group.status().lastIndex - durableIndex) * text.length;
    expect(kept).toBeLessThan(1.5 * maxUnsyncedBytes);
    const rejected = outcomes.find(({ error }) => error?.code === "DT_RAFT_PROPOSALS_FULL");
    expect(rejected?.error?.mayHaveExecuted).toBe(false);
  });
});
