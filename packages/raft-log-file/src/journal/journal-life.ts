import { join } from "node:path";
import { readableStatus } from "../directory/status-file.ts";
import { groupDirectories } from "../directory/stored-groups.ts";
import { readSmallFile, removeIfThere, writeSmallFile } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";

const NAME = "journal-life";
/** The same file for the bundles of release a21dfb20. */
export const BUNDLES_LIFE_NAME = "bundles-life";

/** The contents of `journal-life`, which shows that some flushes may exist only in the journal. */
export interface JournalLife {
  /** The id of the writing process, which is also in the status of each log that it opened. Null if unknown. */
  readonly id: number | null;
  /** The number of journal files that have been created. */
  readonly files: number;
}

/** Must be durable before the first flush goes to the newest of these files. */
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

/** Returns null if the file is missing, as with a journal of an earlier version. */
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

/** Returns 0 if the status is unreadable. Opening the log reports that error. */
async function lifeOf(fileSystem: FileSystem, groupDirectory: string): Promise<number> {
  return (await readableStatus(fileSystem, groupDirectory))?.status.journalLife ?? 0;
}

/** Call it before removing the journal files, or their absence would count as data loss. */
export async function removeJournalLife(
  fileSystem: FileSystem,
  directory: string,
  name: string = NAME,
): Promise<void> {
  await removeIfThere(fileSystem, join(directory, name));
  await fileSystem.syncDirectory(directory);
}
