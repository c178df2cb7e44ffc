import { describe, expect, test } from "vitest";
import { StoredCluster } from "./stored-list.kit.ts";

async function started(rollsBack = true) {
  const cluster = new StoredCluster(3);
  [1, 2, 3].forEach((id) => (cluster.db(id).rollsBack = rollsBack));
  await cluster.start();
  await cluster.write("a");
  const fill = (id: number, call: string, fields: object = { code: "ENOSPC" }) => {
    const cause = Object.assign(new Error("no space"), fields);
    cluster.db(id).before = (name) =>
      name === call ? Promise.reject(new Error("failed", { cause })) : null;
  };
  const free = () => [1, 2, 3].forEach((id) => (cluster.db(id).before = () => null));
  return { cluster, fill, free, ...(await cluster.leader()) };
}

describe("a store whose disk is full", () => {
  test("on all members applies each session call once when there is space again", async () => {
    const { cluster, group, fill, free } = await started();
    const opened = cluster.openSession(group);
    await cluster.run(2000);
    const call = { ...opened.key!, sequence: 1, answered: 1 };
    [1, 2, 3].forEach((id) => fill(id, "commit"));
    cluster.call(group, call, "b");
    await cluster.run(30_000);
    const leader = cluster.node(cluster.leaderId).group!;
    const [write, read] = [cluster.propose(leader, "rejected"), cluster.read(leader)];
    await cluster.run(1000);
    expect([write.text, read.text]).toEqual(["DT_RAFT_NO_SPACE", "DT_RAFT_NO_SPACE"]);
    free();
    await cluster.run(5000);
    const retry = cluster.call((await cluster.leader()).group, call, "b");
    await cluster.write("c");
    expect(retry.text).toMatch(/^result 2\b/u);
    for (const id of [1, 2, 3]) {
      expect(cluster.db(id).committed.items).toEqual(["a", "b", "c"]);
      expect(cluster.db(id).committed.records).toEqual(cluster.db(1).committed.records);
    }
  });

  test.each(["commit", "sync"])(
    "in %s on the leader transfers leadership, and catches up later",
    async (call) => {
      const { cluster, id, fill, free } = await started();
      fill(id, call, { errcode: 13 });
      await cluster.writeFor(3000);
      expect(await cluster.writeFor(3000)).toEqual(["result"]);
      expect(cluster.leaderId).not.toBe(id);
      free();
      await cluster.run(10_000);
      expect(cluster.db(id).committed.items).toEqual(cluster.db(cluster.leaderId).committed.items);
    },
  );

  test("does not delay closing", async () => {
    const { cluster, id, group, fill } = await started();
    fill(id, "commit");
    cluster.propose(group, "b");
    await cluster.run(100);
    await cluster.stop(id);
    expect(cluster.db(id).committed.items).toEqual(["a"]);
  });

  test.each([
    { why: "it has no rollback", rollsBack: false, fields: { code: "ENOSPC" } },
    { why: "an fsync failed", rollsBack: true, fields: { code: "ENOSPC", syscall: "fsync" } },
    { why: "the error is another one", rollsBack: true, fields: { code: "EIO" } },
  ])("stops the replica if $why", async ({ rollsBack, fields }) => {
    const { cluster, id, group, fill } = await started(rollsBack);
    fill(id, "commit", fields);
    cluster.propose(group, "b");
    await cluster.run(1000);
    expect(group.stopped?.code).toBe("DT_RAFT_APPLY_FAILED");
  });
});
