import type { EntryBatch } from "@dt/raft";
import { SimRandom } from "@dt/raft/testing";
import { describe, expect, test } from "vitest";
import type { DataDirectory } from "../src/directory/data-directory.ts";
import type { FileLog } from "../src/file-log.ts";
import { planRepair } from "../src/inspect/repair-logs.ts";
import { FaultyDisk, NOTHING_SURVIVES, randomCrash } from "../src/testing/index.ts";
import { cutAt } from "./crash.ts";
import { EntryMaker, readRecords, store } from "./entry-maker.ts";
import { HARD_STATE, openOn, ROOMY } from "./hot-directory.ts";
import { itemOf, openBundles } from "./old-bundles.ts";

const OPTIONS = { segmentBytes: 64 << 10 };

interface Member {
  readonly groupId: number;
  readonly log: FileLog;
  readonly maker: EntryMaker;
}

interface Cruising {
  readonly disk: FaultyDisk;
  readonly data: DataDirectory;
  readonly bundles: (items: readonly Buffer[]) => Promise<void>;
  readonly members: readonly [Member, Member];
}

/** Two groups with two entries each in their logs. */
async function cruising(): Promise<Cruising> {
  const disk = new FaultyDisk();
  const data = await openOn(disk, ROOMY);
  const logs = [1, 2].map((groupId) => data.log(groupId, OPTIONS));
  const members = logs.map(async (log, i) => {
    const maker = new EntryMaker();
    await log.open();
    await store(log, maker.write(maker.filled(1, 2, 50), 0, HARD_STATE));
    return { groupId: i + 1, log, maker };
  });
  const opened = (await Promise.all(members)) as [Member, Member];
  return { disk, data, bundles: await openBundles(disk, data), members: opened };
}

/** Stores one bundle with new entries of every group; resolves with them. */
async function bundle({ bundles, members }: Cruising, bytes = 100): Promise<EntryBatch[][]> {
  const batches = members.map(({ maker }) => maker.filled(1, 2, bytes));
  await bundles(batches.flatMap((own, i) => own.map((batch) => itemOf(i + 1, batch))));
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
