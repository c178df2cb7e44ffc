import { join } from "node:path";
import { ItemCursor, RECORD_HEADER_BYTES, recordLength, storedBytes } from "@dt/raft";
import { noSpace } from "../append/write-failure.ts";
import { statusPath } from "../directory/log-directory.ts";
import { storedGroups } from "../directory/stored-groups.ts";
import { FileLog } from "../file-log.ts";
import type { FileSystem } from "../file-system.ts";
import { readStatus } from "../directory/status-file.ts";
import { errorNumber, isOutOfSpace, LogError } from "../log-error.ts";
import { BUNDLES_LIFE_NAME, readJournalLife } from "../sync/journal-life.ts";
import { markEnds } from "../sync/replay-journal.ts";
import {
  BUNDLE_LOG_OPTIONS,
  BUNDLES_GROUP_ID,
  BUNDLES_NAME,
  removeBundles,
} from "./bundle-place.ts";
import { writeBundled } from "./bundled-file.ts";

const READ_BYTES = 4 << 20;
/** Files written at a time. */
const WIDTH = 16;

/** The items of each group, oldest first. */
type ItemsByGroup = Map<number, Buffer[]>;

/**
 * Gives each group of a data directory a file with its part of the bundles that a crash has left, durably, and removes them. Its
 * log takes that when it is opened, however much later. Resolves with the groups that may have lost entries because bundles
 * are damaged or gone, and with null when there were none. Again from the start after a crash in its middle.
 */
export async function shareOutBundles(
  fileSystem: FileSystem,
  path: string,
  storeId: Buffer,
): Promise<readonly number[] | null> {
  const names = await fileSystem.list(path);
  if (!names.includes(BUNDLES_LIFE_NAME)) {
    if (names.includes(BUNDLES_NAME)) {
      await removeBundles(fileSystem, path); // It was being made, or removed.
    }
    return null;
  }
  const directory = join(path, BUNDLES_NAME);
  const items: ItemsByGroup = new Map();
  const isWhole = await readBundles(fileSystem, directory, storeId, items);
  const groupIds = (await storedGroups(fileSystem, path)).filter((id) => items.has(id));
  for (let at = 0; at < groupIds.length; at += WIDTH) {
    const written = groupIds
      .slice(at, at + WIDTH)
      .map((id) => writeBundled(fileSystem, join(path, String(id)), items.get(id) ?? []));
    await Promise.allSettled(written); // None is under way when this rejects.
    await Promise.all(written).catch((error: unknown) => {
      throw error instanceof Error && isOutOfSpace(error) ? noSpace(path, error) : error;
    });
  }
  const life = isWhole ? null : await readJournalLife(fileSystem, path, BUNDLES_LIFE_NAME);
  const ended = isWhole ? [] : await markEnds(fileSystem, path, life?.id ?? null, directory);
  await removeBundles(fileSystem, path);
  return ended;
}

/** False when bundles are missing that had been stored; `items` has those before them. */
async function readBundles(
  fileSystem: FileSystem,
  directory: string,
  storeId: Buffer,
  items: ItemsByGroup,
): Promise<boolean> {
  const location = { directory, groupId: BUNDLES_GROUP_ID, storeId };
  const log = new FileLog(location, BUNDLE_LOG_OPTIONS, fileSystem);
  try {
    // Else a new log would be made in its place.
    await readStatus(fileSystem, statusPath(directory));
    const { firstIndex, lastIndex, damaged = [] } = await log.open();
    const lastGood = damaged[0] === undefined ? lastIndex : damaged[0].firstIndex - 1;
    for (let index = firstIndex; index <= lastGood;) {
      for (const batch of await log.read(index, lastGood, READ_BYTES)) {
        if (!splitBundles(batch.bytes, items)) {
          return false;
        }
        index = batch.lastIndex + 1;
      }
    }
    return damaged.length === 0;
  } catch (error) {
    const isCorrupt = error instanceof LogError && error.code === "DT_LOG_CORRUPT";
    if (isCorrupt || errorNumber(error) === "ENOENT") {
      return false;
    }
    throw error;
  } finally {
    await log.close();
  }
}

/** False where an item makes no sense. */
function splitBundles(records: Buffer, items: ItemsByGroup): boolean {
  for (let at = 0; at < records.length; at += storedBytes(recordLength(records, at))) {
    const item = new ItemCursor(records, at + RECORD_HEADER_BYTES, at + recordLength(records, at));
    while (item.next()) {
      const ofGroup = items.get(item.groupId) ?? [];
      ofGroup.push(item.bytes());
      items.set(item.groupId, ofGroup);
    }
    if (!item.isAtEnd) {
      return false;
    }
  }
  return true;
}
