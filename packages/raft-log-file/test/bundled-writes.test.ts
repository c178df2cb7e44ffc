import { setTimeout } from "node:timers/promises";
import { expect, test } from "vitest";
import { FaultyDisk, NOTHING_SURVIVES } from "../src/testing/index.ts";
import { EntryMaker } from "./entry-maker.ts";
import { isJournal, type Member, openOn, ROOMY, writeAll } from "./hot-directory.ts";
import { LogModel } from "./log-model.ts";

const JOURNAL = { ...ROOMY, fileBytes: 8 << 20 };
/** So much of them is used by two cruises, and not before, that zeros would be written ahead. */
const OPTIONS = { segmentBytes: 64 << 20 };

/** Logs whose last flushes are in the journal only. */
async function crowd(groups: number) {
  const disk = new FaultyDisk();
  const data = await openOn(disk, JOURNAL);
  const members: Member[] = [];
  for (let groupId = 1; groupId <= groups; groupId++) {
    const member = {
      log: data.log(groupId, OPTIONS),
      maker: new EntryMaker(),
      model: new LogModel(),
    };
    await member.log.open();
    members.push(member);
  }
  while (data.sharedSyncs.syncs < 2) {
    await writeAll(members, 10);
  }
  /** Ends a cruise of each. Resolves with how many of the flushes went to the journal. */
  const endCruises = async (ending: readonly Member[], entries: number): Promise<number> => {
    const before = data.sharedSyncs.flushes;
    await Promise.all(
      ending.map(({ log, maker, model }) =>
        model.write(log, { ...maker.write(maker.filled(1, entries, 1000)), isBundled: true }),
      ),
    );
    return data.sharedSyncs.flushes - before;
  };
  const checkAfterPowerCut = async (): Promise<number[]> => {
    const later = await openOn(disk.crash(NOTHING_SURVIVES), JOURNAL);
    const missing: number[] = [];
    for (const [i, { maker, model }] of members.entries()) {
      const log = later.log(i + 1, OPTIONS);
      const { records } = await model.check(log, await log.open());
      missing.push(maker.records.length - records.length);
    }
    await later.close();
    return missing.filter((count) => count !== 0);
  };
  return { checkAfterPowerCut, disk, endCruises, members };
}

test("the entries of a cruise go to their segment alone, behind what only the journal has", async () => {
  const { checkAfterPowerCut, endCruises, members } = await crowd(8);
  expect(await endCruises(members, 20)).toBe(0);
  expect(await checkAfterPowerCut()).toEqual([]);
});

test("those of the next cruise take one write, and no zeros follow them", async () => {
  const { checkAfterPowerCut, disk, endCruises, members } = await crowd(8);
  await endCruises(members, 20);
  const from = disk.operations.length;
  await endCruises(members, 20);
  const writes = disk.operations.slice(from).filter(({ kind }) => kind === "write");
  expect([writes.length, writes.some(isJournal)]).toEqual([members.length, false]);
  await setTimeout(50);
  const segments = disk.paths().filter((path) => path.endsWith(".log"));
  expect(Math.max(...segments.map((path) => disk.contentOf(path).length))).toBeLessThan(64 << 10);
  expect(await checkAfterPowerCut()).toEqual([]);
});

test("those of short cruises share the journal", async () => {
  const { checkAfterPowerCut, endCruises, members } = await crowd(8);
  expect(await endCruises(members, 2)).toBe(members.length);
  expect(await checkAfterPowerCut()).toEqual([]);
});

test("so do most of many that end at once", async () => {
  const { checkAfterPowerCut, endCruises, members } = await crowd(160);
  expect(await endCruises(members, 20)).toBeGreaterThan(members.length / 2);
  expect(await checkAfterPowerCut()).toEqual([]);
});
