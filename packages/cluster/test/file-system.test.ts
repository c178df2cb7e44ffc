import { existsSync } from "node:fs";
import { join } from "node:path";
import { nodeFileSystem, type FileSystem } from "@dt/raft-log-file";
import { FaultyDisk } from "@dt/raft-log-file/testing";
import { freePorts } from "@dt/raft/testing/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { GroupRecords } from "../src/groups/group-records.ts";
import { startNode } from "../src/index.ts";
import { diskUsage, RESERVE_FILE } from "../src/internal.ts";

async function start(dataDir: string, fileSystem: FileSystem) {
  const members = (await freePorts(1)).map((port) => ({ nodeId: 1, host: "127.0.0.1", port }));
  return startNode({ clusterId: "test", nodeId: 1, members, dataDir }, { fileSystem });
}

test("a node keeps its reserve and purges groups on its own file system", async () => {
  const space = { freeBytes: 1 << 20, sizeBytes: 1 << 20 };
  const disk = Object.assign(new FaultyDisk(), { diskSpace: () => Promise.resolve(space) });
  const dataDir = scratchDirectory();
  let parent = "/";
  for (const name of dataDir.split("/")) {
    await disk.makeDirectory((parent = join(parent, name)));
  }
  await using node = await start(dataDir, disk);
  await expect.poll(() => disk.list(dataDir)).toContain(RESERVE_FILE);
  expect(existsSync(join(dataDir, RESERVE_FILE))).toBe(false);
  space.freeBytes = 0;
  await expect.poll(() => disk.list(dataDir)).not.toContain(RESERVE_FILE);

  const records = new GroupRecords(node.directory, disk);
  await records.write(7, { entry: null, revision: 0, phase: "removing", began: [] });
  await records.purge(7);
  expect(disk.paths().filter((path) => path.startsWith(join(dataDir, "7")))).toEqual([]);
});

test("the local disk is measured for a file system without the optional methods", async () => {
  const wrapper = { ...nodeFileSystem };
  delete wrapper.diskSpace;
  delete wrapper.diskUsage;
  await using node = await start(scratchDirectory(), wrapper);
  await expect
    .poll(() => diskUsage(join(node.directory.path, RESERVE_FILE), wrapper))
    .toBeGreaterThan(0);
});
