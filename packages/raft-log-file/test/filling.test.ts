import { expect, test } from "vitest";
import { FILL_CHUNK_BYTES } from "../src/append/segment-filler.ts";
import { EntryMaker, store } from "./entry-maker.ts";
import { newDisk, openOn } from "./disk-log.ts";
import { HARD_STATE } from "./faulty-log.ts";

test("preallocation pauses while small flushes alternate with large ones, and resumes with only small ones", async () => {
  const disk = newDisk();
  const maker = new EntryMaker();
  const { log } = await openOn(disk, { segmentBytes: 16 << 20 });
  const flush = (bytes: number): Promise<void> =>
    store(log, maker.write(maker.filled(1, 1, bytes), 0, HARD_STATE));
  const fills = (): number =>
    disk.operations.filter(({ kind, bytes }) => kind === "write" && bytes === FILL_CHUNK_BYTES)
      .length;
  for (let burst = 0; burst < 10; burst++) {
    await flush(100_000);
    await flush(1000);
    await flush(1000);
  }
  expect(fills()).toBe(0);
  for (let i = 0; i < 150; i++) {
    await flush(1000);
  }
  expect(fills()).toBeGreaterThan(0);
  await log.close();
});

test("a log with small flushes takes less than twice the space of its entries", async () => {
  const disk = newDisk();
  const maker = new EntryMaker();
  const { log } = await openOn(disk, { segmentBytes: 64 << 20 });
  const emptyBytes = disk.usedBytes;
  for (let count = 1; count <= 150; count++) {
    await store(log, maker.write(maker.filled(1, 1, 10_000), 0, HARD_STATE));
    expect(disk.usedBytes - emptyBytes).toBeLessThan(2 * count * 10_000);
  }
  await log.close();
});
