import { expect, test } from "vitest";
import * as raftLogFile from "../src/index.ts";
import * as testing from "../src/testing/index.ts";

test("exports these names and no others", () => {
  expect(Object.keys(raftLogFile).toSorted()).toEqual([
    "DataDirectory",
    "FileLog",
    "FileSnapshotStore",
    "LogError",
    "SnapshotError",
    "adoptCopy",
    "inspectLog",
    "nodeFileSystem",
    "planRepair",
    "repairLogs",
    "verifyLogs",
  ]);
});

test("exports these names for tests and no others", () => {
  expect(Object.keys(testing).toSorted()).toEqual([
    "EVERYTHING_SURVIVES",
    "FaultInjector",
    "FaultyDisk",
    "NOTHING_SURVIVES",
    "PowerLossFailure",
    "SECTOR_BYTES",
    "randomCrash",
    "randomDelays",
    "randomFaults",
    "runPowerLoss",
  ]);
});
