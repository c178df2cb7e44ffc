import type { BundleHold, BundleLog, EntryBatch } from "@dt/raft";
import { SimRandom } from "@dt/raft/testing";
import { describe, expect, test } from "vitest";
import type { DataDirectory } from "../src/directory/data-directory.ts";
import type { FileLog } from "../src/file-log.ts";
import { planRepair } from "../src/inspect/repair-logs.ts";
import { FaultyDisk, NOTHING_SURVIVES, randomCrash } from "../src/testing/index.ts";
import { cutAt } from "./crash.ts";
import { EntryMaker, readRecords, store } from "./entry-maker.ts";
import { HARD_STATE, openOn, ROOMY } from "./hot-directory.ts";

const OPTIONS = { segmentBytes: 64 << 10 };

interface Member {
  readonly groupId: number;
  readonly log: FileLog;
  readonly maker: EntryMaker;
  readonly hold: BundleHold;
}

interface Cruising {
  readonly disk: FaultyDisk;
  readonly data: DataDirectory;
  readonly bundles: BundleLog;
  readonly members: readonly [Member, Member];
}

function bundlesOf(log: FileLog): BundleLog | undefined {
  return (log as FileLog & { readonly bundles?: BundleLog }).bundles;
}

/** Two groups with two entries each in their logs, and a hold. */
async function cruising(): Promise<Cruising> {
  const disk = new FaultyDisk();
  const data = await openOn(disk, ROOMY);
  const logs = [1, 2].map((groupId) => data.log(groupId, OPTIONS));
  const bundles = bundlesOf(logs[0] as FileLog) as BundleLog;
  await expect.poll(() => bundles.hasRoom(), { interval: 1 }).toBe(true);
  const members = logs.map(async (log, i) => {
    const maker = new EntryMaker();
    await log.open();
    await store(log, maker.write(maker.filled(1, 2, 50), 0, HARD_STATE));
    return { groupId: i + 1, log, maker, hold: bundles.hold(i + 1) };
  });
  return { disk, data, bundles, members: (await Promise.all(members)) as [Member, Member] };
}

/** As FORMAT.md has it. */
function itemOf(groupId: number, { bytes, prevChain }: EntryBatch): Buffer {
  const head = Buffer.alloc(28);
  head.writeUInt32BE(groupId, 0);
  head.writeUInt32BE(bytes.length, 4);
  head.writeUInt32BE(prevChain, 8);
  head.writeBigUInt64BE(1n, 12);
  return Buffer.concat([head, bytes]);
}

/** Stores one bundle with new entries of every group; resolves with them. */
async function bundle({ bundles, members }: Cruising, bytes = 100): Promise<EntryBatch[][]> {
  const batches = members.map(({ maker }) => maker.filled(1, 2, bytes));
  const items = Buffer.concat(
    batches.flatMap((own, i) => own.map((batch) => itemOf(i + 1, batch))),
  );
  await new Promise<void>((resolve, reject) => {
    bundles.write(items, 0, items.length, (error) => (error === null ? resolve() : reject(error)));
  });
  return batches;
}

async function expectWhole(data: DataDirectory, { groupId, maker }: Member): Promise<void> {
  const log = data.log(groupId, OPTIONS);
  const { lastIndex } = await log.open();
  expect(log.lostEnd).toBeNull();
  expect(
    Buffer.concat(await readRecords(log, lastIndex)).equals(Buffer.concat(maker.records)),
  ).toBe(true);
}

function leftOf(disk: FaultyDisk): string[] {
  return disk.paths().filter((path) => path.includes("bundle"));
}

describe("after a power cut", () => {
  test("the logs have what was in bundles only, also one that is opened a start later", async () => {
    const all = await cruising();
    const [first, second] = all.members;
    await store(first.log, first.maker.write((await bundle(all))[0] ?? []));
    await bundle(all);
    const disk = all.disk.crash(NOTHING_SURVIVES);
    const data = await openOn(disk, ROOMY);
    expect(data.recovered?.damagedGroups).toEqual([]);
    await expectWhole(data, first);
    await data.close();
    expect(leftOf(disk)).toEqual(["/data/2/bundled"]);
    expect((await planRepair("/data", disk)).hasJournal).toBe(true);
    const later = await openOn(disk, ROOMY);
    await expectWhole(later, second);
    await later.close();
    expect([leftOf(disk), disk.openFiles]).toEqual([[], 0]);
  });

  test("they have it wherever another one cuts the start short", async () => {
    const all = await cruising();
    await bundle(all);
    await bundle(all, 3000);
    const crashed = all.disk.crash(NOTHING_SURVIVES);
    const start = async (disk: FaultyDisk): Promise<void> => {
      const data = await openOn(disk, ROOMY);
      for (const member of all.members) {
        await expectWhole(data, member);
      }
    };
    const whole = crashed.clone();
    await start(whole);
    expect(whole.operations.length).toBeGreaterThan(50);
    for (let moment = 0; moment < whole.operations.length; moment++) {
      const disk = crashed.clone();
      cutAt(disk, moment, moment % 2 === 0 ? 1000 : Infinity);
      await Promise.race([start(disk), disk.whenOff]);
      await start(disk.crash(randomCrash(new SimRandom(moment))));
    }
  });

  test("entries that a log has replaced do not come back", async () => {
    const all = await cruising();
    const [first] = all.members;
    const { log, maker } = first;
    await store(log, maker.write((await bundle(all))[0] ?? []));
    await bundle(all);
    const from = maker.cutFrom(4);
    await store(log, maker.write(maker.filled(2, 1, 10), from, { ...HARD_STATE, term: 2 }));
    await expectWhole(await openOn(all.disk.crash(NOTHING_SURVIVES), ROOMY), first);
  });

  test.for<[string, (disk: FaultyDisk, segment: string) => void]>([
    ["a bundle is damaged", (disk, segment) => disk.flipBit(segment, 4300 * 8)],
    ["a segment of bundles is gone", (disk, segment) => disk.lose(segment)],
    ["all of them are gone", (disk) => disk.lose("/data/bundles")],
  ])("the logs know that they may lack their ends when %s", async ([, harm]) => {
    const all = await cruising();
    for (let i = 0; i < 3; i++) {
      await bundle(all);
    }
    const disk = all.disk.crash(NOTHING_SURVIVES);
    harm(disk, leftOf(disk).find((path) => path.endsWith(".log")) ?? "");
    const data = await openOn(disk, ROOMY);
    expect(data.recovered?.damagedGroups.toSorted((a, b) => a - b)).toEqual([1, 2]);
    const log = data.log(1, OPTIONS);
    await log.open();
    expect(log.lostEnd).not.toBeNull();
  });

  test("so does a log whose part of them is damaged, at every start", async () => {
    const all = await cruising();
    await bundle(all);
    const disk = all.disk.crash(NOTHING_SURVIVES);
    await (await openOn(disk, ROOMY)).close();
    disk.flipBit("/data/1/bundled", 100);
    for (let start = 0; start < 2; start++) {
      const data = await openOn(disk, ROOMY);
      const log = data.log(1, OPTIONS);
      expect((await log.open()).lastIndex).toBe(2);
      expect(log.lostEnd).not.toBeNull();
      await data.close();
    }
  });

  test("a log that is removed unopened promises no less than it had in bundles", async () => {
    const all = await cruising();
    await bundle(all);
    const disk = all.disk.crash(NOTHING_SURVIVES);
    const data = await openOn(disk, ROOMY);
    const log = data.log(1, OPTIONS);
    await log.close();
    await log.remove();
    expect(leftOf(disk)).toEqual(["/data/2/bundled"]);
    const { lastIndex, removedEnd } = await data.log(1, OPTIONS).open();
    expect([lastIndex, removedEnd]).toEqual([0, { index: 0, term: 2 }]);
  });

  test("a full disk keeps the directory shut, and nothing is lost", async () => {
    const all = await cruising();
    await bundle(all, 10_000);
    const disk = all.disk.crash(NOTHING_SURVIVES);
    disk.capacityBytes = disk.usedBytes;
    await expect(openOn(disk, ROOMY)).rejects.toMatchObject({ code: "DT_LOG_NO_SPACE" });
    disk.capacityBytes = Infinity;
    await expectWhole(await openOn(disk, ROOMY), all.members[0]);
  });
});

describe("bundles", () => {
  test("go with the directory when nothing is held", async () => {
    const all = await cruising();
    const batches = await bundle(all);
    for (const [i, { log, maker, hold }] of all.members.entries()) {
      await store(log, maker.write(batches[i] ?? []));
      hold.release();
    }
    await all.data.close();
    expect([leftOf(all.disk), all.disk.openFiles]).toEqual([[], 0]);
  });

  test("stay for a log that was closed without its entries, which opens with the next start only", async () => {
    const all = await cruising();
    const [first] = all.members;
    await bundle(all);
    await first.log.close();
    await expect(all.data.log(1, OPTIONS).open()).rejects.toMatchObject({
      code: "DT_LOG_POISONED",
    });
    await all.data.close();
    await expectWhole(await openOn(all.disk, ROOMY), first);
  });

  test("are dropped up to the oldest hold, and not beyond it", async () => {
    const all = await cruising();
    const [first, second] = all.members;
    const segments = (): string[] => leftOf(all.disk).filter((path) => path.endsWith(".log"));
    const more = async (): Promise<EntryBatch[][][]> => {
      const written: EntryBatch[][][] = [];
      for (let i = 0; i < 180; i++) {
        written.push(await bundle(all, 12_000));
      }
      return written;
    };
    all.disk.keepsOperations = false;
    const written = await more();
    const [oldest] = segments();
    const holds = all.members.map(({ groupId }) => all.bundles.hold(groupId));
    await more();
    expect(holds[0]?.fill).toBeCloseTo(first.hold.fill / 2);
    for (const [i, { log, maker, hold }] of all.members.entries()) {
      await store(log, maker.write(written.flatMap((batches) => batches[i] ?? [])));
      expect(segments()).toContain(oldest);
      hold.release();
    }
    await expect.poll(segments, { timeout: 20_000 }).not.toContain(oldest);
    await expectWhole(await openOn(all.disk.crash(NOTHING_SURVIVES), ROOMY), second);
  }, 60_000);

  test.for(["ENOSPC", "EIO"])("are all refused from one on that fails with %s", async (error) => {
    const all = await cruising();
    all.disk.fault = ({ kind }) => (kind === "write" ? { error } : null);
    await expect(bundle(all)).rejects.toThrow(/^DT_LOG_/u);
    all.disk.fault = () => null;
    expect(all.bundles.hasRoom()).toBe(false);
    await expect(bundle(all)).rejects.toThrow(/^DT_LOG_/u);
  });

  test("are made later when the first try fails", async () => {
    const disk = new FaultyDisk();
    const bundles = bundlesOf((await openOn(disk, ROOMY)).log(1));
    let failures = 0;
    disk.fault = ({ kind }) => (kind === "write" && failures++ === 0 ? { error: "EIO" } : null);
    await expect.poll(() => bundles?.hasRoom(), { timeout: 20_000 }).toBe(true);
    expect(failures).toBeGreaterThan(1);
  });

  test("have no room while the disk has little", async () => {
    const { disk, bundles } = await cruising();
    disk.capacityBytes = 300 << 20;
    await expect.poll(() => bundles.hasRoom(), { timeout: 20_000 }).toBe(false);
    disk.capacityBytes = 500 << 20;
    await expect.poll(() => bundles.hasRoom(), { timeout: 20_000 }).toBe(true);
  });

  test("are not for logs without syncs, nor for those whose segments might not take an item", async () => {
    const data = await openOn(new FaultyDisk(), ROOMY);
    expect(bundlesOf(data.log(1, { durability: "os" }))).toBeUndefined();
    expect(bundlesOf(data.log(2, { segmentBytes: 8192 }))).toBeUndefined();
    expect(bundlesOf(data.log(3))).toBeDefined();
  });
});
