import { RaftClient, type RaftError, type RaftGroup } from "@dt/raft";
import { until } from "@dt/test-kit";
import { describe, expect, test } from "vitest";
import { type Member, startedCluster, statusOf, stoppedCluster, write } from "./cluster-member.ts";
import { expectEqual } from "./equal-logs.ts";

describe("a member with corrupt entries", () => {
  test("D5 fetches them from its peers before it participates", async () => {
    const members = await stoppedCluster([1]);
    const [a, b, c] = members as [Member, Member, Member];
    await b.damage(1, 40, 71);
    // It cannot start without a peer, because it does not know what it has acknowledged.
    const starting = b.start(members, [1]);
    await a.start(members, [1]);
    expect(await starting).toEqual([]);
    expect(statusOf(b, 1).lastIndex).toBeGreaterThan(80);
    await c.start(members, [1]);
    const index = await write(members, 1, 1);
    await until(() => members.every((each) => statusOf(each, 1).appliedIndex >= index));
    await expectEqual(members, [1]);
  });

  test("fetches the entries of a last segment that was deleted after a power failure", async () => {
    const members = await startedCluster([1]);
    const [a, b, c] = members as [Member, Member, Member];
    const { lastIndex } = statusOf(b, 1);
    await b.losePower();
    await Promise.all([a.stop(), c.stop()]);
    b.disk.lose(b.disk.paths().findLast((path) => path.endsWith(".log")) as string);
    const starting = b.start(members, [1]);
    await until(() => b.groups.size > 0 || b.server?.rpc.groups.exists(1) === true);
    expect(b.groups.size).toBe(0);
    await Promise.all([a.start(members, [1]), c.start(members, [1])]);
    expect(await starting).toEqual([]);
    expect(statusOf(b, 1).lastIndex).toBeGreaterThanOrEqual(lastIndex);
  });

  test("rejects clients with an error that they retry at another node", async () => {
    const members = await stoppedCluster([1]);
    const [a, b, c] = members as [Member, Member, Member];
    await b.damage(1, 40);
    const stopped = b.server;
    const starting = b.start(members, [1]);
    await until(() => b.server !== stopped && b.server?.rpc.groups.exists(1) === true);
    await b.server?.listen();
    const endpoints = [b, a, c].map(({ port }) => ({ host: "127.0.0.1", port }));
    await using client = new RaftClient({ endpoints, timeoutMs: 30_000 });
    const call = (timeoutMs: number): Promise<string> =>
      client.call(
        256,
        1,
        () => {},
        null,
        () => "served",
        { timeoutMs, anyMember: true },
      );
    // The first call connects to the member. The second one is sent to it.
    for (let i = 0; i < 2; i++) {
      await expect(call(500)).rejects.toMatchObject({ code: "DT_RAFT_NO_LEADER" });
    }
    await Promise.all([starting, a.start(members, [1]), c.start(members, [1])]);
    for (const { server } of members) {
      server?.commands(1).on(256, (request) => request.reply(() => {}, null));
    }
    expect(await call(30_000)).toBe("served");
  });

  test("D7 repairs from a peer that has them, and members repair each other", async () => {
    const members = await stoppedCluster([1]);
    const [a, b, c] = members as [Member, Member, Member];
    await a.damage(1, 40);
    await b.damage(1, 40);
    await c.damage(1, 60);
    const errors = await Promise.all(members.map((member) => member.start(members, [1])));
    expect(errors.flat()).toEqual([]);
    const index = await write(members, 1, 1);
    await until(() => members.every((each) => statusOf(each, 1).appliedIndex >= index));
    await expectEqual(members, [1]);
  });

  test("D8 stops the group with a report if no member has them, and other groups keep running", async () => {
    const members = await stoppedCluster([1, 2]);
    for (const member of members) {
      await member.damage(2, 50);
    }
    const errors = await Promise.all(members.map((member) => member.start(members, [1, 2])));
    for (const [i, found] of errors.entries()) {
      expect(found.map((error) => error.code)).toEqual(["DT_RAFT_LOG_DAMAGED"]);
      const others = [1, 2, 3].filter((nodeId) => nodeId !== i + 1);
      expect(found[0]?.fault).toMatchObject({
        groupId: 2,
        term: expect.any(Number),
        answers: others.map((nodeId) => `node ${nodeId}: damaged`),
      });
      const { fault } = found[0] as RaftError;
      expect("lastIndex" in fault && fault.firstIndex <= 50 && fault.lastIndex >= 50).toBe(true);
    }
    expect(await write(members, 1, 3)).toBeGreaterThan(80);
  });

  test("D9 drops entries that only it had, once every other member has confirmed that", async () => {
    const members = await stoppedCluster([1]);
    const [a, b, c] = members as [Member, Member, Member];
    const term = 50;
    await Promise.all([b.vote(1, term, a.nodeId), c.vote(1, term, a.nodeId)]);
    const last = await a.appendUnreplicated(1, term, 6);
    await a.damage(1, last - 4);
    const started = a.start(members, [1]);
    // It waits, because only one of the other members has responded.
    await b.start(members, [1]);
    let isStarted = false;
    void started.then(() => {
      isStarted = true;
    });
    const asked = (b.groups.get(1) as RaftGroup<number>).onFetch.bind(b.groups.get(1));
    let questions = 0;
    (b.groups.get(1) as RaftGroup<number>).onFetch = (request) => {
      questions++;
      return asked(request);
    };
    await until(() => questions > 1);
    expect(isStarted).toBe(false);
    await c.start(members, [1]);
    expect(await started).toEqual([]);
    const index = await write(members, 1, 1);
    await until(() => members.every((each) => statusOf(each, 1).appliedIndex >= index));
    await expectEqual(members, [1]);
  });

  test("stops the repair when its server closes", async () => {
    const members = await stoppedCluster([1]);
    const [a] = members as [Member];
    await a.damage(1, 40);
    const starting = a.start(members, [1]);
    await new Promise(setImmediate);
    await a.server?.close();
    expect((await starting.catch((error: unknown) => [error]))[0]).toMatchObject({
      code: "DT_RAFT_GROUP_STOPPED",
    });
    expect(a.disk.openFiles).toBe(0);
  });
});
