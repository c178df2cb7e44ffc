// Deletes, empties and corrupts each file of a crashed data directory in turn.
import type { EntryBatch, HardState } from "@dt/raft";
import { basename, dirname } from "node:path";
import { expect, test } from "vitest";
import type { DataDirectory } from "../src/directory/data-directory.ts";
import { LogError } from "../src/log-error.ts";
import { markDamage } from "../src/journal/damage-mark.ts";
import { FaultyDisk } from "../src/testing/index.ts";
import { NOTHING_SURVIVES } from "../src/testing/crash-choices.ts";
import { SMALL } from "./disk-log.ts";
import { EntryMaker, readRecords, store } from "./entry-maker.ts";
import { expectEntries, fillGaps } from "./equal-logs.ts";
import { openOn } from "./hot-directory.ts";
import { bundledFileOf, itemOf, openBundles } from "./old-bundles.ts";

const JOURNAL = { hotFlushes: 2, fileBytes: 64 << 10 };
const VOTE: HardState = { term: 1, vote: 2, commitIndex: 0 };
const SNAPSHOT = Buffer.from("state of group 1");

/** The groups of the directory, named after what is special about each. */
const GROUP = { segments: 1, journaled: 2, bundled: 3, votedOnly: 4, marked: 5, bundledFile: 6 };
const GROUP_IDS = Object.values(GROUP);

/** Acknowledged entries by group id. */
const makers = new Map(GROUP_IDS.map((groupId) => [groupId, new EntryMaker()]));
const makerOf = (groupId: number): EntryMaker => makers.get(groupId) as EntryMaker;
const nextItem = (groupId: number, bytes: number): Buffer =>
  itemOf(groupId, makerOf(groupId).filled(1, 1, bytes)[0] as EntryBatch);

/** A directory with every kind of file, after a power failure. */
async function crashedDirectory(): Promise<FaultyDisk> {
  const disk = new FaultyDisk();
  const data = await openOn(disk, JOURNAL);
  data.peers.remember(2, "ab".repeat(16));
  data.peers.rememberStart(2, { number: 1, ids: ["cd".repeat(8)] });
  const logs = new Map(GROUP_IDS.map((groupId) => [groupId, data.log(groupId, SMALL)]));
  const append = async (groupId: number, bytes: number): Promise<void> => {
    const [log, maker] = [logs.get(groupId), makerOf(groupId)];
    await (log && store(log, maker.write(maker.filled(1, 1, bytes))));
  };
  for (const [groupId, log] of logs) {
    await log.open();
    await store(log, makerOf(groupId).write([], 0, VOTE));
    if (groupId !== GROUP.votedOnly) {
      await append(groupId, 100);
    }
  }
  for (let i = 0; i < 12; i++) {
    await append(GROUP.segments, 3000);
  }
  const snapshots = data.snapshots(GROUP.segments);
  await snapshots.open();
  const at = { index: 1, term: 1, chain: makerOf(GROUP.segments).chainAt(1), timestampMs: 0 };
  const writer = await snapshots.create({
    id: "s",
    ...at,
    membership: Buffer.alloc(0),
    membershipIndex: 0,
  });
  await writer.write(SNAPSHOT);
  await writer.finish();

  // An earlier recovery found that the last entry of this group is lost.
  await logs.get(GROUP.marked)?.close();
  makerOf(GROUP.marked).filled(1, 1, 100);
  const location = { file: "/data/journal-0", offset: 0, index: 0, isEndLost: true };
  await markDamage(disk, `/data/${GROUP.marked}`, location);

  const items = [nextItem(GROUP.bundledFile, 100), nextItem(GROUP.bundledFile, 100)];
  disk.plant(`/data/${GROUP.bundledFile}/bundled`, bundledFileOf(items));
  const writeBundle = await openBundles(disk, data, 8192);
  for (let i = 0; i < 8; i++) {
    await writeBundle([nextItem(GROUP.bundled, 1000)]);
  }
  // Enough frames for both journal files.
  while (data.sharedSyncs.syncs < 20) {
    await Promise.all([append(GROUP.segments, 10), append(GROUP.journaled, 10)]);
  }
  return disk.crash(NOTHING_SURVIVES);
}

function garble(content: Buffer, from: number, to: number): void {
  for (let at = from; at < Math.min(to, content.length); at++) {
    content.writeUInt8(content.readUInt8(at) ^ 0x5a, at);
  }
}

const HARMS: Record<string, (disk: FaultyDisk, path: string) => void> = {
  deleted: (disk, path) => disk.lose(path),
  emptied: (disk, path) => disk.plant(path, Buffer.alloc(0)),
  zeroed: (disk, path) => disk.damage(path, (content) => content.fill(0)),
  garbled: (disk, path) => disk.damage(path, (content) => garble(content, 0, Infinity)),
  "garbled in its header": (disk, path) => disk.damage(path, (content) => garble(content, 28, 64)),
};

type Outcome = "whole" | "repairs from peers" | "is rejected";

/** Expects a rejection that names the file. For a missing segment, it may name the directory or a neighbor. */
function rejection(error: unknown, path: string): Outcome {
  if (!(error instanceof LogError && error.fault.code === "DT_LOG_CORRUPT")) {
    throw error;
  }
  const { file } = error.fault;
  const isSegmentNearby = path.endsWith(".log") && file.startsWith(dirname(path));
  expect(isSegmentNearby ? path : file).toBe(path);
  return "is rejected";
}

/** A log that reports neither a gap nor a lost end may vote, so it must have everything. */
async function openGroup(data: DataDirectory, groupId: number, path: string): Promise<Outcome> {
  const log = data.log(groupId, SMALL);
  const maker = makerOf(groupId);
  const opened = await log.open().catch((error: unknown) => rejection(error, path));
  if (typeof opened === "string") {
    return opened;
  }
  expect(opened.hardState).toEqual(VOTE);
  const state = await fillGaps(log, opened, maker);
  if (log.lostEnd === null) {
    await expectEntries(log, state, maker);
    return opened.damaged === undefined ? "whole" : "repairs from peers";
  }
  expect(await readRecords(log, state.lastIndex)).toEqual(maker.records.slice(0, state.lastIndex));
  return "repairs from peers";
}

async function start(disk: FaultyDisk, path: string): Promise<Outcome[]> {
  const before = disk.paths();
  const data = await openOn(disk, JOURNAL).catch((error: unknown) => rejection(error, path));
  if (typeof data === "string") {
    expect(disk.paths()).toEqual(
      expect.arrayContaining(before.filter((each) => !/journal|bundles|tmp$/.test(each))),
    );
    return GROUP_IDS.map(() => data);
  }
  const outcomes: Outcome[] = [];
  for (const groupId of GROUP_IDS) {
    outcomes.push(await openGroup(data, groupId, path));
  }
  await data.close();
  return outcomes;
}

const crashed = await crashedDirectory();
const paths = crashed.paths();
const files = paths.filter(
  (path) => path.startsWith("/data/") && !paths.some((other) => dirname(other) === path),
);
const UNHARMED = GROUP_IDS.map((id): Outcome =>
  id === GROUP.marked ? "repairs from peers" : "whole",
);

test("the crashed directory has every kind of file and opens", async () => {
  const kinds = new Set(files.map((path) => basename(path).replace(/^\d+/, "")));
  expect([...kinds].filter((kind) => !kind.endsWith(".tmp")).toSorted()).toEqual([
    ".idx",
    ".log",
    "bundled",
    "bundles-life",
    "damaged",
    "data",
    "heard-commit",
    "identity",
    "journal-0",
    "journal-1",
    "journal-life",
    "meta",
    "peer-starts",
    "peers",
    "status",
  ]);
  expect(await start(crashed.clone(), "")).toEqual(UNHARMED);
});

const cases = files
  .flatMap((path) => Object.keys(HARMS).map((harm) => [path, harm] as const))
  // Release a21dfb20 left no other trace of this file.
  .filter(([path, harm]) => !(path.endsWith("/bundled") && harm === "deleted"));

test.for(cases)("no group votes without its entries if %s is %s", async ([path, harm]) => {
  const disk = crashed.clone();
  HARMS[harm]?.(disk, path);
  const outcomes = await start(disk, path);
  // A file of one group affects no other group.
  const owner = GROUP_IDS.indexOf(Number(path.split("/")[2]));
  if (owner >= 0) {
    expect(outcomes.toSpliced(owner, 1)).toEqual(UNHARMED.toSpliced(owner, 1));
  }
  if (/(life|\.idx|heard-commit|meta|data)$/.test(path)) {
    expect(outcomes).toEqual(UNHARMED);
  }
  // The first start must not destroy the evidence.
  await start(disk.crash(NOTHING_SURVIVES), path);
});

test("a directory without its identity is left unchanged", async () => {
  const disk = crashed.clone();
  disk.lose("/data/identity");
  const before = disk.paths();
  await expect(openOn(disk, JOURNAL)).rejects.toMatchObject({ fault: { file: "/data/identity" } });
  expect(disk.paths()).toEqual(before);
});

test.for(["emptied", "garbled"])(
  "a lost journal file is detected even if journal-life is %s too",
  async (harm) => {
    const disk = crashed.clone();
    HARMS[harm]?.(disk, "/data/journal-life");
    disk.lose("/data/journal-1");
    expect(await start(disk, "")).toEqual(GROUP_IDS.map(() => "repairs from peers"));
  },
);
