import { describe, expect, test } from "vitest";
import type { RaftGroup } from "../../src/node/raft-group.ts";
import { GroupCluster, type Outcome } from "./group-cluster.ts";

const PAGE_BYTES = 200;

async function write(cluster: GroupCluster, group: RaftGroup<number>, texts: readonly string[]) {
  const writes: Outcome[] = [];
  for (const text of texts) {
    writes.push(cluster.propose(group, text));
    // Put each write in its own batch.
    await cluster.run(10);
  }
  await cluster.runUntil("the writes", () => writes.every((each) => each.text !== "waits"));
  return writes.map(({ index }) => index);
}

/** All committed entries from `firstIndex` on, page by page. */
async function readAll(group: RaftGroup<number>, firstIndex: number) {
  const found: string[] = [];
  for (let next = firstIndex; next <= group.status().commitIndex;) {
    const { entries, nextIndex } = await group.entries(next, PAGE_BYTES);
    expect(nextIndex).toBeGreaterThan(next);
    for (const { index, bizType, payload, call } of entries) {
      const of = call === null ? "" : ` of call ${call.sequence}`;
      found.push(`${index}: ${bizType} ${payload.toString()}${of}`);
    }
    next = nextIndex;
  }
  return found;
}

const TEXTS = Array.from({ length: 20 }, (_, i) => `write ${i}`);

describe("the committed entries of a group", () => {
  test.each([
    ["memory", {}],
    ["the log", { tailBytes: 1 }],
  ])("are read from %s on every member, as the state machine received them", async (_, options) => {
    const cluster = new GroupCluster(3, options);
    await cluster.start();
    const { group } = await cluster.leader();
    const indexes = await write(cluster, group, TEXTS);
    const expected = TEXTS.map((text, i) => `${indexes[i]}: 1 ${text}`);
    const last = indexes.at(-1) ?? 0;
    await cluster.runUntil("the followers", () =>
      cluster.nodes.every((node) => node.group?.status().commitIndex === last),
    );
    for (const node of cluster.nodes) {
      expect(await readAll(node.group ?? group, 1)).toEqual(expected);
      expect(await readAll(node.group ?? group, indexes[12] ?? 0)).toEqual(expected.slice(12));
      const none = { entries: [], nextIndex: last + 1 };
      expect(await node.group?.entries(last + 1, 1)).toMatchObject(none);
    }
  });

  test("exclude uncommitted entries", async () => {
    const cluster = new GroupCluster(3);
    await cluster.start();
    const { id, group } = await cluster.leader();
    await write(cluster, group, ["kept"]);
    cluster.isolate(id);
    cluster.propose(group, "lost");
    await cluster.run(50);
    const { commitIndex, lastIndex } = group.status();
    expect(lastIndex).toBe(commitIndex + 1);
    expect(await readAll(group, 1)).toEqual([expect.stringContaining("kept")]);
    expect((await group.entries(lastIndex, 1000)).entries).toEqual([]);
  });

  test("include each occurrence of a session call, without its prefix", async () => {
    const cluster = new GroupCluster(1);
    await cluster.start();
    const { group } = await cluster.leader();
    const opening = cluster.openSession(group);
    await cluster.runUntil("the session", () => opening.key !== null);
    const id = { ...(opening.key ?? { session: 0, secret: 0n }), sequence: 1, answered: 1 };
    const calls = [cluster.call(group, id, "once"), cluster.call(group, id, "once")];
    await cluster.runUntil("the responses", () => calls.every(({ text }) => text === "result 1"));
    const found = await readAll(group, 1);
    expect(found.map((line) => line.replace(/^\d+: /, ""))).toEqual([
      "1 once of call 1",
      "1 once of call 1",
    ]);
  });

  test("are rejected before the first retained index, which the error reports", async () => {
    const cluster = new GroupCluster(1, {
      tailBytes: 1,
      snapshotTailEntries: 0,
      snapshotKeep: 1,
    }).keepSnapshots();
    await cluster.start();
    const { group, log } = await cluster.leader();
    const indexes = await write(cluster, group, TEXTS);
    const taken = group.takeSnapshot();
    await cluster.runUntil("compaction", () => log.firstIndex > 1);
    const { index } = await taken;
    await cluster.run(200);
    await expect(group.entries(1, 1000)).rejects.toMatchObject({
      code: "DT_RAFT_COMPACTED",
      fault: { groupId: 1, firstIndex: index + 1 },
    });
    expect(index).toBe(indexes.at(-1));
    const none = { entries: [], nextIndex: index + 1 };
    expect(await group.entries(index + 1, 1000)).toMatchObject(none);
    await expect(group.entries(0, 0)).rejects.toMatchObject({
      code: "DT_RAFT_OPTIONS",
      fault: { problems: [/^firstIndex/, /^maxBytes/].map((each) => expect.stringMatching(each)) },
    });
  });
});
