import { QUICK, until } from "@dt/test-kit";
import { describe, expect, test } from "vitest";
import {
  MemoryLog,
  MemorySnapshotStore,
  MessageKind,
  RaftClient,
  type RaftServer,
  type GroupOptions,
} from "../../src/index.ts";
import { startServers, Sum } from "./server.kit.ts";

/** Adds a group to each server and tracks the ids of its leaders. */
async function addTo(servers: readonly RaftServer[], groupId: number, options: GroupOptions) {
  const leaders = new Set<number>();
  const groups = await Promise.all(
    servers.map((server) =>
      server.addGroup({
        groupId,
        stateMachine: new Sum(),
        log: new MemoryLog(),
        snapshots: new MemorySnapshotStore(),
        options,
        onLeading: (term) => {
          leaders.delete(server.nodeId);
          if (term !== null) {
            leaders.add(server.nodeId);
          }
        },
      }),
    ),
  );
  return { groups, leaders };
}

describe("a group that is removed from a server", () => {
  test("immediately has another leader, and its id is unknown on that server", async () => {
    const { members, servers } = await startServers(3);
    const { groups, leaders } = await addTo(servers, 7, QUICK);
    await until(() => leaders.size === 1);
    // From now on an election would take longer than the test.
    const slow = { electionTimeoutMinMs: 100_000, electionTimeoutMaxMs: 200_000 };
    await Promise.all(servers.map((server) => server.updateGroup(7, slow)));
    const [first = 0] = leaders;
    const leaving = servers.find((server) => server.nodeId === first);
    await leaving?.removeGroup(7, { drainMs: 60_000 });
    expect(leaders.has(first)).toBe(false);
    await until(() => leaders.size === 1);
    expect(leaving?.groups()).toEqual([]);
    expect(leaving?.rpc.groups.exists(7)).toBe(false);
    expect(groups.filter(({ stopped }) => stopped !== null)).toHaveLength(1);
    const client = new RaftClient({ endpoints: members, timeoutMs: 1000 });
    const asked = client.call(
      300,
      8,
      () => {},
      null,
      () => null,
    );
    await expect(asked).rejects.toMatchObject({ code: "DT_RAFT_GROUP_NOT_FOUND" });
    await client.close();
  });

  test("N10 has its messages rejected, and rejoins when it is added again", async () => {
    const { servers } = await startServers(3);
    const [first, ...others] = servers as [RaftServer, RaftServer, RaftServer];
    const { leaders } = await addTo(servers, 7, QUICK);
    await until(() => leaders.size === 1);
    await first.removeGroup(7);
    const { unroutable } = first.rpc.counters;
    await until(() => first.rpc.counters.unroutable > unroutable + 3);
    const { groups } = await addTo([first], 7, QUICK);
    const commitIndex = Math.max(
      ...others.map((each) => each.groups()[0]?.status().commitIndex ?? 0),
    );
    await until(() => (groups[0]?.status().appliedIndex ?? 0) >= commitIndex);
  });

  test("N10 is reported as unreachable to the members that send to it", async () => {
    const { members, servers } = await startServers(2);
    const [first] = servers as [RaftServer];
    const lost: number[] = [];
    first.transport.register(7, { onMessage: () => {}, onUnreachable: (peer) => lost.push(peer) });
    first.transport.setMembers(7, members);
    const message = { kind: MessageKind.timeoutNow, from: 1, to: 2, term: 1 } as const;
    await until(() => first.transport.send(7, message));
    lost.length = 0;
    await until(() => lost.length > 0);
    expect(lost[0]).toBe(2);
  });

  test("frees its id for any order and number of closes and removals", async () => {
    const { servers } = await startServers(1);
    const [server] = servers as [RaftServer];
    await server.removeGroup(7);
    const add = () =>
      server.addGroup({
        groupId: 7,
        stateMachine: new Sum(),
        log: new MemoryLog(),
        options: QUICK,
      });
    const opening = add().then(
      () => "open",
      (error: { code: string }) => error.code,
    );
    const removals = [server.removeGroup(7), server.removeGroup(7, { keepData: true })];
    const next = add();
    expect(await opening).toBe("DT_RAFT_GROUP_STOPPED");
    await Promise.all(removals);
    const group = await next;
    expect(server.groups()).toEqual([group]);
    await group.close();
    expect(server.groups()).toEqual([]);
    await add();
    await expect(server.removeGroup(7, { drainMs: Number.NaN })).rejects.toMatchObject({
      code: "DT_RAFT_OPTIONS",
    });
    expect(server.groups()).toHaveLength(1);
  });

  test("is not added by a call that was made before the last removal", async () => {
    const { servers } = await startServers(1);
    const [server] = servers as [RaftServer];
    const add = () =>
      server.addGroup({
        groupId: 7,
        stateMachine: new Sum(),
        log: new MemoryLog(),
        options: QUICK,
      });
    await add();
    const first = server.removeGroup(7);
    const adding = add();
    const last = server.removeGroup(7);
    await expect(adding).rejects.toMatchObject({ code: "DT_RAFT_GROUP_STOPPED" });
    await Promise.all([first, last]);
    expect(server.groups()).toEqual([]);
    await add();
  });

  test("can be removed again if deleting its log fails", async () => {
    const { servers } = await startServers(1);
    const [server] = servers as [RaftServer];
    const log = new MemoryLog();
    const isEmpty = async () => (await log.open()).lastIndex === 0;
    let failures = 1;
    const removable = Object.assign(log, {
      remove: () => {
        return failures-- > 0
          ? Promise.reject(new Error("the disk is gone"))
          : MemoryLog.prototype.remove.call(log);
      },
    });
    let isLeading = false;
    await server.addGroup({
      groupId: 7,
      stateMachine: new Sum(),
      log: removable,
      options: QUICK,
      onLeading: (term) => (isLeading = term !== null),
    });
    await until(() => isLeading);
    await expect(server.removeGroup(7)).rejects.toThrow("the disk is gone");
    expect([server.groups(), await isEmpty()]).toEqual([[], false]);
    await server.removeGroup(7);
    expect(await isEmpty()).toBe(true);
  });

  test("rejects new options if it is not hosted or they exceed the frame size", async () => {
    const { servers } = await startServers(1);
    const [server] = servers as [RaftServer];
    await expect(server.updateGroup(7, {})).rejects.toThrow("does not host group 7");
    const adding = addTo([server], 7, QUICK);
    const tooLarge = server.updateGroup(7, { maxEntryBytes: 1 << 30, maxPendingBytes: 1 << 30 });
    await expect(tooLarge).rejects.toThrow("maxEntryBytes");
    const { groups } = await adding;
    expect(groups[0]?.options.maxEntryBytes).toBe(2 << 20);
  });
});
