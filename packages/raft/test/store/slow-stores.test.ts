import { describe, expect, test, vi } from "vitest";
import { type GroupOptions, MessageKind } from "../../src/index.ts";
import { SILENT_LOGGER } from "../../src/node/logger.ts";
import { Ticker } from "../../src/node/scheduler/ticker.ts";
import { Outcome } from "../node/group-cluster.ts";
import { compact, started as startedInMemory, write } from "../node/snapshot-cluster.test.kit.ts";
import { StoredCluster } from "./stored-list.kit.ts";

async function started(options: GroupOptions = {}, prepare?: (cluster: StoredCluster) => unknown) {
  const cluster = new StoredCluster(3, { snapshotEveryEntries: 100_000, ...options });
  const warn = vi.fn<(fields: object, message: string) => void>();
  cluster.logger = { ...SILENT_LOGGER, warn };
  prepare?.(cluster);
  await cluster.start();
  await cluster.write("a");
  const { id, group } = await cluster.leader();
  const [second = 0, third = 0] = [1, 2, 3].filter((each) => each !== id);
  return { cluster, id, group, second, third, warn, term: group.status().term };
}

describe("T12 a leader whose store hangs", () => {
  test.each(["commit", "sync", "applyBatch"])(
    "in %s warns once and transfers leadership",
    async (call) => {
      const { cluster, id, group, warn, term } = await started({ snapshotEveryEntries: 2 });
      cluster.db(id).block(call);
      cluster.db(id).applyMs = call === "applyBatch" ? 1e9 : 1;
      await cluster.writeFor(2000);
      const [waiting, read] = [cluster.propose(group, "x"), cluster.read(group)];
      await cluster.writeFor(9000);
      expect([waiting.text, read.text]).toEqual(["DT_RAFT_LEADERSHIP_LOST", "DT_RAFT_NOT_LEADER"]);
      expect(await cluster.writeFor(70_000)).toEqual(["result"]);
      expect(cluster.term).toBe(term + 1);
      expect(warn.mock.calls.map(([, message]) => message)).toEqual([
        "the state machine or its store has stalled",
      ]);
    },
  );

  test("transfers leadership of a quiescent group whose periodic sync hangs", async () => {
    const { cluster, id } = await started({ snapshotEveryMs: 60_000 }, (each) =>
      each.enableQuiescence(),
    );
    cluster.db(id).block("sync");
    await cluster.run(90_000);
    await cluster.writeFor(3000);
    expect(await cluster.writeFor(1000)).toEqual(["result"]);
  });

  test("transfers leadership to a member of an earlier version", async () => {
    const { cluster, id, group } = await started();
    cluster.onWay = (message) =>
      message.kind === MessageKind.heartbeatReply
        ? { ...message, diskSpace: 0, diskWriteMs: 0, applyMs: 0 }
        : message;
    cluster.db(id).block("commit");
    cluster.propose(group, "x");
    expect((await cluster.runUntilOther(id)).id).not.toBe(id);
  });

  test("chooses the member whose store works", async () => {
    const { cluster, id, second, third, term } = await started();
    cluster.db(id).block("commit");
    cluster.db(second).block("commit");
    await cluster.writeFor(60_000);
    expect([cluster.leaderId, cluster.term]).toEqual([third, term + 1]);
  });

  test("stays leader if all stores hang, and continues afterwards", async () => {
    const { cluster, term } = await started();
    const releases = [1, 2, 3].map((id) => cluster.db(id).block("commit"));
    await cluster.writeFor(120_000);
    releases.forEach((release) => release());
    expect(await cluster.writeFor(30_000)).toEqual(["result"]);
    expect(cluster.term).toBe(term);
  });
});

describe("T12 a leader whose store is slow", () => {
  test.each([300, 3000])("transfers leadership once at %i ms per batch", async (applyMs) => {
    const { cluster, id, second, third, term, warn } = await started();
    cluster.db(id).applyMs = cluster.db(second).applyMs = applyMs;
    await cluster.writeFor(90_000);
    expect([cluster.leaderId, cluster.term]).toEqual([third, term + 1]);
    expect(warn).toHaveBeenCalledWith(expect.objectContaining({ to: third }), expect.any(String));
  });

  test.each([100, 1500, 8000])("stays leader if all take about %i ms", async (applyMs) => {
    const { cluster, id, term } = await started();
    for (const each of [1, 2, 3]) {
      cluster.db(each).applyMs = each === id ? 2 * applyMs : applyMs;
    }
    await cluster.writeFor(120_000);
    expect(cluster.term).toBe(term);
  });

  test("stays leader if a busy event loop explains the latency", async () => {
    const { cluster, id, term } = await started({}, (each) => {
      each.ticker = Object.defineProperty(new Ticker(each.clock), "delayMs", { value: 100 });
    });
    cluster.db(id).applyMs = 300;
    await cluster.writeFor(40_000);
    expect(cluster.term).toBe(term);
  });
});

describe("T13 a follower whose store has stalled", () => {
  async function withStalled(options: GroupOptions = {}) {
    const fixture = await started(options);
    const release = fixture.cluster.db(fixture.second).block("commit");
    await fixture.cluster.writeFor(7000);
    return { ...fixture, release };
  }

  test("is no transfer target until it has caught up", async () => {
    const { cluster, group, second, third, release } = await withStalled();
    expect(group.successors().map(({ nodeId }) => nodeId)).toEqual([third]);
    await expect(group.transferLeadership(second)).rejects.toMatchObject({
      code: "DT_RAFT_TRANSFER_FAILED",
      fault: { isStalled: true },
    });
    release();
    await cluster.writeFor(4000);
    expect(group.successors()).toHaveLength(2);
  });

  test("is not chosen by a leader that shuts down, although it has the longest log", async () => {
    const { cluster, group, third } = await withStalled();
    cluster.isolate(third);
    await cluster.writeFor(300);
    cluster.heal();
    const [next] = await Promise.all([group.transferLeadership(), cluster.run(3000)]);
    expect(next).toBe(third);
  });

  test("is skipped by a leader that removes itself", async () => {
    const { cluster, id, group, third } = await withStalled();
    const voters = group.configuration.members.filter(({ nodeId }) => nodeId !== id);
    const change = group.changeMembers({ voters, observers: [] }).catch(() => {});
    await Promise.all([change, cluster.run(3000)]);
    expect(cluster.leaderId).toBe(third);
  });

  test("makes a change that leaves no other voter time out", async () => {
    const { cluster, id, group, second } = await withStalled();
    const voters = group.configuration.members.filter(({ nodeId }) => nodeId === second);
    const change = group.changeMembers({ voters, observers: [] }, { timeoutMs: 2000 });
    const [error] = await Promise.all([change.catch((cause: unknown) => cause), cluster.run(3000)]);
    expect(error).toMatchObject({ code: "DT_RAFT_TRANSFER_FAILED" });
    expect(cluster.leaderId).toBe(id);
  });

  test("redirects linearizable reads to the leader", async () => {
    const { cluster, id, second } = await withStalled();
    const read = new Outcome();
    cluster.node(second).group?.read(read, true);
    await cluster.run(2000);
    expect(read.error?.fault).toMatchObject({ code: "DT_RAFT_NOT_LEADER", leader: { nodeId: id } });
  });

  test("loses the election to a healthy member, although its timeout is shorter", async () => {
    const { cluster, id, second, third, term } = await withStalled();
    cluster.node(second).group?.updateOptions({ electionTimeoutMaxMs: 1600 });
    await cluster.run(5000);
    await cluster.stop(id);
    await cluster.run(10_000);
    expect([cluster.leaderId, cluster.term]).toEqual([third, term + 1]);
  });

  test("is elected if only its log can win, and then transfers leadership", async () => {
    const { cluster, id, third, term } = await withStalled();
    cluster.isolate(third);
    await cluster.writeFor(300);
    await cluster.stop(id);
    cluster.heal();
    await cluster.run(20_000);
    expect([cluster.leaderId, cluster.term]).toEqual([third, term + 2]);
  });

  test("is no transfer target while it works off a backlog in fast batches", async () => {
    const { cluster, group, second, third, release } = await withStalled();
    cluster.db(second).applyMs = 30;
    await cluster.write(...Array.from({ length: 600 }, () => "x".repeat(100_000)));
    release();
    await cluster.run(8000);
    expect(cluster.node(second).group?.status().appliedIndex).toBeLessThan(
      group.status().commitIndex,
    );
    expect(group.successors().map(({ nodeId }) => nodeId)).toEqual([third]);
  });
});

test("T13 a member whose state machine in memory hangs in a restore warns and is no transfer target", async () => {
  const cluster = await startedInMemory(3, {}, [3]);
  const { group } = await cluster.leader();
  await write(cluster, group, 10);
  await compact(cluster, group);
  const warn = vi.fn<() => void>();
  cluster.logger = { ...SILENT_LOGGER, warn };
  await cluster.start(3);
  cluster.node(3).machine.beforeRestore = () => new Promise(() => {});
  await cluster.run(70_000);
  expect(group.successors().map(({ nodeId }) => nodeId)).not.toContain(3);
  expect(warn).toHaveBeenCalledTimes(1);
});
