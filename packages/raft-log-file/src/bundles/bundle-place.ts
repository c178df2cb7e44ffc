import { join } from "node:path";
import { segmentsPath } from "../directory/log-directory.ts";
import { removeIfThere } from "../file-io.ts";
import type { FileSystem } from "../file-system.ts";
import { errorNumber } from "../log-error.ts";
import type { FileLogOptions } from "../options.ts";
import { BUNDLES_LIFE_NAME, removeJournalLife } from "../sync/journal-life.ts";

/** The directory of the log of bundles, in a data directory. */
export const BUNDLES_NAME = "bundles";

/** It is the log of no group. */
export const BUNDLES_GROUP_ID = 0;

/** Small segments, whose files are used again soon: bundles are needed for a few seconds. */
export const BUNDLE_LOG_OPTIONS: FileLogOptions = { segmentBytes: 8 << 20, dropDelayMs: 200 };

/** Removes the log of bundles of a data directory, which nothing needs any more. */
export async function removeBundles(fileSystem: FileSystem, dataDirectory: string): Promise<void> {
  await removeJournalLife(fileSystem, dataDirectory, BUNDLES_LIFE_NAME);
  const directory = join(dataDirectory, BUNDLES_NAME);
  await removeWithFiles(fileSystem, segmentsPath(directory));
  await removeWithFiles(fileSystem, directory);
  await fileSystem.syncDirectory(dataDirectory);
}

async function removeWithFiles(fileSystem: FileSystem, directory: string): Promise<void> {
  try {
    for (const name of await fileSystem.list(directory)) {
      await removeIfThere(fileSystem, join(directory, name));
    }
    await fileSystem.removeDirectory(directory);
  } catch (error) {
    if (errorNumber(error) !== "ENOENT") {
      throw error;
    }
  }
}
