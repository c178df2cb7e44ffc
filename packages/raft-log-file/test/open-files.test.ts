import { expect, test } from "vitest";
import { HeardCommitFile, HeardCommitFiles } from "../src/directory/heard-commit-file.ts";
import { openOn as openLogOn, segmentPath } from "./disk-log.ts";
import { EntryMaker, readRecords, store } from "./entry-maker.ts";
import { codesOf, HARD_STATE } from "./faulty-log.ts";
import { openOn, ROOMY } from "./hot-directory.ts";
import { FaultyDisk } from "../src/testing/index.ts";

async function turns(count = 20): Promise<void> {
  for (let turn = 0; turn < count; turn++) {
    await new Promise(setImmediate);
  }
}

test("an idle log keeps two files open, whatever it has stored", async () => {
  const disk = new FaultyDisk();
  const data = await openOn(disk, ROOMY);
  const before = disk.openFiles;
  for (const [i, bytes] of [100, 20_000, 200_000].entries()) {
    const log = data.log(i + 1, { segmentBytes: 4 << 20 });
    const maker = new EntryMaker();
    await log.open();
    await store(log, maker.write(maker.filled(1, 1, bytes), 0, HARD_STATE));
    await turns();
    expect(disk.openFiles).toBe(before + 2 * (i + 1));
  }
  await data.close();
  expect(disk.openFiles).toBe(0);
});

test("heard-commit files use at most 1024 descriptors, and none for a closed log", async () => {
  const disk = new FaultyDisk();
  const files = new HeardCommitFiles(disk);
  const all: HeardCommitFile[] = [];
  for (let groupId = 1; groupId <= 1030; groupId++) {
    await disk.makeDirectory(`/${groupId}`);
    const identity = { groupId, storeId: Buffer.alloc(16, 7) };
    const heard = await HeardCommitFile.open(disk, files, `/${groupId}`, identity);
    heard.keep({ index: 5, term: 1 }, groupId * 10);
    all.push(heard);
  }
  await turns();
  expect(disk.openFiles).toBe(1024);
  await all.at(-1)?.close();
  expect(disk.openFiles).toBe(1023);
  await Promise.all(all.map((heard) => heard.close()));
  expect(disk.openFiles).toBe(0);
});

test("a group that starts without free file descriptors reports it, and can start later", async () => {
  const disk = new FaultyDisk();
  const data = await openOn(disk, ROOMY);
  const first = data.log(1);
  await first.open();
  await first.close();
  for (const name of ["status", "heard-commit", ".log"]) {
    const log = data.log(1);
    disk.fault = ({ kind, path }) =>
      kind === "open" && path.endsWith(name) ? { error: "EMFILE" } : null;
    await expect(log.open()).rejects.toMatchObject({
      code: "DT_LOG_NO_SPACE",
      fault: { lacks: "files" },
      cause: { code: "EMFILE" },
    });
    await log.close();
  }
  disk.fault = () => null;
  await data.log(1).open();
  await data.close();
  expect(disk.openFiles).toBe(0);
});

test("a vote is rejected without a free file descriptor, and can be stored later", async () => {
  const disk = new FaultyDisk();
  const { log } = await openLogOn(disk);
  const write = new EntryMaker().write([], 0, { ...HARD_STATE, term: 2 });
  disk.fault = ({ kind }) => (kind === "open" ? { error: "EMFILE" } : null);
  expect(await codesOf(log, [write, write])).toEqual(["DT_LOG_NO_SPACE", "DT_LOG_NO_SPACE"]);
  disk.fault = () => null;
  expect(await codesOf(log, [write])).toEqual([""]);
  await log.close();
  expect((await openLogOn(disk)).state.hardState.term).toBe(2);
});

test("groups that vote concurrently open only a few files at a time", async () => {
  const disk = new FaultyDisk();
  const data = await openOn(disk, ROOMY);
  const logs = Array.from({ length: 100 }, (_, i) => data.log(i + 1));
  await Promise.all(logs.map((log) => log.open()));
  const idle = disk.openFiles;
  let most = 0;
  disk.fault = () => {
    most = Math.max(most, disk.openFiles);
    return null;
  };
  const vote = new EntryMaker().write([], 0, { ...HARD_STATE, term: 2 });
  await Promise.all(logs.map((log) => store(log, vote)));
  expect(most).toBeLessThanOrEqual(idle + 16);
  await data.close();
});

test("writes within the current segment need no free file descriptor", async () => {
  const disk = new FaultyDisk();
  const { log } = await openLogOn(disk, { segmentBytes: 4 << 20 });
  const maker = new EntryMaker();
  await store(log, maker.write([], 0, HARD_STATE));
  // Let other writes run during the open.
  disk.open = async () => {
    await turns();
    throw Object.assign(new Error("EMFILE"), { code: "EMFILE" });
  };
  for (let i = 0; i < 40; i++) {
    await store(log, maker.write(maker.filled(1, 1, 50_000)));
  }
  await log.close();
  expect(disk.openFiles).toBe(0);
});

test("preallocation never writes zeros into a segment that has replaced its target", async () => {
  const disk = new FaultyDisk();
  const { log } = await openLogOn(disk, { segmentBytes: 4 << 20 });
  const maker = new EntryMaker();
  await store(log, maker.write([], 0, HARD_STATE));
  const append = () => store(log, maker.write(maker.filled(1, 1, 50_000)));
  while (!disk.paths().some((path) => path.endsWith("next.tmp"))) {
    await append();
    await turns();
  }
  let isOpening = false;
  const open = disk.open.bind(disk);
  disk.open = async (path, mode) => {
    if (path === segmentPath(1) && mode === "write") {
      isOpening = true;
      await turns();
    }
    return open(path, mode);
  };
  while (!isOpening) {
    await append();
  }
  for (let more = 0; more < 15; more++) {
    await append();
  }
  maker.cutFrom(1);
  const replaced = store(log, maker.write(maker.filled(1, 30, 100_000), 1));
  await replaced;
  await turns();
  await log.close();
  const again = await openLogOn(disk);
  expect(await readRecords(again.log, 30)).toEqual(maker.records);
  await again.log.close();
});
