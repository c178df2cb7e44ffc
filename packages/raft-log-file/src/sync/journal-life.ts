import { join } from "node:path";
import { readSmallFile, removeIfThere, writeSmallFile } from "../file-io.ts";
import type { FileSystem } from "../file-system.ts";

const NAME = "journal-life";
/** The same for the log of bundles. */
export const BUNDLES_LIFE_NAME = "bundles-life";

/** What tells, beside the files of a journal, that flushes may be in them only. */
export interface JournalLife {
  /** Of the process that writes them; the status of each log that it opened has the same number. */
  readonly id: number;
  /** Files that have a header: more than that are not made yet. */
  readonly files: number;
}

/** Notes it durably, before the first flush goes to the newest of these files. */
export async function writeJournalLife(
  fileSystem: FileSystem,
  directory: string,
  life: JournalLife,
  name: string = NAME,
): Promise<void> {
  const content = Buffer.from(`${JSON.stringify(life)}\n`);
  await writeSmallFile(fileSystem, directory, name, content);
}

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
    const { id = 0, files = 0 } = JSON.parse(content.toString()) as Partial<JournalLife>;
    return { id, files };
  } catch (error) {
    if (error instanceof SyntaxError) {
      return null;
    }
    throw error;
  }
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
