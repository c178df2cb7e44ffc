import type { LogState } from "@dt/raft";
import { scanRecords } from "@dt/raft/internal";
import { expect } from "vitest";
import type { FileLog } from "../src/file-log.ts";
import { verifyLogs } from "../src/inspect/verify-logs.ts";
import { FaultyDisk } from "../src/testing/index.ts";
import { type Member, pathOf } from "./cluster-member.ts";
import { type EntryMaker, readRecords } from "./entry-maker.ts";

/** Stops the members and compares their logs of these groups byte by byte. Each log must have more than 80 entries. */
export async function expectEqual(
  members: readonly Member[],
  groupIds: readonly number[],
): Promise<void> {
  await Promise.all(members.map((member) => member.stop()));
  const all = new FaultyDisk();
  for (const { disk } of members) {
    for (const path of disk.paths().filter((each) => /\.log$|status$/.test(each))) {
      let made = "";
      for (const part of path.split("/").slice(1, -1)) {
        made += `/${part}`;
        await all.makeDirectory(made);
      }
      all.plant(path, disk.contentOf(path));
    }
  }
  const found = await verifyLogs(
    members.map(({ nodeId }) => pathOf(nodeId)),
    all,
  );
  expect(found.map((each) => each.groupId)).toEqual(groupIds);
  for (const each of found) {
    expect(each.difference).toBeNull();
    expect(each.copies.map((copy) => copy.damage)).toEqual([null, null, null]);
    expect(each.equalTo).toBeGreaterThan(80);
  }
}

/** Fills the gaps of an opened log with the entries of `maker`, as a peer would. */
export async function fillGaps(
  log: FileLog,
  opened: LogState,
  maker: EntryMaker,
): Promise<LogState> {
  let state = opened;
  for (const { firstIndex, lastIndex, prevChain } of opened.damaged ?? []) {
    const bytes = Buffer.concat(maker.records.slice(firstIndex - 1, lastIndex));
    state = await log.repair(
      scanRecords(bytes, 0, bytes.length, firstIndex - 1, 0, prevChain).batches,
    );
  }
  return state;
}

/** Expects that a log holds exactly the entries of `maker`. */
export async function expectEntries(
  log: FileLog,
  state: LogState,
  maker: EntryMaker,
): Promise<void> {
  expect([state.lastIndex, state.damaged, log.lostEnd]).toEqual([maker.lastIndex, undefined, null]);
  const records = await readRecords(log, state.lastIndex);
  expect(Buffer.concat(records).equals(Buffer.concat(maker.records))).toBe(true);
}
