import { expect, test } from "vitest";
import * as cluster from "../src/index.ts";

test("exports these names and no others", () => {
  expect(Object.keys(cluster).toSorted()).toEqual([
    "CONFIG_GROUP_ID",
    "ClusterAcl",
    "ClusterAdmin",
    "ExitCode",
    "GroupAdmin",
    "PERMISSIONS",
    "ServerError",
    "applyRecovery",
    "mayUse",
    "placeEvenly",
    "planRecovery",
    "restoreBackup",
    "saveBackup",
    "serviceSecurity",
    "startNode",
    "verifyBackup",
  ]);
});
