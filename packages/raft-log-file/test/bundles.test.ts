import type { EntryBatch } from "@dt/raft";
import { SimRandom } from "@dt/raft/testing";
import { describe, expect, test } from "vitest";
import type { DataDirectory } from "../src/directory/data-directory.ts";
import type { FileLog } from "../src/file-log.ts";
import { FaultyDisk } from "../src/testing/index.ts";
import { NOTHING_SURVIVES, randomCrash } from "../src/testing/crash-choices.ts";
import { cutAt } from "./crash.ts";
import { EntryMaker, store } from "./entry-maker.ts";
import { expectEntries, fillGaps } from "./equal-logs.ts";
import { HARD_STATE, openOn, ROOMY } from "./hot-directory.ts";
import { bundledFileOf, itemOf, openBundles } from "./old-bundles.ts";

const OPTIONS = { segmentBytes: 64 << 10 };
const SEGMENT = "/data/bundles/log/00000000000000000001.log";

interface Group {
  readonly groupId: number;
  readonly log: FileLog;
  readonly maker: EntryMaker;
}

/** A running node of release a21dfb20. Each group has two entries in its log. */
async function oldNode() {
  const disk = new FaultyDisk();
  const data = await openOn(disk, ROOMY);
  const groups: Group[] = [];
  for (const groupId of [1, 2, 3]) {
    const group = { groupId, log: data.log(groupId, OPTIONS), maker: new EntryMaker() };
    await group.log.open();
    await store(group.log, group.maker.write(group.maker.filled(1, 2, 50), 0, HARD_STATE));
    groups.push(group);
  }
  const [first, second, idle] = groups as [Group, Group, Group];
  const write = await openBundles(disk, data);
  /** Stores a bundle with two new entries of each owner, and returns those of the first one. */
  const bundle = async (bytes = 100, owners = [first, second]): Promise<EntryBatch[]> => {
    const batches = owners.map(({ maker }) => maker.filled(1, 2, bytes));
    await write(
      owners.flatMap(({ groupId }, i) => batches[i]?.map((each) => itemOf(groupId, each)) ?? []),
    );
    return batches[0] ?? [];
  };
  return { disk, data, groups, first, second, idle, bundle };
}

/** Entries 3 to 8 of the first group and 3 to 10 of the second are only in bundles. */
async function crashedNode() {
  const node = await oldNode();
  for (let i = 0; i < 3; i++) {
    await node.bundle();
  }
  await node.bundle(100, [node.second]);
  return { ...node, disk: node.disk.crash(NOTHING_SURVIVES) };
}

/** Flips a bit at an offset from the start of an entry's record. */
function damageEntry(
  disk: FaultyDisk,
  file: string,
  { maker }: Group,
  index: number,
  offset: number,
): void {
  const at = disk.contentOf(file).indexOf(maker.records[index - 1] as Buffer);
  expect(at).toBeGreaterThan(0);
  disk.flipBit(file, (at + offset) * 8);
}

async function expectWhole(data: DataDirectory, ...groups: readonly Group[]): Promise<void> {
  for (const { groupId, maker } of groups) {
    const log = data.log(groupId, OPTIONS);
    await expectEntries(log, await log.open(), maker);
  }
}

/** Expects one gap in the log, and that a peer's entries repair it. */
async function expectGap(
  data: DataDirectory,
  group: Group,
  firstIndex: number,
  lastIndex: number,
): Promise<void> {
  const log = data.log(group.groupId, OPTIONS);
  const state = await log.open();
  expect(state.damaged).toMatchObject([{ firstIndex, lastIndex }]);
  await expectEntries(log, await fillGaps(log, state, group.maker), group.maker);
}

function leftOf(disk: FaultyDisk): string[] {
  return disk.paths().filter((path) => path.includes("bundle"));
}

/** Runs `start` with a power failure at each of its disk operations, and then again on the resulting disk. */
async function withEveryPowerCut(
  crashed: FaultyDisk,
  start: (disk: FaultyDisk) => Promise<void>,
): Promise<void> {
  const whole = crashed.clone();
  await start(whole);
  expect(whole.operations.length).toBeGreaterThan(50);
  for (let moment = 0; moment < whole.operations.length; moment++) {
    const disk = crashed.clone();
    cutAt(disk, moment, moment % 2 === 0 ? 1000 : Infinity);
    await Promise.race([start(disk), disk.whenOff]);
    await start(disk.crash(randomCrash(new SimRandom(moment))));
  }
}

describe("the first start after a crash of a21dfb20", () => {
  test("moves bundled entries into the logs before any is opened, and deletes the bundles", async () => {
    const { disk: running, groups, first, bundle } = await oldNode();
    await store(first.log, first.maker.write(await bundle()));
    await bundle();
    const disk = running.crash(NOTHING_SURVIVES);
    const data = await openOn(disk, ROOMY);
    expect(data.recovered).toMatchObject({ damagedGroups: [], brokenFiles: [] });
    await data.close();
    expect([leftOf(disk), disk.openFiles]).toEqual([[], 0]);
    await expectWhole(await openOn(disk.crash(NOTHING_SURVIVES), ROOMY), ...groups);
  });

  test("leaves logs that accept more entries, even after more than a segment of bundled ones", async () => {
    const { disk, first, bundle } = await oldNode();
    for (let i = 0; i < 5; i++) {
      await bundle(10_000);
    }
    const data = await openOn(disk.crash(NOTHING_SURVIVES), ROOMY);
    const log = data.log(1, OPTIONS);
    await log.open();
    await store(log, first.maker.write(first.maker.filled(1, 3, 10_000)));
    await log.close();
    await expectWhole(data, first);
  });

  test("loses nothing in a power failure at any step", async () => {
    const { disk: running, groups, bundle } = await oldNode();
    await bundle();
    await bundle(3000);
    await withEveryPowerCut(running.crash(NOTHING_SURVIVES), async (disk) => {
      await expectWhole(await openOn(disk, ROOMY), ...groups);
    });
  });

  test("keeps the gap and the copy of a corrupt bundle in a power failure at any step", async () => {
    const { disk: crashed, first, second } = await crashedNode();
    damageEntry(crashed, SEGMENT, first, 8, 60);
    await withEveryPowerCut(crashed, async (disk) => {
      const data = await openOn(disk, ROOMY);
      expect((await data.log(1, OPTIONS).open()).damaged).toMatchObject([{ firstIndex: 8 }]);
      await expectWhole(data, second);
      expect(leftOf(disk)).toContain("/data/bundles.1.broken");
    });
  });

  test("does not restore entries that the log has replaced", async () => {
    const { disk, first, bundle } = await oldNode();
    const { log, maker } = first;
    await store(log, maker.write(await bundle()));
    await bundle();
    await bundle();
    const from = maker.cutFrom(4);
    await store(log, maker.write(maker.filled(2, 1, 10), from, { ...HARD_STATE, term: 2 }));
    await expectWhole(await openOn(disk.crash(NOTHING_SURVIVES), ROOMY), first);
  });

  test("does not restore entries of a log that was removed and recreated", async () => {
    const { disk, data, first, bundle } = await oldNode();
    await store(first.log, first.maker.write(await bundle()));
    await first.log.close();
    await first.log.remove();
    const log = data.log(1, OPTIONS);
    await log.open();
    const maker = new EntryMaker();
    await store(log, maker.write(maker.filled(1, 1, 50)));
    await expectWhole(await openOn(disk.crash(NOTHING_SURVIVES), ROOMY), { ...first, maker });
  });

  test("fails on a full disk and loses nothing", async () => {
    const { disk, groups } = await crashedNode();
    disk.capacityBytes = disk.usedBytes;
    await expect(openOn(disk, ROOMY)).rejects.toMatchObject({ code: "DT_LOG_NO_SPACE" });
    disk.capacityBytes = Infinity;
    await expectWhole(await openOn(disk, ROOMY), ...groups);
  });

  test.for(["/data/bundles-life", "/data/bundles/status"])(
    "recovers everything without %s",
    async (file) => {
      const { disk, groups } = await crashedNode();
      disk.lose(file);
      await expectWhole(await openOn(disk, ROOMY), ...groups);
    },
  );

  test("keeps the bundles if a log cannot be opened, and imports them when they are renamed back", async () => {
    const { disk, first, second } = await crashedNode();
    const status = disk.contentOf("/data/1/status");
    disk.lose("/data/1/status");
    const data = await openOn(disk, ROOMY);
    expect(data.recovered).toMatchObject({
      damagedGroups: [1],
      brokenFiles: ["/data/bundles.1.broken"],
    });
    await expectWhole(data, second);
    await data.close();
    disk.plant("/data/1/status", status);
    await disk.rename("/data/bundles.1.broken", "/data/bundles");
    const log = (await openOn(disk, ROOMY)).log(1, OPTIONS);
    expect((await log.open()).lastIndex).toBe(first.maker.lastIndex);
  });
});

describe("one corrupt entry in the bundles", () => {
  test.for([
    ["its payload", 5, 60, 5, 5],
    ["its header", 5, 30, 5, 6],
    ["its length", 6, 1, 6, 6],
    ["the payload of the group's last entry", 8, 60, 8, 8],
  ] as const)("leaves a gap in one group only: %s", async ([, index, offset, from, to]) => {
    const { disk, first, second, idle } = await crashedNode();
    damageEntry(disk, SEGMENT, first, index, offset);
    const damaged = disk.contentOf(SEGMENT);
    const data = await openOn(disk, ROOMY);
    expect(data.recovered).toMatchObject({
      damagedGroups: [1],
      brokenFiles: ["/data/bundles.1.broken"],
    });
    expect(disk.contentOf(SEGMENT.replace("bundles", "bundles.1.broken")).equals(damaged)).toBe(
      true,
    );
    await expectWhole(data, second, idle);
    await expectGap(data, first, from, to);
  });

  test("marks only its group if the header of the group's last entry is unreadable", async () => {
    const { disk, first, second, idle } = await crashedNode();
    damageEntry(disk, SEGMENT, first, 8, 30);
    const data = await openOn(disk, ROOMY);
    await expectWhole(data, second, idle);
    const log = data.log(1, OPTIONS);
    expect((await log.open()).lastIndex).toBe(7);
    expect(log.lostEnd).toMatchObject({ file: SEGMENT });
  });

  test("affects no group if its log already has it", async () => {
    const { disk: running, groups, first, bundle } = await oldNode();
    await store(first.log, first.maker.write(await bundle()));
    await bundle();
    const disk = running.crash(NOTHING_SURVIVES);
    damageEntry(disk, SEGMENT, first, 4, 60);
    await expectWhole(await openOn(disk, ROOMY), ...groups);
  });

  test("spares the other groups of the last bundle, which looks like a torn write", async () => {
    const { disk: running, first, second, idle, bundle } = await oldNode();
    await bundle();
    const disk = running.crash(NOTHING_SURVIVES);
    damageEntry(disk, SEGMENT, first, 3, 60);
    const data = await openOn(disk, ROOMY);
    expect(data.recovered?.brokenFiles).toEqual(["/data/bundles.1.broken"]);
    await expectWhole(data, second, idle);
  });
});

describe("corruption in the bundles whose owner is unknown", () => {
  test.for([
    ["the group id of an item", -25],
    ["the length of an item", -22],
    ["the header of a bundle", -40],
  ] as const)("marks the groups that have no later entry: %s", async ([, offset]) => {
    const { disk, first, second } = await crashedNode();
    damageEntry(disk, SEGMENT, first, 7, offset);
    const data = await openOn(disk, ROOMY);
    expect(data.recovered?.damagedGroups).toEqual([1, 3]);
    await expectWhole(data, second);
    const log = data.log(1, OPTIONS);
    expect((await log.open()).lastIndex).toBeGreaterThanOrEqual(6);
    expect(log.lostEnd).toMatchObject({ file: SEGMENT });
  });

  test.for([SEGMENT, "/data/bundles"])("marks every group if %s is missing", async (path) => {
    const { disk } = await crashedNode();
    disk.lose(path);
    const data = await openOn(disk, ROOMY);
    expect(data.recovered?.damagedGroups).toEqual([1, 2, 3]);
    const log = data.log(1, OPTIONS);
    await log.open();
    expect(log.lostEnd).not.toBeNull();
  });
});

describe("a `bundled` file that a21dfb20 left", () => {
  const FILE = "/data/1/bundled";

  /** The file has entries 3 to 8. */
  async function withFile() {
    const { disk: running, first } = await oldNode();
    const items = [1, 2, 3].map(() => itemOf(1, first.maker.filled(1, 2, 100)[0] as EntryBatch));
    const disk = running.crash(NOTHING_SURVIVES);
    ["/data/bundles-life", "/data/bundles"].forEach((path) => disk.lose(path));
    disk.plant(FILE, bundledFileOf(items));
    return { disk, first };
  }

  test("is imported when the log opens, with a power failure at any step", async () => {
    const { disk: crashed, first } = await withFile();
    await withEveryPowerCut(crashed, async (disk) => {
      await expectWhole(await openOn(disk, ROOMY), first);
      expect(leftOf(disk)).toEqual([]);
    });
  });

  test("loses only its corrupt entry, and is kept", async () => {
    const { disk, first } = await withFile();
    damageEntry(disk, FILE, first, 5, 60);
    await expectGap(await openOn(disk, ROOMY), first, 5, 5);
    expect(leftOf(disk)).toEqual([`${FILE}.1.broken`]);
  });

  test("marks the log at every start if it is empty", async () => {
    const { disk } = await withFile();
    disk.plant(FILE, Buffer.alloc(0));
    for (let start = 0; start < 2; start++) {
      await using data = await openOn(disk, ROOMY);
      const log = data.log(1, OPTIONS);
      expect((await log.open()).lastIndex).toBe(2);
      expect(log.lostEnd).toMatchObject({ file: FILE });
    }
  });

  test("counts toward the end of a log that is removed unopened", async () => {
    const { disk } = await withFile();
    const data = await openOn(disk, ROOMY);
    const log = data.log(1, OPTIONS);
    await log.close();
    await log.remove();
    expect(leftOf(disk)).toEqual([]);
    const { lastIndex, removedEnd } = await data.log(1, OPTIONS).open();
    expect([lastIndex, removedEnd]).toEqual([0, { index: 0, term: 2 }]);
  });
});
