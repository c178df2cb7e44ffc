import { join } from "node:path";
import { errorCodeOf, unlessMissing } from "@dt/codec/internal";
import type { FileSystem } from "../fs/file-system.ts";
import { LogError } from "../log-error.ts";
import { listSegments, segmentsPath, statusPath } from "./log-directory.ts";
import { readStatus } from "./status-file.ts";

/** A group's directory is named after its id. */
const NAME = /^[1-9]\d{0,9}$/;
const MAX_GROUP_ID = 0xffff_ffff;
/** The number of groups checked concurrently. A data directory may have many thousands. */
const WIDTH = 32;

/** The ids of all group directories in a data directory, ascending. */
export async function groupDirectories(fileSystem: FileSystem, path: string): Promise<number[]> {
  const ids = (await fileSystem.list(path)).filter((name) => NAME.test(name)).map(Number);
  return ids.filter((id) => id <= MAX_GROUP_ID).toSorted((a, b) => a - b);
}

/** The ids of the groups whose log exists and was not removed, ascending. */
export async function storedGroups(fileSystem: FileSystem, path: string): Promise<number[]> {
  const ids = await groupDirectories(fileSystem, path);
  const found: number[] = [];
  for (let at = 0; at < ids.length; at += WIDTH) {
    const some = ids.slice(at, at + WIDTH);
    const isThere = await Promise.all(some.map((id) => hasLog(fileSystem, join(path, `${id}`))));
    found.push(...some.filter((_, i) => isThere[i]));
  }
  return found;
}

/** Whether any group has a term above 0. A status that cannot be read counts as one. The result is "unknown" if a group has no status. */
export async function readVotes(
  fileSystem: FileSystem,
  path: string,
): Promise<"some" | "none" | "unknown"> {
  let votes: "none" | "unknown" = "none";
  for (const id of await groupDirectories(fileSystem, path)) {
    try {
      const { status } = await readStatus(fileSystem, statusPath(join(path, `${id}`)));
      if (status.hardState.term > 0) {
        return "some";
      }
    } catch (error) {
      if (errorCodeOf(error) !== "ENOENT") {
        return "some"; // Opening the log reports the error.
      }
      votes = "unknown";
    }
  }
  return votes;
}

async function hasLog(fileSystem: FileSystem, directory: string): Promise<boolean> {
  try {
    return !(await readStatus(fileSystem, statusPath(directory))).status.isRemoved;
  } catch (error) {
    if (error instanceof LogError) {
      return true; // Opening the log reports the error.
    }
    if (errorCodeOf(error) !== "ENOENT") {
      throw error;
    }
  }
  // No status: either the log was being created, or its status was lost.
  const listing = await unlessMissing(() => listSegments(fileSystem, segmentsPath(directory)));
  return listing !== null && listing.segments.length > 0;
}
