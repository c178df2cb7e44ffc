import { setImmediate } from "node:timers/promises";
import { SimRandom } from "@dt/raft/testing";
import { afterEach, expect, test, vi } from "vitest";
import { FaultyDisk } from "../src/testing/index.ts";
import { NOTHING_SURVIVES, randomCrash } from "../src/testing/crash-choices.ts";
import { cutAt } from "./crash.ts";
import {
  hotDirectory,
  isJournal,
  openMembers,
  openOn,
  reopened,
  ROOMY,
  writeAll,
  type Member,
} from "./hot-directory.ts";
import { LogModel } from "./log-model.ts";

const GROWING = { hotFlushes: 1, initialFileBytes: 16 << 10, fileBytes: 32 << 10 };

afterEach(() => void vi.restoreAllMocks());

/** Each disk operation takes `ms`. */
async function directory(ms: number, groups = 4) {
  const now = vi.spyOn(performance, "now").mockReturnValue(0);
  const hot = await hotDirectory(groups, GROWING);
  now.mockImplementation(() => hot.disk.operations.length * ms);
  return hot;
}

async function writeRounds(members: readonly Member[]) {
  for (let round = 0; round < 12; round++) {
    await writeAll(members, 50);
  }
}

const replacements = (disk: FaultyDisk) =>
  disk.operations.filter(({ kind, path }) => kind === "rename" && path.endsWith("journal.tmp"));

test.each([
  [100, 0],
  [0, 2],
])("with disk operations of %i ms, %i journal files grow", async (ms, count) => {
  const { disk, data, members } = await directory(ms);
  await writeRounds(members);
  await data.close();
  expect(replacements(disk)).toHaveLength(count);
  expect(disk.openFiles).toBe(0);
});

test("the files grow on a slow disk if flushes have to wait for a checkpoint", async () => {
  const { disk, models, members } = await directory(100);
  // Segment syncs complete only when nothing else can proceed.
  const held: (() => void)[] = [];
  disk.latency = {
    clock: {
      nowMs: () => 0,
      setTimer: (ms, end) => (ms > 0 ? held.push(end) : queueMicrotask(end)),
    },
    delayMs: (operation) => Number(operation.kind === "sync" && !isJournal(operation)),
  };
  let isWritten = false;
  const written = writeRounds(members).finally(() => (isWritten = true));
  while (!isWritten || held.length > 0) {
    for (let turn = 0; turn < 20; turn++) {
      await setImmediate();
    }
    held.splice(0).forEach((end) => end());
    await setImmediate();
  }
  await written;
  expect(replacements(disk)).toHaveLength(2);
  await (await reopened(disk.crash(NOTHING_SURVIVES), models)).data.close();
});

test("a journal that has no space to grow stays in use, and grows later", async () => {
  const { disk, data, models, members } = await directory(0);
  disk.capacityBytes = disk.usedBytes + (60 << 10);
  const before = data.sharedSyncs.syncs;
  await writeRounds(members);
  expect(replacements(disk)).toEqual([]);
  expect(data.sharedSyncs.syncs - before).toBe(12);
  disk.capacityBytes = Infinity;
  vi.spyOn(performance, "now").mockReturnValue(60_000);
  await writeRounds(members);
  expect(replacements(disk)).toHaveLength(2);
  await (await reopened(disk.crash(NOTHING_SURVIVES), models)).data.close();
});

test("a journal that has no space warns once, and is created when there is space", async () => {
  const now = vi.spyOn(performance, "now").mockReturnValue(0);
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  const disk = new FaultyDisk();
  const data = await openOn(disk, ROOMY);
  const models = Array.from({ length: 8 }, () => new LogModel());
  const members = await openMembers(data, models);
  for (const [nowMs, freeBytes, isShared] of [
    [0, 1 << 19, false],
    [60_000, 1 << 19, false],
    [61_000, Infinity, false],
    [120_000, Infinity, true],
  ] as const) {
    now.mockReturnValue(nowMs);
    disk.capacityBytes = disk.usedBytes + freeBytes;
    await writeRounds(members);
    await writeRounds(members);
    expect(data.sharedSyncs.syncs > 0).toBe(isShared);
  }
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("/data"), "StorageWarning");
  await (await reopened(disk.crash(NOTHING_SURVIVES), models)).data.close();
});

test("a power failure at any point of the growth loses nothing and leaves no file", async () => {
  const whole = await directory(0);
  const first = whole.disk.operations.length;
  await writeRounds(whole.members);
  for (let moment = first; moment < whole.disk.operations.length; moment++) {
    const { disk, models, members } = await directory(0);
    cutAt(disk, moment, 1000);
    await Promise.race([writeRounds(members), disk.whenOff]);
    const crashed = disk.crash(
      moment % 2 === 0 ? NOTHING_SURVIVES : randomCrash(new SimRandom(moment)),
    );
    const { data } = await reopened(crashed, models);
    expect(data.recovered?.damagedGroups).toEqual([]);
    expect(crashed.paths()).not.toContain("/data/journal.tmp");
    await data.close();
  }
});
