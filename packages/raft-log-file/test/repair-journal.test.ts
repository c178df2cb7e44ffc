import { until } from "@dt/test-kit";
import { expect, test } from "vitest";
import { decodeJournalHeader, type Extent, frameAt } from "../src/format/journal-format.ts";
import type { FaultyDisk } from "../src/testing/index.ts";
import { type Member, pathOf, startedCluster, statusOf, write } from "./cluster-member.ts";
import { expectEqual } from "./equal-logs.ts";

/** Every flush goes to the journal, and to no other file before the test ends. */
const JOURNAL = { hotFlushes: 1, fileBytes: 1 << 20 };
const JOURNAL_PATH = `${pathOf(2)}/journal-0`;
const GROUPS = [1, 2, 3];

interface Place {
  readonly extent: Extent;
  /** Offset of its bytes in the journal. */
  readonly at: number;
}

/** The last flush of a group in a member's journal that a later journal sync proves durable. */
function lastSynced(disk: FaultyDisk, groupId: number): Place | null {
  const bytes = disk.contentOf(JOURNAL_PATH);
  const { seed = 0 } = decodeJournalHeader(bytes, JOURNAL_PATH) ?? {};
  let found: Place | null = null;
  for (let frame = frameAt(bytes, 4096, seed); frame !== null;) {
    const next = frameAt(bytes, frame.end, seed);
    let at = frame.contentAt;
    for (const extent of next === null ? [] : frame.extents) {
      found = extent.groupId === groupId ? { extent, at } : found;
      at += extent.length;
    }
    frame = next;
  }
  return found;
}

/** Writes until the last entries of group 2 are in the journal of `b`, followed by a sync. */
async function writeToJournal(members: readonly Member[], b: Member): Promise<Place> {
  for (;;) {
    const committed = await write(members, 2, 3);
    await until(() => members.every((each) => statusOf(each, 2).appliedIndex >= committed));
    const later = await write(members, 3, 1);
    await until(() => members.every((each) => statusOf(each, 3).appliedIndex >= later));
    const location = lastSynced(b.disk, 2);
    if (location?.extent.lastIndex === committed) {
      return location; // Otherwise these entries started a segment and were synced there.
    }
  }
}

test("G4 D5 D6 committed entries whose only local copy is corrupt in the journal come from a peer", async () => {
  const members = await startedCluster(GROUPS, JOURNAL);
  const [a, b, c] = members as [Member, Member, Member];
  const { extent, at } = await writeToJournal(members, b);
  const { lastIndex } = extent;
  await b.losePower();
  b.disk.flipBit(JOURNAL_PATH, (at + 150) * 8);
  await write([a, c], 2, 1);
  await Promise.all([a.stop(), c.stop()]);

  // Neither member of this majority knows what it has acknowledged. The other groups continue, but
  // this one gets no votes.
  await c.damage(2, lastIndex);
  const started = Promise.all([b.start(members, GROUPS), c.start(members, GROUPS)]);
  await write([b, c], 1, 1);
  await write([b, c], 3, 1);
  expect(b.data?.recovered?.damagedGroups).toEqual([2]);
  expect([b, c].map((each) => each.groups.has(2))).toEqual([false, false]);

  await a.start(members, GROUPS);
  expect(await started).toEqual([[], []]);
  const index = await write(members, 2, 1);
  expect(index).toBeGreaterThan(lastIndex);
  await until(() => members.every((each) => statusOf(each, 2).appliedIndex >= index));
  await expectEqual(members, GROUPS);
});

test.each([
  [
    "replaced by zeros",
    (disk: FaultyDisk, path: string) => disk.damage(path, (bytes) => void bytes.fill(0)),
  ],
  ["removed", (disk: FaultyDisk, path: string) => disk.lose(path)],
])(
  "G4 committed entries in a journal that was %s are restored after all peers are asked",
  async (_how, spoil) => {
    const members = await startedCluster(GROUPS, JOURNAL);
    const [a, b] = members as [Member, Member, Member];
    const { extent } = await writeToJournal(members, b);
    await b.losePower();
    for (const path of b.disk.paths().filter((each) => /journal-[01]$/.test(each))) {
      spoil(b.disk, path);
    }
    await a.stop();
    // This member and the one that is running would form a majority that may lack committed entries.
    const before = b.data;
    const started = b.start(members, GROUPS);
    await until(() => b.data !== before);
    expect(b.data?.recovered?.damagedGroups).toEqual(GROUPS);
    expect(b.groups.size).toBe(0);
    await a.start(members, GROUPS);
    expect(await started).toEqual([]);
    expect(statusOf(b, 2).lastIndex).toBeGreaterThanOrEqual(extent.lastIndex);
    const index = await write(members, 2, 1);
    await until(() => members.every((each) => statusOf(each, 2).appliedIndex >= index));
    await expectEqual(members, GROUPS);
  },
);
