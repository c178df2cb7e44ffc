import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemoryLog, MemorySnapshotStore } from "@dt/raft";
import { expect, onTestFinished, test } from "vitest";
import { DataDirectory } from "../src/index.ts";

test("await using closes a data directory, its logs and its snapshot stores", async () => {
  const path = await mkdtemp(join(tmpdir(), "using-"));
  onTestFinished(() => rm(path, { recursive: true }));
  for (let round = 0; round < 2; round++) {
    await using data = await DataDirectory.open({ path, clusterId: "using", nodeId: 1 });
    for (let again = 0; again < 2; again++) {
      await using log = data.log(1);
      await using snapshots = data.snapshots(1);
      await log.open();
      await snapshots.open();
      expect(() => data.log(1)).toThrow("DT_LOG_IN_USE");
    }
  }
});

test("await using closes in-memory logs and snapshot stores", async () => {
  const log = new MemoryLog();
  const snapshots = new MemorySnapshotStore();
  for (let round = 0; round < 2; round++) {
    await using usedLog = log;
    await using usedSnapshots = snapshots;
    await usedLog.open();
    await usedSnapshots.open();
  }
});
