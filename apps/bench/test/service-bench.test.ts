import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { runServiceBench } from "../src/service/service-bench.ts";

test("the service benchmark measures each load on both sides", async () => {
  const report = await runServiceBench({
    seconds: 0.2,
    rounds: 1,
    inFlight: 4,
    directory: tmpdir(),
  });
  expect(Object.keys(report)).toEqual([
    "rpc",
    "read",
    "memoryWrite",
    "sqliteWrite",
    "sqliteWritesPerSecond",
  ]);
  expect(Object.values(report).map((row) => Object.keys(row).length)).toEqual([3, 3, 3, 3, 3]);
});
