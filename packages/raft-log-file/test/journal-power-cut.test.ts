import { SimRandom } from "@dt/raft/testing";
import { describe, expect, test } from "vitest";
import { type CrashChoices, FaultyDisk } from "../src/testing/index.ts";
import {
  EVERYTHING_SURVIVES,
  NOTHING_SURVIVES,
  randomCrash,
} from "../src/testing/crash-choices.ts";
import { cutAt } from "./crash.ts";
import {
  hotDirectory,
  isJournal,
  JOURNAL,
  openMembers,
  openOn,
  reopened,
  writeAll,
} from "./hot-directory.ts";
import { LogModel } from "./log-model.ts";

describe("a power failure", () => {
  test("right after the acknowledgements loses nothing, even if no unsynced data survives", async () => {
    const { disk, models, members } = await hotDirectory(10);
    await writeAll(members, 300);
    const { data } = await reopened(disk.crash(NOTHING_SURVIVES), models);
    expect(data.recovered?.copied).toBeGreaterThanOrEqual(10);
    expect(data.recovered?.damagedGroups).toEqual([]);
    await data.close();
  });

  test("after a clean close loses nothing, and no journal remains", async () => {
    const { disk, data, models, members } = await hotDirectory(10);
    await writeAll(members, 300);
    await data.close();
    expect(disk.openFiles).toBe(0);
    expect(disk.paths().filter((path) => isJournal({ path }))).toEqual([]);
    const after = await reopened(disk.crash(NOTHING_SURVIVES), models);
    expect(after.data.recovered).toBeNull();
    await after.data.close();
  });

  test("loses nothing if the disk is then full, even if a second one interrupts the recovery", async () => {
    // Four rounds fill a file completely.
    const journal = { ...JOURNAL, fileBytes: 52 << 10 };
    const { disk, models, members } = await hotDirectory(10, journal);
    for (let round = 0; round < 40; round++) {
      await writeAll(members, 700);
      const full = disk.clone().crash(NOTHING_SURVIVES);
      full.capacityBytes = full.usedBytes;
      cutAt(full, 20 + round * 7, 1000);
      await Promise.race([openOn(full, journal), full.whenOff]);
      const again = full.crash(round % 2 === 0 ? NOTHING_SURVIVES : EVERYTHING_SURVIVES);
      again.capacityBytes = full.capacityBytes;
      await (await reopened(again, models, journal)).data.close();
    }
  });

  /** Writes across the boundaries of segments and journal files. */
  async function life(disk: FaultyDisk, models: readonly LogModel[]): Promise<void> {
    const data = await openOn(disk, JOURNAL);
    const members = await openMembers(data, models);
    for (let round = 0; round < 8; round++) {
      await writeAll(members, 150 + round * 300);
      await Promise.all([writeAll(members, 10), writeAll(members, 700, 2)]);
    }
    await data.close();
  }

  async function sweep(choices: (moment: number) => CrashChoices, step: number): Promise<void> {
    const newModels = (): LogModel[] => Array.from({ length: 4 }, () => new LogModel());
    const whole = new FaultyDisk();
    await life(whole, newModels());
    expect(
      whole.operations.filter((each) => each.kind === "sync" && isJournal(each)).length,
    ).toBeGreaterThan(8);
    for (let moment = step; moment < whole.operations.length; moment += 17) {
      const disk = new FaultyDisk();
      const models = newModels();
      cutAt(disk, moment, moment % 2 === 0 ? 1000 : Infinity);
      await Promise.race([life(disk, models), disk.whenOff]);
      const crashed = disk.crash(choices(moment));
      try {
        // Cut the power again during the recovery, and then recover completely.
        cutAt(crashed, moment % 23, Infinity);
        await Promise.race([openOn(crashed, JOURNAL), crashed.whenOff]);
        const { data, members } = await reopened(crashed.crash(choices(~moment)), models, JOURNAL);
        await writeAll(members, 100);
        await data.close();
      } catch (error) {
        throw new Error(`power cut at operation ${moment}`, { cause: error });
      }
    }
  }

  test("at any point loses nothing if no unsynced data survives", () =>
    sweep(() => NOTHING_SURVIVES, 0));
  test("at any point loses nothing if all written data survives", () =>
    sweep(() => EVERYTHING_SURVIVES, 5));
  test.each([10, 15])("at any point loses nothing if random data survives (draw %i)", (draw) =>
    sweep((moment) => randomCrash(new SimRandom(draw * 100_000 + moment)), draw),
  );
});
