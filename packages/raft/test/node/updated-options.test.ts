import { describe, expect, test } from "vitest";
import { MessageKind, type NodeId } from "../../src/core/message.ts";
import type { GroupOptions } from "../../src/node/group-options.ts";
import type { RaftGroup } from "../../src/node/raft-group.ts";
import { GroupCluster } from "./group-cluster.ts";

const SLOW = {
  electionTimeoutMinMs: 1500,
  electionTimeoutMaxMs: 3000,
  heartbeatMs: 300,
  tickMs: 50,
};
const FAST = { electionTimeoutMinMs: 90, electionTimeoutMaxMs: 180, heartbeatMs: 30, tickMs: 10 };

/** Starts a cluster without leases. `leaders` records every node that becomes leader. */
async function startCluster(size: number, options: GroupOptions) {
  const cluster = new GroupCluster(size, { ...options, leaseReads: false });
  const leaders: NodeId[] = [];
  for (const { id } of cluster.nodes) {
    cluster.hooksOf.set(id, { onLeading: (term) => void (term !== null && leaders.push(id)) });
  }
  await cluster.start();
  await cluster.runUntil("a leader", () => leaders.length > 0);
  return { cluster, leaders };
}

describe("C7 options that change while the group runs", () => {
  test.each([
    ["shorter", SLOW, FAST],
    ["longer", FAST, SLOW],
  ])(
    "%s timeouts cause no election in any rollout order, and then take effect",
    async (_, old, next) => {
      for (const order of [0, 1, 2]) {
        const { cluster, leaders } = await startCluster(3, old);
        await cluster.run(2 * SLOW.electionTimeoutMaxMs);
        const nodes = [...cluster.nodes.slice(order), ...cluster.nodes.slice(0, order)];
        const terms = () => cluster.nodes.map(({ group }) => group?.status().term);
        const before = terms();
        for (const { group } of nodes) {
          group?.updateOptions(next);
          await cluster.run(old.electionTimeoutMinMs / 10);
        }
        await cluster.run(4 * SLOW.electionTimeoutMaxMs);
        expect([leaders.length, terms()]).toEqual([1, before]);
        cluster.isolate(leaders[0] ?? 0);
        const sinceMs = cluster.clock.nowMs();
        await cluster.runUntil("another leader", () => leaders.length > 1);
        const tookMs = cluster.clock.nowMs() - sinceMs;
        expect(tookMs).toBeGreaterThanOrEqual(next.electionTimeoutMinMs / 2);
        expect(tookMs).toBeLessThan(4 * next.electionTimeoutMaxMs);
      }
    },
  );

  test("are validated as at startup, with all problems reported and nothing changed", async () => {
    const { cluster } = await startCluster(1, {});
    const group = cluster.node(1).group as RaftGroup<number>;
    const before = group.options;
    const wrong = { heartbeatMs: 1, maxPendingReads: 0, colour: "red" } as GroupOptions;
    expect(() => group.updateOptions(wrong)).toThrow(
      expect.objectContaining({
        code: "DT_RAFT_OPTIONS",
        fault: {
          code: "DT_RAFT_OPTIONS",
          problems: [/^colour/, /^maxPendingReads/].map((each) => expect.stringMatching(each)),
        },
      }),
    );
    expect(group.options).toBe(before);
  });

  test("take effect with the next write and the next read", async () => {
    const { cluster } = await startCluster(1, {});
    const group = cluster.node(1).group as RaftGroup<number>;
    group.updateOptions({ maxEntryBytes: 3 });
    expect(cluster.propose(group, "long").text).toBe("DT_RAFT_ENTRY_TOO_LARGE");
    group.updateOptions({ maxEntryBytes: 4 });
    const write = cluster.propose(group, "long");
    await cluster.runUntil("the write", () => write.text !== "waits");
    expect([write.text, group.options.maxEntryBytes]).toEqual(["result 1", 4]);
  });

  test("allow no lease before every member has the new election timeout", async () => {
    const { cluster, leaders } = await startCluster(3, SLOW);
    const [id = 0] = leaders;
    const leader = cluster.node(id).group as RaftGroup<number>;
    const others = cluster.nodes.filter((node) => node.id !== id);
    const update = (group: RaftGroup<number> | null): void => {
      group?.updateOptions(FAST);
      group?.updateOptions({ leaseReads: true });
    };
    others.forEach(({ group }) => update(group));
    await cluster.run(SLOW.electionTimeoutMaxMs - 2 * SLOW.heartbeatMs);
    update(leader);
    await cluster.run(3 * SLOW.heartbeatMs);
    cluster.isolate(id);
    await cluster.runUntil("another leader", () => leaders.length > 1);
    expect(leader.canReadNow()).toBe(false);
    cluster.heal();
    await cluster.run(2 * SLOW.electionTimeoutMaxMs);
    expect(cluster.nodes.filter(({ group }) => group?.canReadNow())).toHaveLength(1);
  });

  test("allow no lease that outlasts the promise of voters that have already changed", async () => {
    const { cluster, leaders } = await startCluster(3, SLOW);
    const [away = 0] = leaders;
    const leader = cluster.node(away).group as RaftGroup<number>;
    const others = cluster.nodes.filter(({ id }) => id !== away).map(({ group }) => group);
    [leader, ...others].forEach((group) => group?.updateOptions({ leaseReads: true }));
    await cluster.run(2 * SLOW.electionTimeoutMaxMs);
    expect(leader.canReadNow()).toBe(true);
    for (const change of [{ leaseReads: false }, FAST]) {
      others.forEach((group) => group?.updateOptions(change));
      await cluster.run(2 * SLOW.electionTimeoutMaxMs);
    }
    cluster.isolate(away);
    await cluster.runUntil("another leader", () => leaders.length > 1);
    expect(leader.canReadNow()).toBe(false);
  });

  test("allow no lease before the voters know that leases are enabled", async () => {
    const { cluster, leaders } = await startCluster(3, SLOW);
    const leader = cluster.node(leaders[0] ?? 0).group as RaftGroup<number>;
    await cluster.run(2 * SLOW.heartbeatMs);
    leader.updateOptions({ leaseReads: true });
    cluster.onWay = (message) => (message.kind === MessageKind.heartbeat ? null : message);
    const write = cluster.propose(leader, "text");
    await cluster.runUntil("the write", () => write.text !== "waits");
    await cluster.run(SLOW.heartbeatMs);
    expect([write.text, leader.canReadNow()]).toEqual(["result 1", false]);
    cluster.onWay = (message) => message;
    await cluster.runUntil("a lease", () => leader.canReadNow());
  });

  test("cannot change the timeout that leases depend on", async () => {
    const cluster = new GroupCluster(1, { leaseReads: true });
    await cluster.start();
    const { group } = await cluster.leader();
    expect(() => group.updateOptions({ electionTimeoutMinMs: 1000 })).toThrow(
      "electionTimeoutMinMs: cannot change from 1500 while leaseReads is true",
    );
    group.updateOptions({ leaseReads: false });
    group.updateOptions({ electionTimeoutMinMs: 1000 });
  });
});
