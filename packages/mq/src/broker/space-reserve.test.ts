import { until } from "@dt/test-kit";
import { expect, test } from "vitest";
import { SpaceReserve } from "./space-reserve.ts";

async function touchedReserve(isRunning: () => boolean) {
  const disk = { freeBytes: 0, sizeBytes: 2 ** 30, reads: 0, failures: 0 };
  const warnings: string[] = [];
  const diskSpace = () => {
    disk.reads++;
    return disk.failures-- > 0 ? Promise.reject(new Error("EIO")) : Promise.resolve({ ...disk });
  };
  const directory = { path: "/data", fileSystem: { diskSpace } };
  const logger = { warn: (_facts: object, message: string) => warnings.push(message) };
  const reserve = new SpaceReserve(directory as never, logger as never, isRunning);
  await until("the disk is full", () => reserve.isTouched);
  return { disk, warnings, reserve };
}

test("the reserve notices freed space while nobody sends, also after a failed read", async () => {
  const { disk, warnings, reserve } = await touchedReserve(() => true);
  Object.assign(disk, { freeBytes: 2 ** 29, failures: 1 });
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
