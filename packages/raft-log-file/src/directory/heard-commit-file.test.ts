import { expect, test } from "vitest";
import { NOTHING_SURVIVES } from "../testing/crash-choices.ts";
import { FaultyDisk } from "../testing/index.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import { HeardCommitFile, HeardCommitFiles } from "./heard-commit-file.ts";

const IDENTITY = { groupId: 5, storeId: Buffer.alloc(16, 7) };
const NOTHING = { index: 0, term: 0 };

function openOn(disk: FaultyDisk, path: string, identity: LogIdentity): Promise<HeardCommitFile> {
  return HeardCommitFile.open(disk, new HeardCommitFiles(disk), path, identity);
}

async function directoryOn(disk: FaultyDisk): Promise<string> {
  await disk.makeDirectory("/group");
  return "/group";
}

test("writes the commit index at most once a second, and when the log closes", async () => {
  const disk = new FaultyDisk();
  const path = await directoryOn(disk);
  const file = await openOn(disk, path, IDENTITY);
  let writes = 0;
  disk.fault = ({ kind }) => {
    writes += kind === "write" ? 1 : 0;
    return null;
  };
  for (let ms = 0; ms < 3000; ms += 10) {
    file.keep({ index: ms + 1, term: 2, entryTerm: 1 }, ms);
  }
  await file.close();
  expect(writes).toBe(4);
  const again = await openOn(disk, path, IDENTITY);
  expect(again.latest).toEqual({ index: 2991, term: 2, entryTerm: 1 });
});

test("stores a withdrawn commit index of the node's own", async () => {
  const disk = new FaultyDisk();
  const path = await directoryOn(disk);
  const file = await openOn(disk, path, IDENTITY);
  file.keep({ index: 9, term: 1, own: { index: 9, term: 1 } }, 0);
  file.keep({ index: 9, term: 1, own: NOTHING }, 1);
  await file.close();
  expect((await openOn(disk, path, IDENTITY)).latest).toEqual({ index: 9, term: 1, own: NOTHING });
});

test("a power loss keeps the first commit index of the node's own", async () => {
  const disk = new FaultyDisk();
  const path = await directoryOn(disk);
  await disk.syncDirectory("/");
  const file = await openOn(disk, path, IDENTITY);
  file.keep({ index: 8, term: 1, own: { index: 8, term: 1 } }, 0);
  file.keep({ index: 9, term: 1, own: { index: 9, term: 1 } }, 1);
  await file.close();
  expect((await openOn(disk.crash(NOTHING_SURVIVES), path, IDENTITY)).latest.own?.index).toBe(8);
});

test("writes a postponed commit index of the node's own without another call", async () => {
  const disk = new FaultyDisk();
  const path = await directoryOn(disk);
  const file = await openOn(disk, path, IDENTITY);
  file.keep({ index: 8, term: 1, own: { index: 8, term: 1 } });
  file.keep({ index: 9, term: 1, own: { index: 9, term: 1 } });
  await expect.poll(async () => (await openOn(disk, path, IDENTITY)).latest.own?.index).toBe(9);
  await file.close();
});

test("ignores a file that is torn or belongs to another group", async () => {
  const disk = new FaultyDisk();
  const path = await directoryOn(disk);
  const file = await openOn(disk, path, IDENTITY);
  file.keep({ index: 9, term: 1 }, 0);
  await file.close();
  const other = await openOn(disk, path, { ...IDENTITY, groupId: 6 });
  expect(other.latest).toEqual(NOTHING);
  disk.flipBit(`${path}/heard-commit`, 39 * 8);
  expect((await openOn(disk, path, IDENTITY)).latest).toEqual(NOTHING);
});

test("a full or failing disk does not block log writes", async () => {
  const disk = new FaultyDisk();
  const file = await openOn(disk, await directoryOn(disk), IDENTITY);
  disk.fault = ({ kind }) => (kind === "write" ? { error: "ENOSPC" } : null);
  file.keep({ index: 9, term: 1 }, 0);
  await file.close();
  expect(file.latest).toEqual({ index: 9, term: 1 });
});

test("limits writes to 100 groups per second, in rotation", async () => {
  const disk = new FaultyDisk();
  const files = new HeardCommitFiles(disk);
  const all: HeardCommitFile[] = [];
  for (let groupId = 1; groupId <= 500; groupId++) {
    await disk.makeDirectory(`/${groupId}`);
    all.push(await HeardCommitFile.open(disk, files, `/${groupId}`, { ...IDENTITY, groupId }));
  }
  const writes = new Map<string, number>();
  disk.fault = ({ kind, path }) => {
    writes.set(path, (writes.get(path) ?? 0) + (kind === "write" ? 1 : 0));
    return null;
  };
  for (let ms = 0; ms <= 14_000; ms += 500) {
    all.forEach((file) => file.keep({ index: ms + 1, term: 2 }, ms));
  }
  await Promise.all(all.map((file) => file.close()));
  // Every five seconds, and perhaps once more at the end.
  expect(writes.size).toBe(500);
  expect(new Set(writes.values())).toEqual(new Set([3, 4]));
});
