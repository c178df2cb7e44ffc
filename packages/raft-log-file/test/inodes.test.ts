import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { isCopy } from "../src/directory/adopt-copy.ts";
import { DataDirectory } from "../src/directory/data-directory.ts";
import type { FileSystem, StoredFile } from "../src/fs/file-system.ts";
import { nodeFileSystem } from "../src/fs/node-file-system.ts";

/** A file system whose inode numbers come from `inode`. */
function numbered(inode: (real: bigint, path: string) => bigint): FileSystem {
  return {
    ...nodeFileSystem,
    async open(path, mode) {
      const file: StoredFile = await nodeFileSystem.open(path, mode);
      const real = await file.fileNumber();
      file.fileNumber = () => Promise.resolve(inode(real, path));
      return file;
    },
  };
}

async function openTwice(fileSystem: FileSystem): Promise<void> {
  const path = await mkdtemp(join(tmpdir(), "inodes-"));
  onTestFinished(() => rm(path, { recursive: true }));
  for (let start = 1; start <= 3; start++) {
    const data = await DataDirectory.open({ path, clusterId: "i", nodeId: 1 }, { fileSystem });
    await data.close();
  }
}

test("a directory is not a copy if its 64-bit inodes appear as negative numbers in Node", async () => {
  await expect(openTwice(numbered((real) => real - 2n ** 63n))).resolves.toBeUndefined();
});

test("a directory is not a copy if a rename changes a file's inode", async () => {
  const fileSystem = numbered((_real, path) => BigInt(path.length));
  const copies: boolean[] = [];
  await openTwice({
    ...fileSystem,
    async rename(from, to) {
      await fileSystem.rename(from, to);
      copies.push(await isCopy(dirname(to), fileSystem)); // What the next start would find after a crash here.
    },
  });
  expect(new Set(copies)).toEqual(new Set([false]));
});
