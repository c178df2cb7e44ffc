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
  expect(Object.keys(testing).toSorted()).toEqual(["FaultInjector", "FaultyDisk"]);
});
