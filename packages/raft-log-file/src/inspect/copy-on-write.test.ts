import { SimRandom } from "@dt/raft/testing";
import { expect, test } from "vitest";
import { readSmallFile, readInto, writeFrom, writeSmallFile } from "../fs/file-io.ts";
import { FaultyDisk } from "../testing/index.ts";
import { CopyOnWriteFileSystem } from "./copy-on-write.ts";

async function baseDisk(): Promise<FaultyDisk> {
  const disk = new FaultyDisk();
  await disk.makeDirectory("/data");
  await disk.makeDirectory("/data/old");
  await writeSmallFile(disk, "/data/old", "file", Buffer.alloc(100, "original"));
  return disk;
}

test("reads back random writes and truncations, and leaves the base unchanged", async () => {
  for (let seed = 1; seed <= 30; seed++) {
    const random = new SimRandom(seed);
    const base = await baseDisk();
    const original = Buffer.from(base.contentOf("/data/old/file"));
    const file = await new CopyOnWriteFileSystem(base).open("/data/old/file", "write");
    const model = Buffer.concat([original], 300);
    let size = original.length;
    for (let step = 0; step < 40; step++) {
      const at = random.int(0, 200);
      if (random.chance(1 / 8)) {
        await new Promise((done) => file.truncate?.(at, done));
        model.fill(0, at);
        size = at;
      } else {
        const bytes = Buffer.alloc(random.int(1, 50), random.chance(1 / 3) ? 0 : `${step}-`);
        await writeFrom(file, bytes, 0, bytes.length, at);
        bytes.copy(model, at);
        size = Math.max(size, at + bytes.length);
        bytes.fill(0xff); // The caller may reuse its buffer.
      }
      const from = random.int(0, size);
      const read = Buffer.alloc(300, 0xee);
      const length = await readInto(file, read, 0, read.length, from);
      expect(read.subarray(0, length)).toEqual(model.subarray(from, size));
      expect(await file.size()).toBe(size);
    }
    await file.close();
    expect(base.contentOf("/data/old/file")).toEqual(original);
    expect(base.openFiles).toBe(0);
  }
});

test("creates, renames and removes names in memory only", async () => {
  const base = await baseDisk();
  const files = new CopyOnWriteFileSystem(base);
  expect(await files.makeDirectory("/data/old")).toBe(false);
  await expect(files.open("/data/old/file", "create")).rejects.toMatchObject({ code: "EEXIST" });
  await expect(files.makeDirectory("/data/a/b")).rejects.toMatchObject({ code: "ENOENT" });
  await expect(files.remove("/data/absent")).rejects.toMatchObject({ code: "ENOENT" });
  await expect(files.removeDirectory("/data/old")).rejects.toMatchObject({ code: "ENOTEMPTY" });

  await writeSmallFile(files, "/data/old", "added", Buffer.from("new"));
  await files.rename("/data/old", "/data/new");
  expect(await files.list("/data")).toEqual(["new"]);
  expect((await files.list("/data/new")).toSorted()).toEqual(["added", "file"]);
  expect(await readSmallFile(files, "/data/new/file")).toEqual(base.contentOf("/data/old/file"));
  expect(await files.makeDirectory("/data/old")).toBe(true);
  expect(await readSmallFile(files, "/data/old/file")).toBeNull();
  await files.remove("/data/new/file");
  expect(await files.list("/data/new")).toEqual(["added"]);
  expect(base.paths()).toEqual(["/", "/data", "/data/old", "/data/old/file"]);
});

test("uses no memory for zeros", async () => {
  const file = await new CopyOnWriteFileSystem(await baseDisk()).open("/data/zeros", "create");
  const zeros = Buffer.alloc(1 << 20);
  const before = process.memoryUsage().arrayBuffers;
  for (let at = 0; at < 256 << 20; at += zeros.length) {
    await writeFrom(file, zeros, 0, zeros.length, at);
  }
  expect(await file.size()).toBe(256 << 20);
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(64 << 20);
});
