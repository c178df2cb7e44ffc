import { readdirSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { NEEDS_LINUX } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test, vi } from "vitest";
import { runInBackground } from "../src/fs/thread-pool.ts";
import { DataDirectory, inspectLog, nodeFileSystem, type FileSystem } from "../src/index.ts";
import { Child } from "./child-process.ts";
import { store } from "./entry-maker.ts";
import { openMembers, writeAll } from "./hot-directory.ts";
import { LogModel } from "./log-model.ts";

const open = (): Promise<DataDirectory> =>
  DataDirectory.open({ path: scratchDirectory(), clusterId: "c", nodeId: 1 });
const all = (items: AsyncIterable<unknown> | never[]): Promise<unknown[]> =>
  Readable.from(items).toArray();
const models = (count: number): LogModel[] => Array.from({ length: count }, () => new LogModel());

test("three busy logs share their syncs by default, and scrubbing and inspection see those entries", async () => {
  await using data = await open();
  const members = await openMembers(data, models(3));
  for (let round = 0; round < 60; round++) {
    await writeAll(members.slice(0, round < 5 ? 3 : 2), 10);
  }
  expect(readdirSync(data.path)).not.toContain("journal-0");
  while (data.sharedSyncs.flushes < 30) {
    await writeAll(members, 10);
  }
  for (const [i, { log, maker }] of members.entries()) {
    const scrubbed = await all(log.scrub?.(1, maker.lastIndex) ?? []);
    // Each record takes 56 bytes. Enough rounds start a second segment.
    expect(scrubbed.map(Number).reduce((sum, bytes) => sum + bytes)).toBe(
      56 * maker.records.length,
    );
    expect(await all(inspectLog(join(data.path, String(i + 1))))).toHaveLength(maker.lastIndex);
  }
});

test("the journal leaves the last free space of a disk to the logs", async () => {
  using free = vi
    .spyOn(nodeFileSystem as Required<FileSystem>, "freeBytes")
    .mockResolvedValue(20 << 20);
  await using data = await open();
  const members = await openMembers(data, models(3));
  for (let round = 0; round < 200; round++) {
    await writeAll(members, 10);
  }
  expect(free).toHaveBeenCalled();
  expect(readdirSync(data.path)).not.toContain("journal-0");
});

test("creating, removing, scrubbing and snapshot stores wait for other background work, and flushes and votes do not", async () => {
  await using data = await open();
  const members = await openMembers(data, models(1));
  await writeAll(members, 100);
  const closed = data.log(2);
  await closed.open();
  await closed.close();
  const held = Promise.withResolvers<void>();
  for (let i = 0; i < 1000; i++) {
    void runInBackground(() => held.promise, false);
  }
  const finished: string[] = [];
  const work = Object.entries({
    create: data.log(3).open(),
    remove: closed.remove(),
    scrub: all(members[0]?.log.scrub?.(1, 1) ?? []),
    snapshots: data.snapshots(1).open(),
  }).map(([name, each]) => each.then(() => finished.push(name)));
  try {
    // These flushes also start new segments.
    for (let round = 0; round < 200; round++) {
      await writeAll(members, 100);
    }
    for (const { log, maker } of members) {
      await store(log, maker.write([], 0, { term: 9, vote: 1, commitIndex: 0 }));
    }
    expect(finished).toEqual([]);
  } finally {
    held.resolve();
    await Promise.all(work);
  }
});

test("background work leaves a thread free on a slow disk, and widens on a fast one", async ({
  skip,
}) => {
  skip(process.env["UV_THREADPOOL_SIZE"] !== undefined, "needs the default thread pool");
  const widthOf = async (count: number, sync: () => Promise<void>): Promise<number> => {
    let [running, most] = [0, 0];
    const work = async (): Promise<void> => {
      most = Math.max(most, ++running);
      await sync();
      running--;
    };
    await Promise.all(Array.from({ length: count }, () => runInBackground(work, true)));
    return most;
  };
  const slow = async (): Promise<void> => {
    for (
      const endMs = performance.nodeTiming.idleTime + 5;
      performance.nodeTiming.idleTime < endMs;
    ) {
      await sleep(5);
    }
  };
  expect(await widthOf(1000, () => nextTurn())).toBeGreaterThan(16);
  await widthOf(1, slow);
  expect(await widthOf(20, slow)).toBe(3);
});

test(
  "a pool that is busy hashing causes one warning, and a stalled disk or a busy event loop causes none",
  NEEDS_LINUX,
  async () => {
    const child = new Child("busy-pool-child.js", [scratchDirectory()]);
    await child.end();
    expect(child.lines).toEqual([
      "stalled disk",
      "busy event loop",
      expect.stringMatching(/^StorageWarning: Node's thread pool .* UV_THREADPOOL_SIZE/u),
      "hashing",
    ]);
  },
);
