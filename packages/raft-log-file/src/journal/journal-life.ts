import { join } from "node:path";
import { readableStatus } from "../directory/status-file.ts";
import { groupDirectories } from "../directory/stored-groups.ts";
import { readSmallFile, removeIfThere, writeSmallFile } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";

const NAME = "journal-life";
/** The same file for the bundles of release a21dfb20. */
export const BUNDLES_LIFE_NAME = "bundles-life";

/** What tells, beside the files of a journal, that flushes may be in them only. */
export interface JournalLife {
  /** Of the process that writes them; the status of each log that it opened has the same number. Null if unknown. */
  readonly id: number | null;
  /** Files that have a header: more than that are not made yet. */
  readonly files: number;
}

/** Notes it durably, before the first flush goes to the newest of these files. */
export async function writeJournalLife(
  fileSystem: FileSystem,
  directory: string,
  life: JournalLife,
): Promise<void> {
  const content = Buffer.from(`${JSON.stringify(life)}\n`);
  await writeSmallFile(fileSystem, directory, NAME, content);
}

/** An unreadable file still shows that a journal was in use. */
const UNREADABLE: JournalLife = { id: null, files: Infinity };

/** Null where there is none, as beside a journal of an earlier program. */
export async function readJournalLife(
  fileSystem: FileSystem,
  directory: string,
  name: string = NAME,
): Promise<JournalLife | null> {
  const content = await readSmallFile(fileSystem, join(directory, name));
  if (content === null) {
    return null;
  }
  try {
    const { id, files = 0 } = (JSON.parse(content.toString()) ?? {}) as Partial<JournalLife>;
    return typeof id === "number" && files > 0 ? { id, files } : UNREADABLE;
  } catch (error) {
    if (error instanceof SyntaxError) {
      return UNREADABLE;
    }
    throw error;
  }
}

/**
 * The groups whose logs the process with this id had open. If the id is null or matches no log, those of any process. A version
 * without ids clears the id of each log that it opens.
 */
export async function groupsOpenIn(
  fileSystem: FileSystem,
  directory: string,
  id: number | null,
): Promise<number[]> {
  const matching: number[] = [];
  const others: number[] = [];
  for (const groupId of await groupDirectories(fileSystem, directory)) {
    const life = await lifeOf(fileSystem, join(directory, String(groupId)));
    if (life !== 0) {
      (life === id ? matching : others).push(groupId);
    }
  }
  return matching.length > 0 ? matching : others;
}

/** 0 for a group without a readable status: its log reports the error. */
async function lifeOf(fileSystem: FileSystem, groupDirectory: string): Promise<number> {
  return (await readableStatus(fileSystem, groupDirectory))?.status.journalLife ?? 0;
}

/** Before the files of the journal: without it they may be gone. */
export async function removeJournalLife(
  fileSystem: FileSystem,
  directory: string,
  name: string = NAME,
): Promise<void> {
  await removeIfThere(fileSystem, join(directory, name));
  await fileSystem.syncDirectory(directory);
}
