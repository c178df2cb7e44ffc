import { describe, expect, onTestFinished, test, vi } from "vitest";
import { FaultyDisk, type Operation } from "../src/testing/index.ts";
import { NOTHING_SURVIVES } from "../src/testing/crash-choices.ts";
import {
  codesOf,
  hotDirectory,
  isJournal,
  JOURNAL,
  openMembers,
  openOn,
  reopened,
  ROOMY,
  writeAll,
} from "./hot-directory.ts";
import { LogModel } from "./log-model.ts";

describe("G3 groups that write in one turn", () => {
  test("share one write and one sync, however many there are", async () => {
    const { disk, data, members } = await hotDirectory(100);
    const from = disk.operations.length;
    await writeAll(members, 100);
    const operations = disk.operations.slice(from);
    expect(operations.filter(({ kind }) => kind === "sync")).toHaveLength(1);
    expect(operations.filter(({ kind }) => kind === "sync").every(isJournal)).toBe(true);
    expect(operations.filter((each) => each.kind === "write" && isJournal(each))).toHaveLength(1);
    await data.close();
  });

  test("all fail if that sync fails, and it is not retried", async () => {
    const { disk, data, members } = await hotDirectory(100);
    const from = disk.operations.length;
    disk.fault = (operation) =>
      operation.kind === "sync" && isJournal(operation) ? { error: "EIO", forgets: true } : null;
    expect(new Set(await codesOf(members))).toEqual(new Set(["DT_LOG_POISONED"]));
    const syncs = disk.operations.slice(from).filter(({ kind }) => kind === "sync");
    expect(syncs).toHaveLength(1);
    expect(new Set(await codesOf(members))).toEqual(new Set(["DT_LOG_POISONED"]));
    disk.fault = () => null;
    await data.close();
    expect(disk.openFiles).toBe(0);
  });

  test("are synced individually, without a journal, if there are few", async () => {
    const disk = new FaultyDisk();
    const data = await openOn(disk, ROOMY);
    const members = await openMembers(data, [new LogModel(), new LogModel()]);
    for (let round = 0; round < 5; round++) {
      await writeAll(members, 100);
    }
    expect(disk.paths().filter((path) => isJournal({ path }))).toEqual([]);
    expect(data.sharedSyncs.syncs).toBe(0);
    await data.close();
  });

  test("share larger flushes only if there are more of them", async () => {
    const { data, members } = await hotDirectory(40, { ...ROOMY, sizeFactor: 8 });
    const sharedOf = async (count: number, bytes: number): Promise<number> => {
      let before = 0;
      for (let round = 0; round < 30; round++) {
        before = round === 20 ? data.sharedSyncs.flushes : before;
        await writeAll(members.slice(0, count), bytes);
      }
      return data.sharedSyncs.flushes - before;
    };
    expect(await sharedOf(10, 1000)).toBe(0);
    expect(await sharedOf(40, 1000)).toBeGreaterThan(0);
    expect(await sharedOf(10, 10)).toBeGreaterThan(0);
    await data.close();
  });

  test("keep sharing through a few turns with a single writer, but not through many", async () => {
    const { data, members } = await hotDirectory(40, { ...ROOMY, smallWaves: 32 });
    const sharedOf = async (rounds: number, count: number): Promise<number> => {
      const before = data.sharedSyncs.flushes;
      for (let round = 0; round < rounds; round++) {
        await writeAll(members.slice(0, count), 100);
      }
      return data.sharedSyncs.flushes - before;
    };
    await sharedOf(3, 40);
    expect([await sharedOf(5, 1), await sharedOf(1, 40)]).toEqual([5, 40]);
    await sharedOf(50, 1);
    expect(await sharedOf(5, 1)).toBe(0);
    await data.close();
  });

  test("wait while the journal frees space, and are not synced individually meanwhile", async () => {
    const { disk, data, members } = await hotDirectory(40, { ...ROOMY, fileBytes: 128 << 10 });
    for (let round = 0; round < 15; round++) {
      await writeAll(members, 100); // Both files exist, and one has been full.
    }
    // Run one sync at a time, so that syncing the segments of a full file takes many rounds.
    let freeMs = 0;
    disk.latency = {
      clock: {
        nowMs: () => performance.now(),
        setTimer: (atMs, run) => setTimeout(run, Math.max(0, atMs - performance.now())),
      },
      delayMs: (operation) => {
        const nowMs = performance.now();
        if (operation.kind !== "sync" || isJournal(operation)) {
          return 0;
        }
        freeMs = Math.max(freeMs, nowMs) + 1;
        return freeMs - nowMs;
      },
    };
    const before = data.sharedSyncs.flushes;
    const rounds = 60;
    for (let round = 0; round < rounds; round++) {
      await writeAll(members, 100);
    }
    disk.latency = null;
    // The exception is each log's flush that starts a segment.
    const shared = data.sharedSyncs.flushes - before;
    expect(shared).toBeGreaterThanOrEqual((rounds - 2) * members.length);
    await data.close();
  });

  test("share syncs again once there is space, even if the log that ran out is idle", async () => {
    vi.useFakeTimers({ toFake: ["performance"] });
    onTestFinished(() => void vi.useRealTimers());
    const { disk, data, models, members } = await hotDirectory(8, JOURNAL);
    await writeAll(members, 100);
    disk.fault = ({ kind, path }) =>
      kind === "write" && path.startsWith("/data/8/log") ? { error: "ENOSPC" } : null;
    const others = members.slice(0, 7);
    const syncsOfRounds = async (): Promise<number> => {
      const before = data.sharedSyncs.syncs;
      for (let round = 0; round < 30; round++) {
        await writeAll(others, 100);
      }
      return data.sharedSyncs.syncs - before;
    };
    await syncsOfRounds();
    expect(await syncsOfRounds()).toBe(0);
    disk.fault = () => null;
    vi.advanceTimersByTime(1000);
    expect(await syncsOfRounds()).toBeGreaterThan(20);
    const after = await reopened(disk.crash(NOTHING_SURVIVES), models);
    await after.data.close();
  });

  test.each([
    ["", false],
    [", and an earlier version truncated it", true],
  ])("are recovered if the journal had no space to restart a file%s", async (_what, isCut) => {
    const { disk, models, members } = await hotDirectory(8, JOURNAL);
    let isRejected = false;
    disk.fault = ({ kind, path, position }) => {
      const isHeader = kind === "write" && path.endsWith("journal-0") && position === 0;
      isRejected ||= isHeader;
      return isHeader ? { error: "ENOSPC" } : null;
    };
    while (!isRejected) {
      await writeAll(members, 100);
    }
    const crashed = disk.crash(NOTHING_SURVIVES);
    if (isCut) {
      crashed.damage("/data/journal-0", (content) => content.subarray(0, 4096));
    }
    const after = await reopened(crashed, models);
    await after.data.close();
  });

  test("are synced individually if the journal has no space, and nothing is lost", async () => {
    const { disk, models, members } = await hotDirectory(8);
    disk.fault = (operation) =>
      operation.kind === "write" && isJournal(operation) ? { error: "ENOSPC" } : null;
    await writeAll(members, 100);
    await writeAll(members, 100);
    // Each log preallocates its segments again, as it does without a journal.
    const from = disk.operations.length;
    for (let round = 0; round < 30; round++) {
      await writeAll(members, 700);
    }
    const isFill = (each: Operation): boolean => each.kind === "write" && each.bytes === 16 << 10;
    expect(disk.operations.slice(from).filter(isFill).length).toBeGreaterThanOrEqual(8);
    const after = await reopened(disk.crash(NOTHING_SURVIVES), models);
    await after.data.close();
  });
});

test("flushes that together exceed a journal file are still stored", async () => {
  const { disk, models, members } = await hotDirectory(10, JOURNAL);
  await writeAll(members, 5000);
  await (await reopened(disk.crash(NOTHING_SURVIVES), models, JOURNAL)).data.close();
});
