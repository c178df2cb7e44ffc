import { join } from "node:path";
import { removeHeardCommit } from "../directory/heard-commit-file.ts";
import { listSegments, NEXT_NAME, segmentsPath, SPARE_NAME } from "../directory/log-directory.ts";
import type { StatusFile } from "../directory/status-file.ts";
import { removeIfThere } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import { INITIAL_STATUS } from "../format/status-slot.ts";
import type { ResolvedFileLogOptions } from "../options.ts";
import { removeSnapshots } from "../snapshot/snapshot-directory.ts";
import { removeMark } from "../journal/damage-mark.ts";
import { firstSegment } from "./first-segment.ts";

/**
 * Reduces a group that is marked as removed to an empty log, which every version can open. After a
 * crash it runs again before the group's files are read.
 */
export async function eraseLog(
  fileSystem: FileSystem,
  directory: string,
  identity: LogIdentity,
  options: ResolvedFileLogOptions,
  status: StatusFile,
): Promise<void> {
  const path = segmentsPath(directory);
  await removeSnapshots(fileSystem, directory);
  if (status.status.removedEnd.term === 0) {
    await removeHeardCommit(fileSystem, directory);
  }
  // Delete before creating anything, because the disk may be full.
  await removeSegments(fileSystem, path);
  await firstSegment(fileSystem, path, identity, options);
  await removeMark(fileSystem, directory, status);
  await status.change(({ hardState: { term, vote }, removedEnd, incarnation }) => ({
    ...INITIAL_STATUS,
    hardState: { term, vote, commitIndex: 0 },
    isRemoved: true,
    removedEnd,
    incarnation,
  }));
}

/** Removes this package's files from a segment directory. */
export async function removeSegments(fileSystem: FileSystem, path: string): Promise<void> {
  const { segments, hints, broken } = await listSegments(fileSystem, path);
  for (const name of [...segments, ...hints, ...broken, NEXT_NAME, SPARE_NAME]) {
    await removeIfThere(fileSystem, join(path, name));
  }
}
