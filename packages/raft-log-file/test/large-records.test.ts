import { expect, test } from "vitest";
import { NOTHING_SURVIVES } from "../src/testing/crash-choices.ts";
import { newDisk, openOn } from "./disk-log.ts";
import { EntryMaker, readRecords, store } from "./entry-maker.ts";

const OPTIONS = { segmentBytes: 8192 };

test("stores records that are larger than a segment, at any position of the log", async () => {
  const disk = newDisk();
  const { log } = await openOn(disk, OPTIONS);
  const maker = new EntryMaker();
  const sizes = [20_000, 10, 4025, 8 << 20, 8 << 20, 10];
  const payloads = sizes.map((bytes, at) => Buffer.alloc(bytes, at + 1));
  await store(
    log,
    maker.write(maker.entries(1, payloads), 0, { term: 2, vote: 0, commitIndex: 0 }),
  );
  const from = maker.cutFrom(5);
  await store(log, maker.write(maker.filled(2, 2, 30_000), from));
  await store(log, maker.write(maker.filled(2, 3, 100)));
  const expected = Buffer.concat(maker.records);
  expect(Buffer.concat(await readRecords(log, 9)).equals(expected)).toBe(true);

  const { log: reopened, state } = await openOn(disk.crash(NOTHING_SURVIVES), OPTIONS);
  expect(state.lastIndex).toBe(9);
  expect(Buffer.concat(await readRecords(reopened, 9)).equals(expected)).toBe(true);
  await reopened.close();
});
