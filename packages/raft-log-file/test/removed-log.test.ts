import { SimRandom } from "@dt/raft/testing";
import { describe, expect, test } from "vitest";
import { DataDirectory } from "../src/directory/data-directory.ts";
import type { DirectoryLog } from "../src/directory/directory-log.ts";
import { planRepair } from "../src/inspect/repair-logs.ts";
import { FaultyDisk } from "../src/testing/index.ts";
import {
  EVERYTHING_SURVIVES,
  NOTHING_SURVIVES,
  randomCrash,
} from "../src/testing/crash-choices.ts";
import { SMALL } from "./disk-log.ts";
import { EntryMaker, store } from "./entry-maker.ts";

const HARD_STATE = { term: 3, vote: 2, commitIndex: 4 };
const ENTRIES = 8;

function openOn(disk: FaultyDisk): Promise<DataDirectory> {
  const lock = async () => ({ release: async () => {} });
  const options = { path: "/data", clusterId: "c", nodeId: 1 };
  return DataDirectory.open(options, { fileSystem: disk, lock });
}

/** Groups 7 and 8, each with several segments and a snapshot. */
async function stored(): Promise<FaultyDisk> {
  const disk = new FaultyDisk();
  const data = await openOn(disk);
  for (const groupId of [7, 8]) {
    const maker = new EntryMaker();
    const log = data.log(groupId, SMALL) as DirectoryLog;
    await log.open();
    for (let i = 0; i < ENTRIES; i++) {
      const hardState = i === 0 ? HARD_STATE : null;
      await store(log, maker.write(maker.filled(3, 1, 4000), 0, hardState));
    }
    log.keepHeardCommit({ index: ENTRIES, term: 3 });
    const snapshots = data.snapshots(groupId);
    await snapshots.open();
    const of = { index: 4, term: 3, chain: maker.chainAt(4), timestampMs: 0 };
    const members = { membership: Buffer.alloc(0), membershipIndex: 0 };
    const writer = await snapshots.create({ id: "s", ...of, ...members });
    await writer.write(Buffer.from("state"));
    await writer.finish();
  }
  await data.close();
  return disk.crash(EVERYTHING_SURVIVES);
}

async function remove(data: DataDirectory, groupId: number): Promise<void> {
  const log = data.log(groupId, SMALL);
  await log.close();
  await log.remove();
}

/** The state of group 7 as its next incarnation finds it. */
async function find(data: DataDirectory, incarnation?: number) {
  const log = data.log(7, SMALL);
  if (incarnation !== undefined) {
    log.setIncarnation(incarnation);
  }
  const { damaged, hardState, heardCommit, lastIndex, removedEnd } = await log.open();
  const snapshots = await data.snapshots(7).open();
  const heard = heardCommit?.index;
  const found = { damaged, hardState, lastIndex, heard, removedEnd, snapshots: snapshots.length };
  return { log, found };
}

const WHOLE = { hardState: HARD_STATE, lastIndex: ENTRIES, heard: ENTRIES, snapshots: 1 };
/** Only what the node needs to keep its promises remains. */
const EMPTY = {
  hardState: { ...HARD_STATE, commitIndex: 0 },
  lastIndex: 0,
  heard: ENTRIES,
  removedEnd: { index: ENTRIES, term: 3 },
  snapshots: 0,
};

describe("a log that is removed", () => {
  test("keeps little more than its term, vote and last position, and other groups keep their data", async () => {
    const disk = await stored();
    const others = disk.paths().filter((path) => path.startsWith("/data/8/"));
    const data = await openOn(disk);
    expect(await data.groups()).toEqual([7, 8]);
    await remove(data, 7);
    expect(await data.groups()).toEqual([8]);
    const left = disk.paths().filter((path) => /^\/data\/7\/(.*\.\w+|status)$/.test(path));
    const bytes = left.reduce((sum, path) => sum + disk.contentOf(path).length, 0);
    expect(bytes).toBeLessThan(16 << 10);
    expect(disk.paths().filter((path) => path.startsWith("/data/8/"))).toEqual(others);
    await remove(data, 7);
    const { log, found } = await find(data);
    expect(found).toEqual(EMPTY);
    expect(await data.groups()).toEqual([7, 8]);
    const maker = new EntryMaker();
    await store(log, maker.write(maker.filled(4, 3, 100), 0, { ...HARD_STATE, term: 4 }));
    await data.close();
    const again = await openOn(disk.crash(NOTHING_SURVIVES));
    const next = { hardState: { term: 4 }, lastIndex: 3, removedEnd: EMPTY.removedEnd };
    expect((await find(again)).found).toMatchObject(next);
    await again.close();
    const last = await openOn(disk.crash(EVERYTHING_SURVIVES));
    await remove(last, 7);
    expect((await find(last)).found.removedEnd).toEqual({ index: 3, term: 4 });
    await last.close();
  });

  test("is intact or gone after a power failure at any point, and can be removed again", async () => {
    const full = await stored();
    const random = new SimRandom(1);
    const seen = new Set<number>();
    for (let moment = 0, isOver = false; !isOver; moment++) {
      for (const choices of [NOTHING_SURVIVES, EVERYTHING_SURVIVES, randomCrash(random)]) {
        const disk = full.clone();
        const data = await openOn(disk);
        let left = moment;
        disk.fault = () => {
          if (left-- === 0) {
            disk.cutPower();
          }
          return null;
        };
        isOver = (await Promise.race([remove(data, 7).then(() => true), disk.whenOff])) === true;
        const found = await openOn(disk.crash(choices));
        const groups = await found.groups();
        const plan = (await planRepair("/data", disk.crash(choices))).groups;
        expect(plan[0]).toMatchObject({ groupId: 7, refusal: null, damaged: [] });
        const { found: state } = await find(found);
        seen.add(state.lastIndex);
        const isThere = state.lastIndex > 0;
        expect([moment, state]).toEqual([moment, isThere ? WHOLE : EMPTY]);
        expect(groups).toEqual(isThere ? [7, 8] : [8]);
        await found.close();
        const last = await openOn(disk.crash(choices));
        await remove(last, 7);
        expect((await find(last)).found).toEqual(EMPTY);
        await last.close();
      }
    }
    expect(seen).toEqual(new Set([0, ENTRIES]));
  });

  test("is deleted even on a full disk, and even if it is too corrupt to open", async () => {
    const disk = await stored();
    const [segment = ""] = disk.paths().filter((path) => /7\/log\/.*\.log$/.test(path));
    disk.damage(segment, (content) => void content.fill(1, 0, 4096));
    disk.capacityBytes = disk.usedBytes;
    const data = await openOn(disk);
    const log = data.log(7, SMALL);
    await expect(log.open()).rejects.toMatchObject({ code: "DT_LOG_CORRUPT" });
    await log.close();
    await log.remove();
    // Its end is unknown. Any log that continues in a later term contains all of it.
    expect((await find(data)).found).toEqual({ ...EMPTY, removedEnd: { index: 0, term: 4 } });
    await data.close();
  });

  test("passes only its term and vote to a later incarnation of its group", async () => {
    const disk = await stored();
    const data = await openOn(disk);
    const rejected = data.log(7, SMALL);
    rejected.setIncarnation(2);
    await expect(rejected.open()).rejects.toMatchObject({
      code: "DT_LOG_FOREIGN_FILE",
      fault: { expected: "incarnation 2 of group 7", found: "incarnation 1 of group 7" },
    });
    await rejected.close();
    await remove(data, 7);
    expect((await find(data, 3)).found).toEqual({ ...EMPTY, heard: 0, removedEnd: undefined });
    await data.close();
    const later = await openOn(disk);
    await remove(later, 7);
    const earlier = later.log(7, SMALL);
    earlier.setIncarnation(2);
    await expect(earlier.open()).rejects.toMatchObject({ code: "DT_LOG_FOREIGN_FILE" });
    await later.close();
  });

  test("cannot be removed while it is open, or once the group has another log instance", async () => {
    const data = await openOn(await stored());
    const log = data.log(7, SMALL);
    await log.open();
    await expect(log.remove()).rejects.toMatchObject({ code: "DT_LOG_IN_USE" });
    await log.close();
    const next = data.log(7, SMALL);
    await expect(log.remove()).rejects.toMatchObject({ code: "DT_LOG_IN_USE" });
    expect((await next.open()).lastIndex).toBe(ENTRIES);
    await next.close();
    const removing = next.remove();
    expect(() => data.log(7, SMALL)).toThrow("DT_LOG_IN_USE");
    await removing;
    expect((await find(data)).found).toEqual(EMPTY);
    await data.close();
  });

  test("is not accessed after the directory closes, because the next owner may use it", async () => {
    const disk = await stored();
    const data = await openOn(disk);
    const log = data.log(7, SMALL);
    await log.close();
    const removing = log.remove();
    await data.close();
    const { length } = disk.operations;
    await removing;
    expect(disk.operations).toHaveLength(length);
  });

  test("cannot be removed if its status is lost, because its vote is unknown", async () => {
    const disk = await stored();
    disk.lose("/data/7/status");
    const data = await openOn(disk);
    await expect(remove(data, 7)).rejects.toMatchObject({ code: "DT_LOG_CORRUPT" });
    expect(await data.groups()).toEqual([7, 8]);
    await remove(data, 9);
    expect(await data.groups()).toEqual([7, 8]);
    await data.close();
  });
});
