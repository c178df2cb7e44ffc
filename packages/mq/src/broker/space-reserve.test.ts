import { until } from "@dt/test-kit";
import { expect, test } from "vitest";
import { SpaceReserve } from "./space-reserve.ts";

async function touchedReserve(isRunning: () => boolean) {
  const disk = { freeBytes: 0, sizeBytes: 2 ** 30, reads: 0 };
  const warnings: string[] = [];
  const diskSpace = () => Promise.resolve({ ...disk, reads: disk.reads++ });
  const directory = { path: "/data", fileSystem: { diskSpace } };
  const logger = { warn: (_facts: object, message: string) => warnings.push(message) };
  const reserve = new SpaceReserve(directory as never, logger as never, isRunning);
  await until("the disk is full", () => reserve.isTouched);
  return { disk, warnings, reserve };
}

test("the reserve notices freed space while nobody sends", async () => {
  const { disk, warnings, reserve } = await touchedReserve(() => true);
  disk.freeBytes = 2 ** 29;
  await until("the next check", () => warnings.length === 2);
  expect(reserve.isTouched).toBe(false);
});

test("the reserve of a stopped node does not poll the disk", async () => {
  let isAsked = false;
  const { disk } = await touchedReserve(() => {
    isAsked = true;
    return false;
  });
  const { reads } = disk;
  await until("the next check is due", () => isAsked);
  expect(disk.reads).toBe(reads);
});
