import { until } from "@dt/test-kit";
import { expect, test } from "vitest";
import { SpaceReserve } from "./space-reserve.ts";

test("the reserve notices freed space while nobody sends", async () => {
  let freeBytes = 0;
  const warnings: string[] = [];
  const fileSystem = { diskSpace: () => Promise.resolve({ freeBytes, sizeBytes: 2 ** 30 }) };
  const logger = { warn: (_facts: object, message: string) => warnings.push(message) };
  const reserve = new SpaceReserve({ path: "/data", fileSystem } as never, logger as never);
  await until("the disk is full", () => reserve.isTouched);
  freeBytes = 2 ** 29;
  await until("the next check", () => warnings.length === 2);
  expect(reserve.isTouched).toBe(false);
});
