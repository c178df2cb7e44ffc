// Only release a21dfb20 wrote bundles. This folder reads them; docs/internals/log-format.md describes the format.
//
// Opening a data directory imports the bundles after it replays the journal. A crash restarts the import.
//
// 1. Read the bundles without changing them.
// 2. For each group, select the entries that continue its log by index and chain. Write them to `next.tmp` as a new segment,
//   sync and rename it, and set the durable mark to the last entry.
// 3. Remove `bundles-life` and then `bundles/`.
//
// Opening a log imports its `bundled` file in the same way.
//
// The result of corruption, by its place:
// - an entry: A gap in its group, unless the log already has the entry. Other groups are unaffected.
// - the header of a group's last entry: A lost end for that group.
// - an item header, a bundle header, or a range across several items: Intact items are imported. A group with a later entry
//   gets a gap if it lost any. Every other log that the process had open gets a lost end.
// - a segment is missing or has a corrupt header, and `bundles-life` exists: Intact items are imported. Every log that the
//   process had open gets a lost end.
// - `status`, after the first segment was compacted: Treated as a corrupt range before the first bundle.
import { join } from "node:path";
import { isError, unlessMissing } from "@dt/codec/internal";
import { noSpace } from "../append/write-failure.ts";
import { segmentsPath } from "../directory/log-directory.ts";
import { groupDirectories } from "../directory/stored-groups.ts";
import { removeIfThere } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { isOutOfSpace, LogError } from "../log-error.ts";
import { keepBrokenFile } from "../recover/broken-file.ts";
import { markDamage } from "../journal/damage-mark.ts";
import {
  BUNDLES_LIFE_NAME,
  groupsOpenIn,
  readJournalLife,
  removeJournalLife,
} from "../journal/journal-life.ts";
import type { JournalReport } from "../journal/replay-journal.ts";
import { BundledEntries } from "./bundled-entries.ts";
import { importBundledFile } from "./bundled-file.ts";
import { importEntries } from "./import-entries.ts";
import { readBundleLog } from "./read-bundle-log.ts";

const NAME = "bundles";
/** The number of logs that import their entries concurrently. */
const WIDTH = 16;

/**
 * Moves the entries of the bundles in a data directory into the groups' logs, and then removes the bundles. Bundles that could not
 * be imported completely are renamed instead. Resolves to null if there are none. It is repeated after a crash.
 */
export async function migrateBundles(
  fileSystem: FileSystem,
  path: string,
  storeId: Buffer,
): Promise<Omit<JournalReport, "copied"> | null> {
  const life = await readJournalLife(fileSystem, path, BUNDLES_LIFE_NAME);
  const hasLog = (await fileSystem.list(path)).includes(NAME);
  if (life === null && !hasLog) {
    return null;
  }
  const directory = join(path, NAME);
  const groupIds = await groupDirectories(fileSystem, path);
  const entries = new BundledEntries(new Set(groupIds));
  await readBundleLog(fileSystem, { directory, storeId, isComplete: life !== null }, entries);
  const writers = new Set(await groupsOpenIn(fileSystem, path, life?.id ?? null));
  const damagedGroups: number[] = [];
  let isImported = [...entries.runs.keys()].every((id) => groupIds.includes(id));

  async function migrate(groupId: number): Promise<void> {
    const group = join(path, String(groupId));
    const runs = entries.runs.get(groupId);
    let lost = writers.has(groupId) ? entries.lostEndOf(groupId) : null;
    let hasGap = false;
    try {
      if (runs !== undefined) {
        // The entries in a `bundled` file are older or identical.
        await importBundledFile(fileSystem, group, { groupId, storeId });
        hasGap = await importEntries(fileSystem, group, { groupId, storeId }, runs);
      }
    } catch (error) {
      if (!(error instanceof LogError) || error.code === "DT_LOG_IO") {
        throw error;
      }
      // The log reports this error when it is opened. Other groups do not wait for its repair.
      isImported = false;
      lost = { file: directory, offset: 0 };
    }
    if (lost !== null) {
      await markDamage(fileSystem, group, { ...lost, index: 0, isEndLost: true });
    }
    if (lost !== null || hasGap) {
      damagedGroups.push(groupId);
    }
  }

  for (let at = 0; at < groupIds.length; at += WIDTH) {
    const migrating = groupIds.slice(at, at + WIDTH).map(migrate);
    await Promise.allSettled(migrating); // No write may be in flight when this function rejects.
    await Promise.all(migrating).catch((error: unknown) => {
      throw isError(error) && isOutOfSpace(error) ? noSpace(path, error) : error;
    });
  }
  damagedGroups.sort((a, b) => a - b);
  await removeJournalLife(fileSystem, path, BUNDLES_LIFE_NAME);
  if (hasLog && (entries.hasUnreadable || !isImported)) {
    return { damagedGroups, brokenFiles: [await keepBrokenFile(fileSystem, path, NAME)] };
  }
  await removeWithFiles(fileSystem, segmentsPath(directory));
  await removeWithFiles(fileSystem, directory);
  await fileSystem.syncDirectory(path);
  return { damagedGroups, brokenFiles: [] };
}

async function removeWithFiles(fileSystem: FileSystem, directory: string): Promise<void> {
  await unlessMissing(async () => {
    for (const name of await fileSystem.list(directory)) {
      await removeIfThere(fileSystem, join(directory, name));
    }
    await fileSystem.removeDirectory(directory);
  });
}
