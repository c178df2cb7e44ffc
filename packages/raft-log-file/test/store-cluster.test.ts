import { until } from "@dt/test-kit";
import { describe, expect, test } from "vitest";
import { DataDirectory } from "../src/directory/data-directory.ts";
import { FaultyDisk } from "../src/testing/index.ts";
import { type Member, pathOf, statusOf, stoppedCluster, write } from "./cluster-member.ts";

/** Whether a member participates: it is the leader or knows the leader. */
function takesPart(member: Member): boolean {
  const status = statusOf(member, 1);
  return status.role === "leader" || status.leaderId > 0;
}

/** The number of peer connections that this member has rejected. */
function rejections(member: Member): number {
  return member.server?.rpc.counters.handshakesFailed ?? 0;
}

describe("a member that restarts without its data", () => {
  test("B2 is rejected as a follower and never votes or acknowledges, while the others continue", async () => {
    const members = await stoppedCluster([1]);
    const [a, b, c] = members as [Member, Member, Member];
    c.disk = new FaultyDisk();
    await Promise.all([a.start(members, [1]), c.start(members, [1])]);
    // This member would complete a majority, so it must not count.
    await until(() => c.server?.refusal);
    expect(takesPart(c)).toBe(false);
    expect(statusOf(a, 1).role).not.toBe("leader");
    await b.start(members, [1]);
    const index = await write([a, b], 1, 5);
    await until(() => [a, b].every((each) => statusOf(each, 1).appliedIndex >= index));
    expect(statusOf(c, 1)).toMatchObject({ lastIndex: 0, commitIndex: 0 });
  });

  test("B3 neither votes nor wins as the former leader, and the others elect a leader with all data", async () => {
    const members = await stoppedCluster([1]);
    const started = members.map((member) => member.start(members, [1]));
    await Promise.all(started);
    const before = await write(members, 1, 3);
    const leader = members.find((member) => statusOf(member, 1).role === "leader") as Member;
    await leader.stop();
    leader.disk = new FaultyDisk();
    await leader.start(members, [1]);
    const others = members.filter((member) => member !== leader);
    const index = await write(others, 1, 3);
    expect(index).toBeGreaterThan(before);
    expect(takesPart(leader)).toBe(false);
    expect(statusOf(leader, 1).lastIndex).toBe(0);
  });

  test("is rejected on every start from an old copy, and no acknowledged write is lost", async () => {
    const members = await stoppedCluster([1]);
    const [a, b, c] = members as [Member, Member, Member];
    const old = c.disk.clone();
    await Promise.all(members.map((member) => member.start(members, [1])));
    const index = await write(members, 1, 5);
    await until(() => members.every((each) => statusOf(each, 1).appliedIndex >= index));
    await Promise.all(members.map((member) => member.stop()));
    c.disk = old;
    await a.start(members, [1]);
    for (let i = 0; i < 3; i++) {
      const before = rejections(a);
      await c.start(members, [1]);
      await until(() => rejections(a) >= before + 3);
      expect(takesPart(c)).toBe(false);
      await c.stop();
    }
    await b.start(members, [1]);
    await until(() => [a, b].every((each) => statusOf(each, 1).commitIndex >= index));
  });

  test("catches up from the same leader after a start from a copy taken while it ran", async () => {
    const members = await stoppedCluster([1]);
    await Promise.all(members.map((member) => member.start(members, [1])));
    const first = await write(members, 1, 3);
    const isThere = (index: number) => (): boolean =>
      members.every((each) => statusOf(each, 1).commitIndex >= index);
    await until(isThere(first));
    const follower = members.find((each) => statusOf(each, 1).role === "follower") as Member;
    const { term } = statusOf(follower, 1);
    const copy = follower.disk.clone();
    const last = await write(members, 1, 5);
    await until(isThere(last));
    await follower.stop();
    follower.disk = copy;
    await follower.start(members, [1]);
    await until(isThere(last));
    expect(statusOf(follower, 1).term).toBe(term);
  });

  test("B3 the store ids of peers are persisted with a checksum", async () => {
    const members = await stoppedCluster([1]);
    const [a] = members as [Member];
    const open = (): Promise<DataDirectory> =>
      DataDirectory.open(
        { path: pathOf(1), clusterId: "tested", nodeId: 1 },
        { fileSystem: a.disk, lock: async () => ({ release: async () => {} }) },
      );
    const data = await open();
    const registry = data.peers;
    expect(registry.knownStore(2)).toMatch(/^[0-9a-f]{32}$/);
    expect(registry.knownStore(3)).toMatch(/^[0-9a-f]{32}$/);
    expect(registry.knownStore(2)).not.toBe(registry.knownStore(3));
    await data.close();
    a.disk.flipBit(`${pathOf(1)}/peers`, 20 * 8);
    await expect(open()).rejects.toMatchObject({
      code: "DT_LOG_CORRUPT",
    });
  });
});
