import { SimRandom } from "@dt/raft/testing";
import { expect, test } from "vitest";
import { randomCrash } from "../src/testing/crash-choices.ts";
import { checkAfterCrash, cutAt, operationsOf, run, type Script } from "./crash.ts";
import { LOG_PATH, newDisk, openOn, segmentPath } from "./disk-log.ts";
import { EntryMaker } from "./entry-maker.ts";
import { LogModel } from "./log-model.ts";

/** Rolls a log that has a prepared and a spare file, then during a write, then before a truncation. */
const life: Script = async (disk, model) => {
  const maker = new EntryMaker();
  const { log } = await openOn(disk, { segmentBytes: 16 << 10, dropDelayMs: 0 });
  const append = async (count: number, bytes: number, term = 1): Promise<void> => {
    for (let i = 0; i < count; i++) {
      await model.write(log, maker.write(maker.filled(term, 1, bytes)));
    }
  };
  await model.write(log, maker.write([], 0, { term: 2, vote: 1, commitIndex: 0 }));
  await append(7, 3500);
  model.dropHead(log, 7);
  await append(8, 100);
  log.roll();
  await append(2, 100);
  const writing = append(3, 100);
  log.roll();
  await writing;
  log.roll();
  const from = maker.cutFrom(20);
  await model.write(log, maker.write(maker.filled(2, 1, 100), from));
  log.roll();
  await append(1, 100, 2);
  model.dropHead(log, 21);
  await append(20, 100, 2);
  await log.close();
};

test("a rolled log drops everything before the new segment", async () => {
  const disk = newDisk();
  await run(life, disk, new LogModel());
  const files = disk
    .paths()
    .filter((path) => path.startsWith(LOG_PATH) && /\.(?:log|tmp)$/u.test(path));
  expect(files).toEqual([segmentPath(21)]);
});

test("a crash at any point around a roll loses no acknowledged entry", async () => {
  const { length } = await operationsOf(life, newDisk());
  expect(length).toBeGreaterThan(50);
  for (let moment = 0; moment < length; moment++) {
    const disk = newDisk();
    const model = new LogModel();
    cutAt(disk, moment, Infinity);
    await run(life, disk, model);
    await checkAfterCrash(disk, randomCrash(new SimRandom(moment)), model);
  }
});
