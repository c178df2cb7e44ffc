import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { runLiveBench } from "../src/service/live-bench.ts";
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
    "largeState",
    "sqliteWritesPerSecond",
    "shardedWritesPerSecond",
  ]);
  expect(Object.values(report).map((row) => Object.keys(row).length)).toEqual([
    5, 5, 5, 3, 7, 3, 3,
  ]);
  for (const [load, row] of Object.entries(report)) {
    // CPU time is measured only on Linux.
    if (process.platform === "linux" || load.endsWith("PerSecond")) {
      expect(Object.entries(row).filter(([, value]) => !(value > 0 && value < Infinity))).toEqual(
        [],
      );
    }
  }
});

test("the benchmark of live reads waits for every subscriber", async () => {
  const options = { subscribers: 20, inputs: 4, connections: 2, rounds: 1, seconds: 0.05 };
  const report = await runLiveBench({ ...options, directory: tmpdir() });
  expect(Object.keys(report)).toEqual(["changeMs", "idleCores", "idleCoresWithout"]);
  expect(report["changeMs"]).not.toMatchObject({ median: 0 });
});
